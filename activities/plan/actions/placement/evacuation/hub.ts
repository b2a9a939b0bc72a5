/** The reads and writes of an evacuation, as the plan's service account. */
import { ANNOTATIONS } from '../../../../../api/core/group.js';
import { isDrpcPaused } from '../../../../../api/placement/control.js';
import { isManagedClusterAvailable } from '../../../../../api/placement/managed-objects.js';
import { buildMovePatch, requestsMove, isRequestHeld } from '../../../../../api/placement/move.js';
import { DRPC } from '../../../../../api/placement/names.js';
import {
  listPlacementClusters,
  managedClusterKey,
  placementNameOf,
  type PlacementScope,
} from '../../../../../api/placement/selection.js';
import type { DRPlacementControl, ManagedCluster } from '../../../../../api/placement/types.js';
import { findPrimaryOutage } from '../../../../../api/placement/waits.js';
import { isConflict, isForbidden, KubeError } from '../../../../../kube/error.js';
import type { ObjectKey } from '../../../../../kube/object.js';
import { listPages } from '../../../../../kube/pages.js';
import { fromKubeError } from '../../../../core/kube-errors.js';
import type { Attempt } from '../../../attempt/handler.js';
import type { JournalEntries } from './journal.js';
import type { MoveRequest } from './progress.js';

/** By `namespace/name`. */
export type PlacementsByName = ReadonlyMap<string, DRPlacementControl>;

/** `sending` means that the request may or may not have arrived, and is worth repeating. */
export type SendResult = { state: 'sent' } | { state: 'sending' | 'refused'; message: string };

const MAX_CONFLICTS = 3;

export const placementKeyOf = ({ metadata: { namespace, name } }: DRPlacementControl): ObjectKey => ({
  ...DRPC,
  namespace,
  name,
});

/** Lists the scope. Only a recorded application that has left it, for example with a label, needs a read of its own. */
export async function readPlacements(
  { kube, signal }: Pick<Attempt, 'kube' | 'signal'>,
  scope: PlacementScope,
  recorded: JournalEntries,
): Promise<PlacementsByName> {
  const controls = new Map<string, DRPlacementControl>();
  for await (const { items } of listPages<DRPlacementControl>(kube, DRPC, { ...scope, signal }))
    for (const control of items) controls.set(placementNameOf(control), control);
  for (const [name, { key }] of recorded) {
    const control = controls.get(name) ?? (await kube.get<DRPlacementControl>(key, { signal }));
    if (control !== undefined) controls.set(name, control);
  }
  return controls;
}

/** Checks a cluster and its peers. Without permission, only the applications on a cluster can show its outage. */
export async function readClusterHealth(
  { kube, signal }: Pick<Attempt, 'kube' | 'signal'>,
  controls: readonly DRPlacementControl[],
  from: string,
): Promise<{ unavailable: string[]; unreadable: string[] }> {
  const [unavailable, unreadable]: [string[], string[]] = [[], []];
  const paired = controls.filter((control) => listPlacementClusters([control]).includes(from));
  for (const name of listPlacementClusters(paired)) {
    try {
      if (!isManagedClusterAvailable(await kube.get<ManagedCluster>(managedClusterKey(name), { signal })))
        unavailable.push(name);
    } catch (error) {
      if (!isForbidden(error)) throw error;
      unreadable.push(name);
      if (controls.some((control) => findPrimaryOutage(control)?.cluster === name)) unavailable.push(name);
    }
  }
  return { unavailable, unreadable };
}

/** Returns those of the clusters that are unavailable. */
export async function findUnavailableClusters(
  attempt: Pick<Attempt, 'kube' | 'signal'>,
  controls: readonly DRPlacementControl[],
  clusters: readonly string[],
): Promise<string[]> {
  const found: string[] = [];
  for (const name of new Set(clusters))
    if ((await readClusterHealth(attempt, controls, name)).unavailable.includes(name)) found.push(name);
  return found;
}

export function refuseByPolicy({ policy }: Attempt, control: DRPlacementControl): string | undefined {
  const key = placementKeyOf(control);
  return policy.refuseObject({ ...key, metadata: key }, 'Patch');
}

export const isTransientError = (error: unknown, { identity }: Attempt): error is KubeError =>
  error instanceof KubeError && fromKubeError(error, { identity, effect: 'Unknown' }).kind === 'retry';

export async function sendMoveRequest(
  attempt: Attempt,
  request: MoveRequest,
  { dryRun = false } = {},
): Promise<SendResult> {
  attempt.signal.throwIfAborted();
  const refusal = refuseByPolicy(attempt, request.control);
  if (refusal !== undefined) return { state: 'refused', message: refusal };
  try {
    await patchUnchangedSpec(attempt, request, dryRun);
    return { state: 'sent' };
  } catch (error) {
    if (!(error instanceof KubeError) || attempt.signal.aborted) throw error;
    const { message } = error;
    return { state: isTransientError(error, attempt) ? 'sending' : 'refused', message };
  }
}

/** The list can be a minute old by the last request, and a move that a user has requested since must stay theirs. */
async function patchUnchangedSpec(
  attempt: Attempt,
  { control, move, annotations }: MoveRequest,
  dryRun: boolean,
): Promise<void> {
  const { kube, signal } = attempt;
  const key = placementKeyOf(control);
  const { uid, generation } = control.metadata;
  const spec = requestsMove(control.spec, move) ? undefined : buildMovePatch(move);
  const isOwn = spec !== undefined || isRequestHeld(control);
  const marked = { ...annotations, ...(isOwn && { [ANNOTATIONS.key]: attempt.key }) };
  let { resourceVersion } = control.metadata;
  for (let conflicts = 0; ; conflicts += 1) {
    if (!dryRun) attempt.beforeEffect();
    try {
      await kube.patch(
        key,
        { metadata: { uid, resourceVersion, annotations: marked }, spec },
        { kind: 'merge', dryRun, signal },
      );
      return;
    } catch (error) {
      if (!isConflict(error) || conflicts === MAX_CONFLICTS) throw error;
      const now = await kube.get<DRPlacementControl>(key, { signal });
      if (now === undefined || now.metadata.generation !== generation || isDrpcPaused(now)) throw error;
      ({ resourceVersion } = now.metadata);
    }
  }
}
