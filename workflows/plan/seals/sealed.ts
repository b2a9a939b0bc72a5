/**
 * Defines what a run's seals cover and how a task is authenticated (docs/operate/security.md#seals), for both the
 * signer and the verifier. This file has no access to keys and is not workflow code.
 */
import { canonicalJson } from '../../../api/core/json.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { RELEASE_REVISION } from '../../../api/core/release.js';
import type { SealPurpose } from '../../../api/core/seal.js';
import { rollbackOf } from '../../../api/plan/actions/action-defaults.js';
import type { ApprovalAnswer } from '../../../api/plan/actions/approval-answers.js';
import type { ActionAddress, ActionBody } from '../../../api/plan/snapshot/run.js';
import type { ActionStatus, ParamOverride } from '../../../api/plan/types.js';
import { extractEffectTrace } from '../../../api/plan/undo/trace.js';
import type { EffectTrace } from '../../../api/plan/undo/trace.js';
import { rollbackWorkflowId, settlementWorkflowId, stageWorkflowId } from '../contract.js';
import type { RunIdentity, SettlementInput } from '../contract.js';
import type { ActionTask, CleanupTask, ClusterTarget } from '../contract/tasks.js';
import type { SteerRequest } from '../../../api/plan/steering/request.js';

/** An action's position without its cluster. */
const withoutCluster = ({ stage, workflow, action }: ActionAddress): ActionAddress => ({
  stage,
  workflow,
  action,
});

/** The seal of a run covers all other fields of its identity. */
export const sealedRun = ({ seal: _, ...run }: RunIdentity): Omit<RunIdentity, 'seal'> => run;

type RunSealPurpose = Extract<SealPurpose, 'run' | `run-${number}`>;

export const runSealPurpose = ({ revision }: Pick<RunIdentity, 'revision'>): RunSealPurpose =>
  revision === undefined ? 'run' : (`run-${revision}` as RunSealPurpose);

/** The seal of a settlement covers all other fields of its input. */
export const sealedSettlement = ({ seal: _, ...input }: SettlementInput): Omit<SettlementInput, 'seal'> =>
  input;

/** The value that the seal of a body covers. */
export const sealedBody = (part: {
  uid: string;
  at: ActionAddress;
  direction: ActionTask['direction'];
  body: ActionBody;
}): unknown => ({ ...part, at: withoutCluster(part.at) });

/** The value of the seal that lets a stage repeat an action of another one. It has the purpose of a body's. */
export const sealedRepeat = (uid: string, at: ActionAddress, stage: number): unknown => ({
  uid,
  at,
  repeatedBy: stage,
});

/** The value that the seal of a revert step covers. `clusterId` is set for a step in one cluster. */
export const sealedStep = (step: {
  uid: string;
  at: ActionAddress;
  direction: ActionTask['direction'];
  forward?: ActionStatus | undefined;
  outputs: ActionTask['outputs'];
  passed?: ActionTask['passed'];
  clusterId?: string | undefined;
}): unknown => step;

/** The value that the seal of an action's cluster covers. */
export const sealedCluster = (part: {
  uid: string;
  at: ActionAddress;
  target: Pick<ClusterTarget, 'cluster' | 'clusterId'>;
}): unknown => ({
  uid: part.uid,
  at: withoutCluster(part.at),
  cluster: part.target.cluster,
  clusterId: part.target.clusterId,
});

/** The seal of an answer is bound to one run. */
export const sealedAnswer = (uid: string, { seal: _, ...answer }: ApprovalAnswer): unknown => ({
  uid,
  answer,
});

/** The seal of a request to steer a run is bound to that run. */
export const sealedSteerRequest = (uid: string, { seal: _, ...request }: SteerRequest): unknown => ({
  uid,
  request,
  // The seals of stored requests cover this property.
  ...(request.repeat !== undefined && { revision: 4 }),
});

/** The seal of changed parameters is bound to one use of a workflow in one run. */
export const sealedOverride = (
  uid: string,
  { stage, workflow }: Pick<ActionAddress, 'stage' | 'workflow'>,
  { params }: Pick<ParamOverride, 'params'>,
): unknown => ({ uid, stage, workflow, params });

/**
 * The value that the seal of an effect covers. It excludes nested executions and workspace runs, which an undo
 * identifies by their owner and key.
 */
export const sealedEffect = ({
  uid,
  at,
  trace: { planExecutionRef: _, run: __, ...trace },
}: {
  uid: string;
  at: ActionAddress;
  trace: EffectTrace;
}): unknown => ({ uid, at, trace });

/** Whether an action left nothing that an undo would need a seal for. */
export const isEmptyEffect = (trace: EffectTrace | undefined): boolean =>
  listEffectItems(trace ?? {}).length === 0;

/** Verifies a seal. */
export type SealCheck = (
  purpose: RunSealPurpose | 'body' | 'undo' | 'cluster' | 'effect' | 'override',
  value: unknown,
  seal: unknown,
) => Promise<{ kind: 'sealed' } | { kind: 'unknownKey'; keyId: string } | { kind: 'wrong' }>;

