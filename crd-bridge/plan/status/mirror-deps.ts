import type { DrDeps } from '../types.js';

export type MirrorDeps = Pick<
  DrDeps,
  | 'caches'
  | 'describeKeptVariables'
  | 'writer'
  | 'mutex'
  | 'events'
  | 'log'
  | 'isAdmitted'
  | 'settings'
  | 'kube'
  | 'runs'
  | 'pace'
  | 'sealer'
  | 'snapshots'
>;

/** Thrown if a run sends an update before its start is recorded in status. Temporal retries the activity shortly. */
export class NotRecordedError extends Error {
  override readonly name = 'NotRecordedError';
}
