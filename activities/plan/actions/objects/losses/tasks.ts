/** Puts the writes of an action, or of a custom rollback, through the check. */
import { mergePatch } from '../../../../../api/core/documents/json-patch.js';
import { isEarlierEmergency, MAX_ACCEPT_ENTRIES } from '../../../../../api/plan/consent.js';
import { keyOf } from '../../../../../kube/client.js';
import type { KubeObject, ObjectKey } from '../../../../../kube/object.js';
import { undoneUid } from '../../../../../workflows/plan/contract.js';
import { listAcceptedRisks } from '../../../../../api/plan/actions/action-scope.js';
import type { Attempt } from '../../../attempt/handler.js';
import { mayCreate, type ObjectTask } from '../../../objects/object-task.js';
import { getObjectIfServed } from '../../../objects/objects.js';
import { findCreatingDrill, isCreatedByDrill } from '../drill-objects.js';
import { pathsOf } from '../field-owners.js';
import { isAppliedBy } from '../managed-fields.js';
import {
  checkDeletion,
  checkScaleDown,
  CLEAR,
  describeKept,
  findLossReason,
  formatClaimRisk,
  listEntries,
} from './check.js';
import type { Clearance, Loss, LossCheck } from './check.js';
import { isClaim, ownsNoClaims } from './claims.js';
import { isStatefulSet, readPolicy, readReplicas } from './stateful-set.js';
import { findCutOffLoss, findSurvivorLoss } from './survivor.js';
import { isStopped } from '../../../../../api/plan/effects/stops.js';

export function buildLossCheck(attempt: Attempt): LossCheck {
  const { kube, signal, action, undoneAction, task } = attempt;
  return {
    kube,
    signal,
    accepted: new Set(listAcceptedRisks(attempt.task.run, attempt)),
    dropsClaims: (action.resource?.keepClaims ?? undoneAction?.resource?.keepClaims) === false,
    isEmergency: task.run.runMode === 'Emergency',
    isDrills: (object) =>
      task.run.fence === undefined
        ? isCreatedByDrill(object, attempt)
        : findCreatingDrill(object) !== undefined,
    beforeEffect: () => attempt.beforeEffect(),
  };
}

/** The check for the objects that the run itself has created. */
export function buildUndoCheck(attempt: Attempt, { overwrites = false } = {}): LossCheck {
  const { task, action } = attempt;
  return {
    ...buildLossCheck(attempt),
    undo: {
      ownUids: [undoneUid(task.run), task.run.uid],
      recorded: task.contents,
      isRemote: action.target !== undefined,
      overwrites,
    },
  };
}

export const isExemptRun = ({ task: { run, direction }, action }: Attempt): boolean =>
  direction === 'forward' && isEarlierEmergency(run) && action.resource?.keepClaims !== true;

/** A Delete consents to the claims and volumes that its manifest names. */
const isNamedDeletion = ({ operation, selected, object }: ObjectTask): boolean =>
  operation === 'Delete' && selected === undefined && (isClaim(object) || object.kind === 'PersistentVolume');

/** @param gone the claims that earlier actions would have deleted by then */
export function buildTaskCheck(
  tasks: readonly ObjectTask[],
  attempt: Attempt,
  gone: readonly KubeObject[] = [],
): LossCheck {
  const check = buildLossCheck(attempt);
  const named = [...tasks.filter(isNamedDeletion).map(({ object }) => object), ...gone].filter(isClaim);
  const entries = named.map(({ metadata }) => formatClaimRisk(metadata));
  return { ...check, accepted: new Set([...check.accepted, ...entries]) };
}