/** The result of authenticating a run or a task. */
export type TaskVerification =
  | { kind: 'vouched' }
  /** The run has no seal: a release without seals started it, or it is forged. */
  | { kind: 'unsealed' }
  | { kind: 'unknownKey'; keyId: string }
  /** Permanent. `what` completes the phrase "cannot authenticate …". */
  | { kind: 'refused'; what: string };

const VERIFIED: TaskVerification = { kind: 'vouched' };
const refused = (what: string): TaskVerification => ({ kind: 'refused', what });

/** The IDs of a run's workflows that may act on a stage. */
const allowedWorkflowIds = (runId: string, stage: number): string[] => {
  const own = [stageWorkflowId(runId, stage), rollbackWorkflowId(runId, stage)];
  return [runId, ...own, ...own.map(settlementWorkflowId)];
};

/**
 * Verifies a run's seal, and that the caller is one of the run's own workflows.
 *
 * @param caller the ID of the workflow that scheduled the activity according to Temporal, or undefined if no workflow
 *   did
 */
export async function verifyRunSeal(
  run: RunIdentity,
  { caller, stage }: { caller: string | undefined; stage?: number | undefined },
  check: SealCheck,
): Promise<TaskVerification> {
  const { workflowId = '', seal } = run;
  if (seal === undefined) return { kind: 'unsealed' };
  const { revision = RELEASE_REVISION } = run;
  // A run of a newer release has other task queues, so its tasks do not get here unless they were copied.
  if (!Number.isInteger(revision) || revision > RELEASE_REVISION)
    return refused(
      `a run of revision ${revision}, because this release knows revisions up to ${RELEASE_REVISION}`,
    );
  const checked = await check(runSealPurpose(run), sealedRun(run), seal);
  if (checked.kind === 'unknownKey') return checked;
  if (checked.kind === 'wrong') return refused("the run's identity");
  const callers = stage === undefined ? [workflowId] : allowedWorkflowIds(workflowId, stage);
  return caller !== undefined && callers.includes(caller)
    ? VERIFIED
    : refused(`the request from ${caller === undefined ? 'outside a workflow' : `workflow "${caller}"`}`);
}

/** A value that a seal must cover. */
interface Claim {
  purpose: Exclude<Parameters<SealCheck>[0], RunSealPurpose>;
  what: string;
  value: unknown;
  seal: unknown;
}

/**
 * Verifies everything that a task relies on: the run, the calling workflow, the body if it is sent with the task, the
 * revert step, the cluster, and the effects that a rollback within the run undoes. A body read from the snapshot is
 * covered by the snapshot's digest, which is part of the run's identity.
 *
 * Timeouts and retries, which Temporal controls, and the values that actions pass to each other are not covered.
 */
export async function verifyTaskSeals(
  task: ActionTask,
  caller: string | undefined,
  check: SealCheck,
): Promise<TaskVerification> {
  const { run, at } = task;
  const verification = await verifyRunSeal(run, { caller, stage: (task.repeatedBy ?? at).stage }, check);
  if (verification.kind !== 'vouched') return verification;
  if (run.runMode === 'Preview') return refused('an action in a preview');
  const isUndo = task.direction === 'undo';
  // A forged task may violate its TypeScript type.
  if (!isUndo && task.direction !== 'forward') return refused('the direction of the task');
  if (isUndo && run.operation === 'Execute' && run.rollsBack !== true)
    return refused('an undo in a run that does not roll back');
  const known = task.forward?.outputs?.priorRef;
  if (isUndo && task.prior !== undefined && canonicalJson(task.prior) !== canonicalJson(known ?? null))
    return refused('the state to restore');
  for (const { purpose, what, value, seal } of collectClaims(task)) {
    const found = await check(purpose, value, seal);
    if (found.kind === 'unknownKey') return found;
    if (found.kind === 'wrong') return refused(what);
  }
  return isUndo && run.operation === 'Execute' ? verifyEffectSeals(task, check) : VERIFIED;
}

