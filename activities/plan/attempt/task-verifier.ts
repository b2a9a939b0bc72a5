/**
 * Verifies that tasks were sealed by the bridge or a worker, and seals the worker's own results
 * (docs/operate/security.md#seals).
 */
import { activityInfo } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { errorMessage } from '../../../api/core/errors.js';
import type { ApprovalAnswer } from '../../../api/plan/actions/approval-answers.js';
import type { ActionAddress, ActionBody } from '../../../api/plan/snapshot/run.js';
import type { Sealer } from '../../../api/core/seal.js';
import { extractEffectTrace } from '../../../api/plan/undo/trace.js';
import type { KubeClient } from '../../../kube/client.js';
import type { KubeObject } from '../../../kube/object.js';
import { adoptionKey, verifyAdoption } from '../../../workflows/plan/seals/adoption.js';
import type { Adoption } from '../../../workflows/plan/seals/adoption.js';
import { SETTLEMENT_SUFFIX, type RunIdentity } from '../../../workflows/plan/contract.js';
import type { ActionOutcome, ActionTask, ClusterTarget } from '../../../workflows/plan/contract/tasks.js';
import {
  verifyTaskMatchesAction,
  verifyRunSeal,
  verifyTaskSeals,
  describeSealFailure,
  withEffectiveMode,
  isEmptyEffect,
  sealedAnswer,
  sealedCluster,
  sealedEffect,
  sealedSteerRequest,
} from '../../../workflows/plan/seals/sealed.js';
import type { TaskVerification } from '../../../workflows/plan/seals/sealed.js';
import type { CallerCheck } from './caller-origin.js';
import { createRetryFailure } from './series.js';
import type { SteerRequest } from '../../../api/plan/steering/request.js';

/** The task cannot be verified yet. It is retried, without counting as a failure, until it is verified or abandoned. */
export class SealNotYetVerified extends Error {
  override readonly name = 'SealNotYetVerified';
  /** A stable CamelCase reason. */
  readonly reason: string;
  constructor(reason: string, message: string) {
    super(message);
    this.reason = reason;
  }
}

/** The task failed verification permanently. */
export class SealRejected extends Error {
  override readonly name = 'SealRejected';
}

/**
 * Verifies seals and creates them. Every check must be called inside an activity, because it relies on Temporal to
 * identify the calling workflow.
 */
export interface TaskVerifier {
  /**
   * Verifies a task and returns it in the form in which it must be executed.
   *
   * @throws {@link SealRejected}, {@link SealNotYetVerified}
   */
  task<T extends ActionTask>(task: T): Promise<T>;
  /**
   * Verifies that a task matches the action body that it carries or that was looked up for it.
   *
   * @throws {@link SealRejected}
   */
  action(task: ActionTask, body: ActionBody): void;
  /**
   * Verifies a run, for a caller that claims to be the stage with this index, or without one the run itself.
   *
   * @throws {@link SealRejected}, {@link SealNotYetVerified}
   */
  run(run: RunIdentity, stage: number | undefined): Promise<void>;
  /**
   * Verifies an answer to one of a run's approvals.
   *
   * @throws {@link SealRejected}, {@link SealNotYetVerified}
   */
  answer(run: RunIdentity, answer: ApprovalAnswer): Promise<void>;
  /**
   * Verifies a request to steer a run.
   *
   * @throws {@link SealRejected}, {@link SealNotYetVerified}
   */
  request(run: RunIdentity, request: SteerRequest): Promise<void>;
  /** Adds a seal over the task's effects to its outcome. */
  outcome(task: ActionTask, outcome: ActionOutcome): ActionOutcome;
  /** Seals a target cluster that was found for a task. */
  cluster(task: ActionTask, target: ClusterTarget): ClusterTarget;
}

/** Retry delays for a task that may become verifiable later. The longer delay limits the number of retries. */
const RETRY_DELAY_MS = { first: 2_000, later: 60_000, firstTries: 5 };

/** Creates the failure that makes Temporal retry later. */
export function retryVerificationLater({
  reason,
  message,
}: SealNotYetVerified): ReturnType<typeof createRetryFailure> {
  const { first, later, firstTries } = RETRY_DELAY_MS;
  const { attempt, workflowExecution } = activityInfo();
  // Terminating is the way out for a run whose key is gone. Its interrupted actions then stay in doubt.
  if (attempt > firstTries && workflowExecution?.workflowId.endsWith(SETTLEMENT_SUFFIX) === true)
    return ApplicationFailure.nonRetryable(message, reason);
  return createRetryFailure(reason, message, attempt <= firstTries ? first : later);
}