/** @throws KubeError */
export async function checkTask(task: ObjectTask, attempt: Attempt, check: LossCheck): Promise<Clearance> {
  const { operation, object, selected, subresource } = task;
  const mayLose =
    operation === 'Delete'
      ? !isNamedDeletion(task) && !ownsNoClaims(object)
      : operation !== 'Create' && subresource !== 'status' && isStatefulSet(object);
  const current = mayLose ? await getObjectIfServed(check.kube, keyOf(object), check.signal) : undefined;
  const isOther = selected !== undefined && selected.object.metadata.uid !== current?.metadata.uid;
  if (current === undefined || isOther) return CLEAR;
  const clearance =
    operation === 'Delete'
      ? await checkDeletion(current, check)
      : await checkScaleDown(current, predictWrite(task, current, attempt.manager), check);
  return isExemptRun(attempt) ? { ...clearance, losses: [] } : clearance;
}

function predictWrite(
  { operation, object, subresource, onlyIfStopped }: ObjectTask,
  current: KubeObject,
  manager: string,
): { next: KubeObject; setsPolicy: boolean } {
  const setsPolicy = readPolicy(object, 'whenScaled') !== undefined;
  if (operation === 'Replace') return { next: object, setsPolicy };
  if (onlyIfStopped === true && readReplicas(current) > 0) return { next: current, setsPolicy };
  // An Apply resets the replicas that it has set before and now omits.
  const applied = pathsOf(current.metadata.managedFields?.find(isAppliedBy(manager))?.fieldsV1);
  const resets =
    operation === 'Apply' &&
    subresource === undefined &&
    applied.some((path) => path.join(' ') === 'f:spec f:replicas');
  const base = resets ? mergePatch(current, { spec: { replicas: null } }) : current;
  return { next: mergePatch(base, { spec: object.spec ?? {} }) as KubeObject, setsPolicy };
}

/** A Delete, and a Patch that is no start, are refused before their objects are known. */
async function listSurvivorLosses(task: ObjectTask, attempt: Attempt): Promise<Loss[]> {
  const loss = task.operation === 'Delete' ? undefined : findSurvivorLoss(attempt);
  if (loss === undefined || task.subresource === 'status') return [];
  const current = await getObjectIfServed(attempt.kube, keyOf(task.object), attempt.signal);
  const cutOff = findCutOffLoss(attempt, task.object, current);
  if (cutOff !== undefined) return [cutOff];
  if (current === undefined || task.operation === 'Create') return [];
  const { next } = predictWrite(task, current, attempt.manager);
  return readReplicas(next) < readReplicas(current) || (isStopped(task.object) && !isStopped(current))
    ? [{ ...loss, cause: `it would be scaled down or suspended in this cluster, but ${loss.cause}` }]
    : [];
}

export interface KeptObject {
  key: ObjectKey;
  losses: readonly Loss[];
}

/**
 * Checks all tasks without a write, so that an action reports every cause at once.
 *
 * @param options.deletesFirst the action is a hook that deletes its objects before it creates them
 */
export async function previewTasks(
  tasks: readonly ObjectTask[],
  attempt: Attempt,
  check: LossCheck,
  { deletesFirst = false } = {},
): Promise<(KeptObject & Clearance & { task: ObjectTask })[]> {
  const dry: LossCheck = { ...check, beforeEffect: undefined, claimLists: new Map() };
  const results = [];
  for (const task of tasks) {
    const key = keyOf(task.object);
    const leftover =
      deletesFirst && mayCreate(task) ? await getObjectIfServed(dry.kube, key, dry.signal) : undefined;
    const clearance = await (leftover ? checkDeletion(leftover, dry) : checkTask(task, attempt, dry));
    const losses = [...(await listSurvivorLosses(task, attempt)), ...clearance.losses];
    results.push({ task, key, ...clearance, losses });
  }
  return results;
}

export interface LossRefusal {
  reason: string;
  message: string;
  outputs: { unaccepted: string[] };
}

export function buildLossRefusal(kept: readonly KeptObject[]): LossRefusal {
  const losses = kept.flatMap((one) => one.losses);
  return {
    reason: findLossReason(losses),
    message: kept.map((one) => describeKept(one.key, one.losses)).join('; '),
    outputs: { unaccepted: listEntries(losses).slice(0, MAX_ACCEPT_ENTRIES) },
  };
}
