/** Authenticates the runs that call the bridge's activities (docs/operate/security.md#seals). */
import { ApplicationFailure } from '@temporalio/common';
import type { ActionBody } from '../../../api/plan/snapshot/run.js';
import type { RunRef } from '../../../temporal/origin.js';
import { SETTLEMENT_SUFFIX, settlementWorkflowId } from '../../../workflows/plan/contract.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { ActionTask } from '../../../workflows/plan/contract/tasks.js';
import {
  verifyTaskMatchesAction,
  verifyRunSeal,
  verifyTaskSeals,
  describeSealFailure,
  withEffectiveMode,
} from '../../../workflows/plan/seals/sealed.js';
import type { SealRefusal, TaskVerification } from '../../../workflows/plan/seals/sealed.js';
import { findExecutionByUid } from '../executions.js';
import type { CachedExecution, DrDeps } from '../types.js';

/** Returns the calling workflow as reported by Temporal, or undefined if there is none. */
export type Caller = () => RunRef | undefined;

/** Verifies the workflow that calls an activity. Its methods must be called inside an activity. */
export interface CallerVerifier {
  /**
   * Verifies that the caller is the stage with this index or, without an index, the run itself.
   *
   * @throws ApplicationFailure, which is retryable only if a retry can succeed
   */
  run(run: RunIdentity, stage?: number): Promise<void>;
  /**
   * Returns the verified task, or the reason why it is permanently rejected.
   *
   * @param options.stop whether the caller wants to stop what the task started. A settlement may request that too.
   * @throws ApplicationFailure if the rejection may be temporary
   */
  task(task: ActionTask, options?: { stop?: boolean }): Promise<{ task: ActionTask } | SealRefusal>;
  /** Returns a rejection if the task does not match the action that was resolved for it. */
  action(task: ActionTask, body: ActionBody): SealRefusal | undefined;
  /** Whether the workflow ID is one of the caller's own stages, or the stage that the caller settles. */
  ownsStage(workflowId: string): boolean;
}

export interface CallerVerifierDeps extends Pick<DrDeps, 'kube' | 'caches' | 'runs' | 'sealer'> {
  caller: Caller;
  /** Reports in an execution's status why updates from its run are currently rejected. */
  show: (execution: CachedExecution, refusal: SealRefusal) => Promise<void>;
  /**
   * Until this time, an unsealed run may finish even though its execution is gone and its origin cannot be verified.
   */
  acceptUnsealedUntil?: Date | undefined;
}

/**
 * Creates a verifier that checks seals. A run started by a release without seals is recognized by its run ID, which
 * only the bridge writes to the execution's status.
 */
export function createCallerVerifier(deps: CallerVerifierDeps): CallerVerifier {
  const { caller, sealer, runs, acceptUnsealedUntil } = deps;
  const callerWorkflowId = (): string | undefined => caller()?.workflowId;

  async function isRecorded({ namespace, name, uid }: RunIdentity): Promise<boolean> {
    const calling = caller();
    if (calling === undefined) return false;
    const found = await findExecutionByUid(deps, { namespace, name, uid });
    if (found === undefined)
      return acceptUnsealedUntil !== undefined && Date.now() < acceptUnsealedUntil.getTime();
    const { workflowId, runId } = found.status?.temporal ?? {};
    const own = calling.workflowId === workflowId ? calling : await parentOf(calling);
    return own !== undefined && own.workflowId === workflowId && own.runId === runId;
  }

  const parentOf = async (child: RunRef): Promise<RunRef | undefined> =>
    (await runs.origins.of(child))?.parent;

  /**
   * Returns a rejection if the caller is not part of the run whose seal it presents. Any Temporal client can read a
   * seal and start a workflow under an unused ID, so the caller must be the run recorded in status or one of its
   * children. Verifying the run itself needs no call, and verifying a stage needs one.
   */
  async function checkCallerBelongsToRun(run: RunIdentity): Promise<SealRefusal | undefined> {
    const calling = caller();
    const workflowId = run.workflowId ?? '';
    const own = calling?.workflowId === workflowId ? calling : calling && (await parentOf(calling));
    const recorded = (await findExecutionByUid(deps, run))?.status?.temporal;
    const isOwn =
      own !== undefined &&
      own.workflowId === workflowId &&
      // The run is not recorded yet, has ended or was deleted. At most the plan lock still depends on it.
      (recorded?.runId === undefined ||
        (await runs.origins.areSameChain(own, { workflowId, runId: recorded.runId })));
    return isOwn
      ? undefined
      : describeSealFailure({ kind: 'refused', what: describeForeignCaller(calling) }, run);
  }

  async function evaluateSealCheck(
    sealCheck: TaskVerification,
    run: RunIdentity,
  ): Promise<SealRefusal | undefined> {
    if (sealCheck.kind === 'unsealed' && (await isRecorded(run))) return undefined;
    return sealCheck.kind === 'vouched' ? checkCallerBelongsToRun(run) : describeSealFailure(sealCheck, run);
  }

  /**
   * A run whose key is missing cannot report that itself. Nothing is reported for a caller that only claims to be the
   * run.
   */
  async function reportRefusal({ namespace, name, uid }: RunIdentity, refusal: SealRefusal): Promise<void> {
    const execution = deps.caches.executions.get(namespace, name);
    const runId = execution?.status?.temporal?.workflowId ?? '';
    const own = callerWorkflowId() ?? '';
    if (execution?.metadata.uid !== uid || runId === '') return;
    if (own === runId || own.startsWith(`${runId}/`)) await deps.show(execution, refusal);
  }

  return {
    async run(run, stage) {
      const sealCheck = await verifyRunSeal(run, { caller: callerWorkflowId(), stage }, sealer.verify);
      const refusal = await evaluateSealCheck(sealCheck, run);
      if (refusal === undefined) return;
      if (sealCheck.kind === 'unknownKey') await reportRefusal(run, refusal);
      throw toApplicationFailure(refusal);
    },
    async task(task, { stop = false } = {}) {
      const sealCheck = await verifyTaskSeals(task, callerWorkflowId(), sealer.verify);
      // A settlement has no parent workflow, and only stops work that already exists.
      const isSettling =
        stop && callerWorkflowId()?.endsWith(SETTLEMENT_SUFFIX) === true && sealCheck.kind === 'vouched';
      const refusal = isSettling ? undefined : await evaluateSealCheck(sealCheck, task.run);
      if (refusal === undefined) return { task: withEffectiveMode(task, callerWorkflowId()) };
      if (!refusal.final) throw toApplicationFailure(refusal);
      return refusal;
    },
    action: (task, body) =>
      task.run.seal === undefined
        ? undefined
        : describeSealFailure(verifyTaskMatchesAction(task, body), task.run),
    ownsStage: (workflowId) => {
      const calling = callerWorkflowId();
      if (calling === undefined) return false;
      return workflowId.startsWith(`${calling}/`) || calling === settlementWorkflowId(workflowId);
    },
  };
}

const describeForeignCaller = (calling: RunRef | undefined): string =>
  `workflow "${calling?.workflowId ?? ''}", which it has not started`;

const toApplicationFailure = ({ reason, message, final }: SealRefusal): ApplicationFailure =>
  ApplicationFailure.create({ type: reason, message, nonRetryable: final });
