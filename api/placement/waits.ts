/** Reads what a DRPlacementControl waits for (P10.8). */
import { ANNOTATIONS } from '../core/group.js';
import { parseJson } from '../core/json.js';
import { isWaitRecord, type WaitRecord } from '../core/wait.js';
import { findRamenCondition, primaryClusterOf } from './control.js';
import { findLegacyOutage, parseLegacyWaits } from './legacy.js';
import type { DRPlacementControl } from './types.js';

export function readPlacementWaits(control: DRPlacementControl): WaitRecord[] {
  const stored = parseJson(control.metadata.annotations?.[ANNOTATIONS.waits] ?? '');
  return Array.isArray(stored) && stored.every(isWaitRecord) ? stored : parseLegacyWaits(control);
}

/** Why the newest spec was rejected while a plan runs. The Available condition still describes that plan (P2). */
export const findSpecRefusal = (control: DRPlacementControl): string | undefined =>
  readPlacementWaits(control).find(
    ({ reason, subjects }) =>
      reason === 'SpecRefused' && subjects?.[0] === String(control.status?.observedGeneration),
  )?.message;

export function findPrimaryOutage(
  control: DRPlacementControl,
): { cluster: string; since?: string } | undefined {
  const cluster = primaryClusterOf(control);
  if (cluster === undefined) return undefined;
  const outage = findRamenCondition(control, 'PrimaryUnreachable') ?? findLegacyOutage(control, cluster);
  return outage && { cluster, since: outage.type === 'Progressing' ? undefined : outage.lastTransitionTime };
}
