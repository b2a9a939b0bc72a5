/** What a fetch has found out about its source, and what it needs to know about earlier runs (T23, T24.11). */

/** Stored in the snapshot. Each text names the files that it is about. */
export interface SourceNotes {
  /** Files that were left out because of the size limit. */
  omitted?: string | undefined;
  /** Why other files may be missing. `fileexists` and `try` would overlook them. */
  unreadable?: string | undefined;
  /** A state file in the workdir, which the engine does not get. */
  stateFile?: string | undefined;
  /** Whether Git LFS or attributes make files differ from their blobs, and whether any of them is a used path. */
  converts?: 'used' | 'unused' | undefined;
  /** Such files, if the last apply may have read them unconverted. */
  newlyConverted?: string | undefined;
  /** The commit of a push is no longer on its branch. */
  isOffBranch?: boolean | undefined;
  /** The commit of a pull request lacks commits of its base. */
  isBehind?: boolean | undefined;
}

/** A run from git that has started an apply, or found that the state matches its commit. */
export interface ReachedCommit {
  run: string;
  /** Absent if an interrupted fetch has left it unknown. */
  commit?: string | undefined;
  /** Whether the run succeeded, and covered the whole configuration. */
  isComplete: boolean;
  notes?: Pick<SourceNotes, 'converts'> | undefined;
  at: string;
}

/** The response of `GET /runs/v1/<run>/earlier`. */
export interface EarlierRuns {
  /** The latest ones, oldest first. */
  reached: ReachedCommit[];
  /** The last run that made the state match its files, if these came from git. An apply of release 0.2.0 has no notes. */
  lastApply?: { notes?: SourceNotes | undefined } | undefined;
  /** The secrets of earlier applies that the state still contains. */
  secrets: string[];
}
