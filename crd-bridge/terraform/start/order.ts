/** Runs of a workspace get their turns in creation order, regardless of how their workflows race (T3.2). */
import { isObject, parseJson } from '../../../api/core/json.js';
import { IAC_ANNOTATIONS } from '../../../api/terraform/annotations.js';
import type { QueuedRun } from '../../../workflows/terraform/contract.js';
import { isEmergencyRun, isWaitingForTurn, normalizeRunType } from '../status/run-properties.js';
import type { CachedRun, IacDeps } from '../types.js';
import { tfRunWorkflowId } from './workflow-id.js';

/**
 * Returns a run's creation time in milliseconds. Kubernetes stores whole seconds, so the admission time orders runs
 * within a second, such as those from one file. Even a forged admission time cannot move a run out of that second.
 */
function createdMs({ metadata: { creationTimestamp = '', annotations = {} } }: CachedRun): number {
  const second = Date.parse(creationTimestamp);
  const stamp = parseJson(annotations[IAC_ANNOTATIONS.admission] ?? '');
  const admitted = isObject(stamp) && typeof stamp.time === 'string' ? Date.parse(stamp.time) : NaN;
  return admitted > second ? Math.min(admitted, second + 999) : second;
}

export const byCreation = (one: CachedRun, other: CachedRun): number =>
  createdMs(one) - createdMs(other) || (one.metadata.uid ?? '').localeCompare(other.metadata.uid ?? '');

/**
 * Returns the runs that wait for the slot ahead of this one, oldest first. Plan-only, reconcile and Emergency runs do
 * not queue behind others.
 */
export function listRunsAhead({ runIndex }: Pick<IacDeps, 'runIndex'>, run: CachedRun): CachedRun[] {
  const needsSlot = ({ spec }: CachedRun): boolean => normalizeRunType(spec) === 'plan_and_apply';
  if (!needsSlot(run) || run.spec.reconcile === true || isEmergencyRun(run)) return [];
  return runIndex
    .of(run.metadata.namespace, run.spec.workspaceRef.name)
    .filter(
      (other) =>
        needsSlot(other) && isWaitingForTurn(other.status) && other.metadata.deletionTimestamp === undefined,
    )
    .filter((other) => byCreation(other, run) < 0)
    .toSorted(byCreation);
}

/** Converts a run to an entry in its workspace's queue. */
export function toQueuedRun({ cluster }: Pick<IacDeps, 'cluster'>, run: CachedRun): QueuedRun {
  const { uid = '', name } = run.metadata;
  return {
    run: uid,
    name,
    workflowId: tfRunWorkflowId(cluster, run),
    type: normalizeRunType(run.spec),
    isReconcile: run.spec.reconcile === true,
    ...(isEmergencyRun(run) && { isEmergency: true }),
    createdAt: new Date(createdMs(run)).toISOString(),
  };
}
