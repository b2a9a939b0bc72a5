/** What a fetch has found out about its source, and what it needs to know about earlier runs (T23, T24.11). */
import { createHash } from 'node:crypto';
import { canonicalJson } from '../../core/json.js';
import type { WorkspaceSpec } from '../schema/workspace.js';
import { normalizeWorkdir } from './workdir.js';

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
  /** The input variables of the root module, and those of the run that are not among them. */
  declared?: string[] | undefined;
  undeclared?: string[] | undefined;
  /** The warning about undeclared variables, and those of them that may stand for a declared one (T14.9). */
  ignored?: { message: string; variables: string[] } | undefined;
  /** The git host was silent, so the files are those of the last apply (T14.7). */
  fromLastApply?: string | undefined;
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
  /** The targets of the run that cover a resource in the state. */
  targetsInState?: string[] | undefined;
  /** The secrets of earlier applies that the state still contains. */
  secrets: string[];
  /** Further fields of those secrets, which withhold no output. */
  secretParts?: string[];
  /** For an Emergency run: the last apply, if its files may stand in for the repository (T14.7). */
  standIn?:
    | { run: string; name: string; commit: string; commitMessage?: string; notes?: SourceNotes }
    | undefined;
}

/** Identifies where a workspace's root module comes from. */
export const digestOfSource = ({ configuration, workdir }: WorkspaceSpec): string =>
  createHash('sha256')
    .update(canonicalJson([configuration, normalizeWorkdir(workdir)]))
    .digest('hex');