/** @param options.acceptUnsealedUntil until this time, unsealed runs may continue even if they were not adopted */
export function createTaskVerifier(options: {
  sealer: Sealer;
  kube: Pick<KubeClient, 'get'>;
  acceptUnsealedUntil?: Date | undefined;
  isOwnCaller?: CallerCheck | undefined;
}): TaskVerifier {
  const { sealer, kube, acceptUnsealedUntil, isOwnCaller } = options;
  const caller = (): string | undefined => activityInfo().workflowExecution?.workflowId;
  const skipsChecks = ({ seal }: RunIdentity): boolean =>
    seal === undefined && Date.now() < (acceptUnsealedUntil?.getTime() ?? 0);

  function assertVerified(verification: TaskVerification, run: RunIdentity): void {
    const refusal = describeSealFailure(verification, run);
    if (refusal === undefined) return;
    throw refusal.final
      ? new SealRejected(refusal.message)
      : new SealNotYetVerified(refusal.reason, refusal.message);
  }

  async function assertAdopted(run: RunIdentity, isUndo: boolean): Promise<void> {
    const record = await kube.get<KubeObject & { data?: Adoption }>(adoptionKey(run));
    assertVerified(await verifyAdoption(record?.data, { run, caller: caller(), isUndo }, sealer.verify), run);
  }

  async function assertOwnCaller(run: RunIdentity): Promise<void> {
    const { workflowId = '', runId = '' } = activityInfo().workflowExecution ?? {};
    const isOwn = await isOwnCaller?.({ workflowId, runId }, run.cluster).catch((error: unknown) => {
      const message = `cannot read the origin of workflow "${workflowId}" from Temporal: ${errorMessage(error)}`;
      throw new SealNotYetVerified('NotSealed', message);
    });
    if (isOwn === false)
      assertVerified(
        { kind: 'refused', what: `workflow "${workflowId}", which Drover has not started` },
        run,
      );
  }

  async function assertSentByBridge(
    run: RunIdentity,
    purpose: 'answer' | 'steer',
    value: unknown,
    seal: unknown,
  ): Promise<void> {
    const found = await sealer.verify(purpose, value, seal);
    if (found.kind === 'unknownKey') assertVerified(found, run);
    if (found.kind === 'wrong')
      throw new SealRejected(
        `this ${purpose === 'answer' ? 'answer' : 'request'} was not sent by the bridge`,
      );
  }

  return {
    async task(task) {
      if (skipsChecks(task.run)) return task;
      if (task.run.seal === undefined) {
        await assertAdopted(task.run, task.direction !== 'forward');
        // No seal covers the body, so the action is read from the snapshot, whose digest the adoption covers.
        const { body: _, overrides: __, ...withoutBody } = task;
        return withoutBody as typeof task;
      }
      const from = caller();
      assertVerified(await verifyTaskSeals(task, from, sealer.verify), task.run);
      await assertOwnCaller(task.run);
      return withEffectiveMode(task, from);
    },
    action: (task, body) => {
      if (!skipsChecks(task.run)) assertVerified(verifyTaskMatchesAction(task, body), task.run);
    },
    async run(run, stage) {
      if (skipsChecks(run)) return;
      if (run.seal === undefined) return assertAdopted(run, false);
      assertVerified(await verifyRunSeal(run, { caller: caller(), stage }, sealer.verify), run);
    },
    answer: (run, answer) => assertSentByBridge(run, 'answer', sealedAnswer(run.uid, answer), answer.seal),
    request: (run, request) =>
      assertSentByBridge(run, 'steer', sealedSteerRequest(run.uid, request), request.seal),
    outcome: (task, outcome) => {
      const trace = outcome.phase === 'Skipped' ? undefined : extractEffectTrace(outcome.outputs);
      if (task.direction === 'undo' || trace === undefined || isEmptyEffect(trace)) return outcome;
      const seal = sealer.seal('effect', sealedEffect({ ...sealSubject(task), trace }));
      return { ...outcome, seal };
    },
    cluster: (task, target) => ({
      ...target,
      seal: sealer.seal('cluster', sealedCluster({ ...sealSubject(task), target })),
    }),
  };
}

const sealSubject = ({ run, at }: ActionTask): { uid: string; at: ActionAddress } => ({ uid: run.uid, at });
