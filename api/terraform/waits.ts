/** The waits of a run or workspace, which its Progressing condition puts into words (T4.2). */
import type { Condition } from '../core/schema.js';
import { findViewedCondition } from '../core/view/parts.js';
import type { WaitRecord } from '../core/wait.js';
import { parseLegacyWaits } from './legacy.js';

export interface WaitingStatus {
  conditions?: Condition[] | undefined;
  waits?: WaitRecord[] | undefined;
}

/** The waits that only a user can end, and the `drover tf` commands that do. */
export const WAIT_REQUESTS: Readonly<Partial<Record<string, string[]>>> = {
  ApprovalRequired: ['approve', 'reject'],
  RunTaskFailed: ['override', 'cancel'],
  HostSilent: ['release'],
  PodNotStarted: ['cancel'],
  Stuck: ['kill'],
  Locked: ['unlock'],
  NeedsReconcile: ['resolve'],
};

/** The wait of the workflow or the bridge comes first, and then an activity that keeps failing. */
export function readTfWaits(status: WaitingStatus = {}): WaitRecord[] {
  const progressing = findViewedCondition(status, 'Progressing');
  if (progressing?.status !== 'False') return [];
  const { waits = [] } = status;
  return waits[0]?.reason === progressing.reason ? waits : parseLegacyWaits(progressing);
}

/** One wait can follow another without a transition of the condition, so the message has the start. */
export const describeTfWaits = (waits: readonly WaitRecord[]): string =>
  waits
    .map(({ message = '', since }) => (since === undefined ? message : `${message} (since ${since})`))
    .join('; meanwhile, ');
