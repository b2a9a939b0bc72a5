/** What a run's status records about its writes. It needs no snapshot, so the cache can keep a summary of it. */
import type { ObjectReference } from '../../core/schema.js';
import { findDescriptor } from '../actions/table.js';
import { isOpenRun } from '../runs/links.js';
import { flatMapActions } from '../status-actions.js';
import type { ActionStatus, DRPlanExecution } from '../types.js';
import { classifyEffect, isPassive } from '../undo/action-effect.js';
import { isExactTarget, UNKNOWN, type WriteTarget } from './targets.js';
import { isRevertedOrReversed } from '../runs/reversal.js';

/** Whether an execution changes the real targets. A drill without a fence does. */
export const isRealRun = ({ spec, status }: DRPlanExecution): boolean =>
  spec?.operationType === 'Execute' && spec.runMode !== 'Preview' && status?.drillCoverage === undefined;

/** The objects that an action has recorded, or undefined if it has no such record. */
export function listRecordedObjects({ type, outputs }: ActionStatus): ObjectReference[] | undefined {
  const { operations, reference } = findDescriptor(type) ?? {};
  if (outputs === undefined || operations === undefined) return undefined;
  const single = reference && (outputs as Record<string, ObjectReference | undefined>)[reference];
  return outputs.resourceRefs ?? outputs.subscriptionRefs ?? (single ? [single] : outputs.created);
}

/** The keys under which the index finds runs. Those with a run's namespace keep unrecorded writes within it. */
const KEYS = {
  object: (kind = '', namespace = '', name = ''): string => `${kind}/${namespace}/${name}`,
  anyObjectIn: (namespace = ''): string => `objects in ${namespace}`,
  unrecorded: (via: WriteRoute, runNamespace = ''): string => `${via} of ${runNamespace}`,
};

/** All other keys are phrases. */
export const isObjectKey = (key: string): boolean => !key.includes(' ');

export const isControllerKey = (key: string): boolean => key.startsWith(KEYS.unrecorded('controller'));

/** `controller` is a Workspace or a placement. `request` is an HTTP request, a Job or a command. */
export type WriteRoute = 'object' | 'controller' | 'request';

/** The key of the successful Delete runs of a plan. */
export const deletionKeyOf = ({ metadata, spec }: DRPlanExecution): string =>
  `deletion of ${metadata.namespace}/${spec.planRef}`;

/** The key of the finished runs of a plan that have been neither reverted nor reversed. */
export const planKeyOf = (namespace: string | undefined, plan: string): string =>
  `runs of ${namespace}/${plan}`;

/** The keys of the runs that may have written a target, for a question from a namespace. */
export function listLookupKeys(
  { target, via }: { target: WriteTarget; via: WriteRoute },
  from: { namespace: string; reach?: readonly string[] | undefined },
): string[] {
  const { kind, namespace, name } = target;
  const unrecorded = KEYS.unrecorded(via, from.namespace);
  if (isExactTarget({ ...target, cluster: '' }))
    return [unrecorded, KEYS.object(kind, namespace, name), KEYS.object(kind, '', name)];
  const namespaces = namespace === UNKNOWN ? (from.reach ?? [from.namespace]) : [namespace];
  return [unrecorded, ...namespaces.map(KEYS.anyObjectIn)];
}

/** What the index needs to know of a run. */
export interface WriteSummary {
  keys: string[];
  /** Equal for runs of the same snapshot in which the same actions are in effect, and which thus write the same. */
  signature: string;
}

const DIGEST_LENGTH = 24;

/** @returns undefined if the run has nothing in effect */
export function summarizeWrites(run: DRPlanExecution): WriteSummary | undefined {
  const { stageStatuses = [], undone = [], snapshotRef, continuedBy, phase, revertedBy } = run.status ?? {};
  if (!isRealRun(run) || continuedBy !== undefined) return undefined;
  const gone = new Set(undone);
  const keys = new Set<string>();
  const inEffect = flatMapActions(stageStatuses, (action, position) => {
    if (isPassive(action) || gone.has(position) || classifyEffect(action) === 'None') return '0';
    for (const key of listActionKeys(action, run.metadata.namespace)) keys.add(key);
    return '1';
  });
  if (run.spec.mode === 'Delete' && phase === 'Succeeded' && revertedBy === undefined)
    keys.add(deletionKeyOf(run));
  // Even an attempt that has only waited must be reverted before an earlier one can be.
  if (!isOpenRun(run) && !isRevertedOrReversed(run) && (keys.size > 0 || phase !== 'Succeeded'))
    keys.add(planKeyOf(run.metadata.namespace, run.spec.planRef));
  if (keys.size === 0) return undefined;
  const actions = BigInt(`0b1${inEffect.join('')}`).toString(36);
  return { keys: [...keys], signature: `${snapshotRef?.digest.slice(-DIGEST_LENGTH)} ${actions}` };
}

export function findRoute({ type }: ActionStatus): WriteRoute | undefined {
  const { operations, field } = findDescriptor(type) ?? {};
  if (field === undefined) return undefined;
  if (operations !== undefined) return 'object';
  return field === 'terraform' || field === 'placement' ? 'controller' : 'request';
}

/** Whether an action may have written an object, a Workspace or a placement that only its snapshot names. */
export function hasUnrecordedTarget(action: ActionStatus): boolean {
  const route = classifyEffect(action) === 'None' ? undefined : findRoute(action);
  if (route !== 'object') return route === 'controller';
  return action.phase !== 'Succeeded' || listRecordedObjects(action) === undefined;
}

function listActionKeys(action: ActionStatus, runNamespace: string | undefined): string[] {
  const route = findRoute(action);
  if (route === undefined) return [];
  const recorded = (listRecordedObjects(action) ?? []).flatMap(({ kind, namespace, name }) => [
    KEYS.object(kind, namespace, name),
    KEYS.anyObjectIn(namespace),
  ]);
  return route === 'request' || hasUnrecordedTarget(action)
    ? [...recorded, KEYS.unrecorded(route, runNamespace)]
    : recorded;
}
