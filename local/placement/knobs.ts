/** What a test turns at a managed cluster. All times in milliseconds. */
export interface Knobs {
  /** No word from or to the hub. */
  partition: boolean;
  /** Storage of the two clusters does not reach each other. */
  storagePartition: boolean;
  /** Time of the storage: 0.02 makes 1.2 s of a minute. */
  timeScale: number;
  /** Before a ManifestWork is applied. */
  applyDelay: number;
  /** Message with which every ManifestWork of a VolumeReplicationGroup is refused; empty: none is. */
  applyRefused: string;
  /** Between two repairs of drift: a time in this range each. */
  applyAgain: [number, number];
  /** After which what was applied and has no ManifestWork is deleted. */
  evictAfter: number;
  /** Before a view is answered. */
  viewDelay: number;
  /** Views are answered wrongly. */
  viewMalformed: 'no' | 'noCondition' | 'twoConditions' | 'noResult' | 'otherKind' | 'failed';
  /** Views are not answered any more. */
  viewDead: boolean;
  /** The lease on the hub is not renewed. */
  leaseDead: boolean;
  /** Before a VRG's new generation is looked at. */
  vrgDelay: number;
  /** Between two looks at a VRG with which all is well. */
  vrgAgain: number;
  restoreDelay: number;
  prepareDelay: number;
  finalSyncDelay: number;
  demoteDelay: number;
  promoteDelay: number;
  resyncDelay: number;
  deleteDelay: number;
  /** What a VRG's `status.state` says instead; empty: the truth. */
  stateIs: string;
  /** Who deploys applications does not delete their PVCs. */
  keepPvcs: boolean;
  /** Until the pods of a workload that was deleted are gone. */
  podStop: number;
  /** Between two lines that a workload writes. */
  write: number;
  /** Nothing is written to or read from stores: their copies grow old. */
  storesFrozen: boolean;
  modeDelay: number;
  modeNever: boolean;
  fenceDelay: number;
  fenceNever: boolean;
}

/** A cluster that is well and quick. */
export const DEFAULT_KNOBS: Knobs = {
  partition: false,
  storagePartition: false,
  timeScale: 1,
  applyDelay: 0,
  applyRefused: '',
  applyAgain: [240_000, 360_000],
  evictAfter: 3_600_000,
  viewDelay: 0,
  viewMalformed: 'no',
  viewDead: false,
  leaseDead: false,
  vrgDelay: 0,
  vrgAgain: 5000,
  restoreDelay: 0,
  prepareDelay: 0,
  finalSyncDelay: 0,
  demoteDelay: 0,
  promoteDelay: 0,
  resyncDelay: 0,
  deleteDelay: 0,
  stateIs: '',
  keepPvcs: false,
  podStop: 0,
  write: 100,
  storesFrozen: false,
  modeDelay: 0,
  modeNever: false,
  fenceDelay: 0,
  fenceNever: false,
};

/** Lays changes over knobs. @throws Error naming a knob that there is not, or a value of the wrong type */
export function turn(knobs: Knobs, changes: Record<string, unknown>): Knobs {
  for (const [name, value] of Object.entries(changes)) {
    const known = (DEFAULT_KNOBS as unknown as Record<string, unknown>)[name];
    if (known === undefined) throw new Error(`there is no knob ${name}`);
    if (typeof value !== typeof known) throw new Error(`knob ${name} is a ${typeof known}`);
  }
  return { ...knobs, ...changes };
}

/** The knobs of a process, with those who want to know of changes. */
export class KnobBoard {
  #knobs: Knobs;
  readonly #listeners = new Set<() => void>();

  constructor(initial: Knobs) {
    this.#knobs = initial;
  }

  get now(): Knobs {
    return this.#knobs;
  }

  change(changes: Record<string, unknown>): Knobs {
    this.#knobs = turn(this.#knobs, changes);
    for (const listener of this.#listeners) listener();
    return this.#knobs;
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}