function collectClaims(task: ActionTask | CleanupTask): Claim[] {
  const { run, at, direction, body, seals = {}, forward, outputs, clusterId } = task;
  const { uid } = run;
  const claims = (task.overrides ?? []).map((override): Claim => ({
    purpose: 'override',
    what: 'the changed parameters',
    value: sealedOverride(uid, at, override),
    seal: override.seal,
  }));
  if (body !== undefined) {
    // A rollback within a run reuses the bodies that were sealed for the forward direction.
    const given = run.operation === 'Execute' ? 'forward' : direction;
    const value = sealedBody({ uid, at, direction: given, body });
    claims.push({ purpose: 'body', what: 'the action body', value, seal: seals.body });
  }
  if (task.repeatedBy !== undefined) {
    const { stage, seal } = task.repeatedBy;
    const value = direction === 'forward' ? sealedRepeat(uid, at, stage) : {};
    claims.push({ purpose: 'body', what: 'the repeat of an action', value, seal });
  }
  const isUndoneByRevert = run.operation === 'Revert' && direction === 'undo';
  if (run.operation === 'Revert') {
    // A rollback hook resolves its own clusters.
    const step = isUndoneByRevert ? { at, clusterId } : { at: withoutCluster(at) };
    const value = sealedStep({ uid, direction, forward, outputs, passed: task.passed, ...step });
    claims.push({ purpose: 'undo', what: 'the revert step', value, seal: seals.step });
  }
  if (at.cluster !== undefined && !isUndoneByRevert) {
    const target = { cluster: at.cluster, clusterId: clusterId ?? '' };
    const value = sealedCluster({ uid, at, target });
    claims.push({ purpose: 'cluster', what: `cluster "${at.cluster}"`, value, seal: seals.cluster });
  }
  if ('made' in task) {
    const trace = extractEffectTrace(task.made) ?? {};
    const value = sealedEffect({ uid, at, trace });
    if (!isEmptyEffect(trace))
      claims.push({ purpose: 'effect', what: 'the objects to delete', value, seal: task.madeSeal });
  }
  return claims;
}

/** Verifies that workers sealed every effect that a rollback within the run undoes. */
async function verifyEffectSeals(
  { run, at, forward, seals }: ActionTask,
  check: SealCheck,
): Promise<TaskVerification> {
  const claimed = extractEffectTrace(forward?.outputs) ?? {};
  const sealedItems = new Set<string>();
  for (const { seal, trace = claimed } of seals?.effects ?? []) {
    const found = await check('effect', sealedEffect({ uid: run.uid, at, trace }), seal);
    if (found.kind === 'unknownKey') return found;
    if (found.kind === 'sealed') for (const item of listEffectItems(trace)) sealedItems.add(item);
  }
  return listEffectItems(claimed).every((item) => sealedItems.has(item))
    ? VERIFIED
    : refused('the effect to undo');
}

/** Returns one string for each item in an effect. */
const listEffectItems = ({ jobRef, created = [], priorRef }: EffectTrace): string[] =>
  [
    ...created.map((one) => ['created', one]),
    ...(jobRef === undefined ? [] : [['job', jobRef]]),
    ...(priorRef === undefined ? [] : [['prior', priorRef]]),
  ].map(canonicalJson);

/**
 * Verifies that a task's name and type match its action, because they determine which handler runs it and how its
 * effect is found later. Call it once the body is known, which may require reading the snapshot.
 */
export function verifyTaskMatchesAction(
  { name, type, direction }: ActionTask,
  { action }: ActionBody,
): TaskVerification {
  const rollback = direction === 'undo' ? rollbackOf(action) : undefined;
  return name === action.name && type === (rollback ?? action).type
    ? VERIFIED
    : refused(`action "${name}" of type ${type} at this position`);
}

/**
 * Returns the task with its effective mode. The hooks of a rollback within a run use mode Rollback, which the run's
 * identity does not record.
 */
export function withEffectiveMode<T extends ActionTask>(task: T, caller: string | undefined): T {
  const { run, at, direction } = task;
  const isHook =
    run.operation === 'Execute' &&
    direction === 'forward' &&
    run.workflowId !== undefined &&
    caller === rollbackWorkflowId(run.workflowId, at.stage);
  return isHook ? { ...task, run: { ...run, mode: 'Rollback' } } : task;
}

/** The reason why a task is rejected, temporarily or permanently. */
export interface SealRefusal extends Refusal {
  reason: 'NotSealed' | 'SealKeyUnknown';
  /** True if a retry cannot succeed. */
  final: boolean;
}

/** Returns a user-facing explanation of a failed verification, or undefined if it succeeded. */
export function describeSealFailure(
  verification: TaskVerification,
  { namespace, name }: Pick<RunIdentity, 'namespace' | 'name'>,
): SealRefusal | undefined {
  const run = `run ${namespace}/${name}`;
  switch (verification.kind) {
    case 'vouched':
      return undefined;
    case 'unknownKey':
      return {
        reason: 'SealKeyUnknown',
        message: `${run} is sealed with key "${verification.keyId}", which is not in this component's keyring; restore the key to the keyring, or end the run with "drover cancel ${name} -n ${namespace} --terminate"`,
        final: false,
      };
    case 'unsealed':
      return {
        reason: 'NotSealed',
        message: `${run} was started without seals, by an earlier release or directly in Temporal. It continues once a bridge of this release has adopted it. If its execution no longer exists, cancel the run, or allow it with DROVER_ACCEPT_UNSEALED_UNTIL (24 h at most)`,
        final: false,
      };
    case 'refused':
      return {
        reason: 'NotSealed',
        message: `cannot authenticate ${verification.what} in ${run}, so nothing was done; check who can start and modify workflows in Temporal`,
        final: true,
      };
  }
}
