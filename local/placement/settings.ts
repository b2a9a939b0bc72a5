/** The settings that a test can change on a simulated managed cluster. All times are in milliseconds. */
export interface SimSettings {
  /** Cuts the connection to the hub in both directions. */
  partition: boolean;
  /** Cuts the connection between the two clusters' storage. */
  storagePartition: boolean;
  /** Stops every VolSync transfer to or from this cluster halfway, before its snapshot. */
  syncInterrupted: boolean;
  /** Scales storage time: at 0.02, one minute takes 1.2 s. */
  timeScale: number;
  /** Delay before a ManifestWork is applied. */
  applyDelay: number;
  /** If not empty, every ManifestWork of a VolumeReplicationGroup is rejected with this message. */
  applyRefused: string;
  /** The range from which each interval between drift repairs is chosen. */
  applyAgain: [number, number];
  /** Delay before applied objects that have no ManifestWork are deleted. */
  evictAfter: number;
  /** Delay before a view gets its result. */
  viewDelay: number;
  /** Gives the view agent the limits of the real one: one worker, a write at each refresh, five writes a second. */
  viewLimits: boolean;
  /** Makes view results malformed in the given way. */
  viewMalformed: 'no' | 'noCondition' | 'twoConditions' | 'noResult' | 'otherKind' | 'failed';
  /** Stops updating views. */
  viewDead: boolean;
  /** Stops renewing the Lease on the hub. */
  leaseDead: boolean;
  /** Stops enforcing Policies. */
  policyOff: boolean;
  /** Stops the agents that simulate Ramen's operator (VRG and DRClusterConfig), so that the real one can run. */
  operatorOff: boolean;
  /** Delay before a VRG's new generation is reconciled. */
  vrgDelay: number;
  /** Interval between reconciles of a healthy VRG. */
  vrgAgain: number;
  restoreDelay: number;
  prepareDelay: number;
  finalSyncDelay: number;
  demoteDelay: number;
  promoteDelay: number;
  resyncDelay: number;
  deleteDelay: number;
  /** If not empty, overrides a VRG's `status.state`. */
  stateIs: string;
  /** The GitOps agent does not delete PVCs. */
  keepPvcs: boolean;
  /** Time that the pods of a deleted workload take to stop. */
  podStop: number;
  /** Interval between the lines that a workload writes. */
  write: number;
  /** Stops reads from and writes to the S3 stores, so that their copies become stale. */
  storesFrozen: boolean;
  modeDelay: number;
  modeNever: boolean;
  fenceDelay: number;
  fenceNever: boolean;
}

/** A healthy cluster without delays. */
export const DEFAULT_SIM_SETTINGS: SimSettings = {
  partition: false,
  storagePartition: false,
  syncInterrupted: false,
  timeScale: 1,
  applyDelay: 0,
  applyRefused: '',
  applyAgain: [240_000, 360_000],
  evictAfter: 3_600_000,
  viewDelay: 0,
  viewLimits: false,
  viewMalformed: 'no',
  viewDead: false,
  leaseDead: false,
  policyOff: false,
  operatorOff: false,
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

/**
 * Applies changes to the settings.
 *
 * @throws Error for an unknown setting or a value of the wrong type
 */
export function mergeSimSettings(settings: SimSettings, changes: Record<string, unknown>): SimSettings {
  for (const [name, value] of Object.entries(changes)) {
    const known = (DEFAULT_SIM_SETTINGS as unknown as Record<string, unknown>)[name];
    if (known === undefined) throw new Error(`unknown setting ${name}`);
    if (typeof value !== typeof known) throw new Error(`setting ${name} must be a ${typeof known}`);
  }
  return { ...settings, ...changes };
}

/** Holds the settings of a process and notifies listeners of changes. */
export class SimSettingsHolder {
  #settings: SimSettings;
  readonly #listeners = new Set<() => void>();

  constructor(initial: SimSettings) {
    this.#settings = initial;
  }

  get now(): SimSettings {
    return this.#settings;
  }

  change(changes: Record<string, unknown>): SimSettings {
    this.#settings = mergeSimSettings(this.#settings, changes);
    for (const listener of this.#listeners) listener();
    return this.#settings;
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}
