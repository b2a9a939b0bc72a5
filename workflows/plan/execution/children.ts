import {
  CancellationScope,
  ChildWorkflowFailure,
  condition,
  getExternalWorkflowHandle,
  isCancellation,
  ParentClosePolicy,
  setHandler,
  startChild,
} from '@temporalio/workflow';
import type { ChildWorkflowHandle } from '@temporalio/workflow';
import { WorkflowExecutionAlreadyStartedError } from '@temporalio/common';
import type { StageStatus } from '../../../api/plan/types.js';
import { cancelSignal } from '../../core/cancel.js';
import type { CancelRecord, CancelRequest, MirrorPace } from '../../core/contract.js';
import type { Resolution, StageResult, StageRollbackInput, StageRunInput } from '../contract.js';
import { retryUntilPreResetStageEnds } from './pre-reset-stages.js';
import { settleUnfinishedWork } from './unfinished-work.js';
import { abortSignal, retrySignal, skipSignal } from '../stage/pause.js';
import type { RunContext } from './run-context.js';
import type { SteerRequest } from '../../../api/plan/steering/request.js';
import { steerSignal } from '../steer-requests.js';

type Child = (input: StageRunInput | StageRollbackInput) => Promise<StageResult>;

export interface ChildrenSetup {
  /** Name of the plan, for the Web UI. */
  plan: string;
  stages: readonly StageStatus[];
  /** Called when a cancel reached only a child. */
  onCancelled: (record: CancelRecord) => void;
  /** Called with the pace that the bridge last requested from a child. */
  onPace: (pace: MirrorPace) => void;
}

interface ChildControls {
  /** Workflow IDs of all children that the run tried to start. */
  begun: ReadonlySet<string>;
  /**
   * Signals the children that a cancel also applies to rollbacks, which Temporal's cancellation request cannot express.
   */
  force: (record: CancelRecord | undefined, preempt: boolean) => void;
  /** Signals a request to the child of one stage, or to all, including those that are starting. Never rejects. */
  steer: (request: SteerRequest, stage?: number) => Promise<void>;
}

/** Starts stages as child workflows and forwards user decisions to them. */
export function createChildren(setup: ChildrenSetup): Pick<RunContext, 'runChild'> & ChildControls {
  const { stages } = setup;
  const begun = new Set<string>();
  const running = new Map<number, ChildWorkflowHandle<Child>>();
  const starting = new Set<number>();
  for (const signal of [retrySignal, skipSignal, abortSignal]) {
    setHandler(signal, async (resolution?: Resolution) => {
      const targets = [...running].filter(
        ([index]) => resolution?.stage === undefined || stages[index]?.name === resolution.stage,
      );
      // Signaling a stage that has just ended fails, which is harmless because nothing is left to decide.
      await Promise.allSettled(targets.map(([, child]) => child.signal(signal, resolution)));
    });
  }

  return {
    begun,
    steer: (request, stage) =>
      CancellationScope.nonCancellable(async () => {
        await condition(() => (stage === undefined ? starting.size === 0 : !starting.has(stage)));
        const targets = [...running].filter(([index]) => stage === undefined || index === stage);
        await Promise.allSettled(targets.map(([, child]) => child.signal(steerSignal, request)));
      }),
    force(record, preempt) {
      const { reason, requestedBy } = record ?? {};
      const request: CancelRequest = {
        ...(reason !== undefined && { reason }),
        ...(requestedBy !== undefined && { requestedBy }),
        force: true,
        ...(preempt && { preempt }),
      };
      void CancellationScope.nonCancellable(async () => {
        if (preempt && starting.size > 0) await condition(() => starting.size === 0);
        // Ignore failures: a stage that has just ended has no nested plan left to cancel.
        await Promise.allSettled([...running.values()].map((child) => child.signal(cancelSignal, request)));
      });
    },
    async runChild({ type, workflowId, index, input }) {
      begun.add(workflowId);
      starting.add(index);
      try {
        const child = await startWhenIdIsFree(workflowId, () =>
          startChild<Child>(type, {
            workflowId,
            args: [input],
            parentClosePolicy: ParentClosePolicy.REQUEST_CANCEL,
            staticSummary: `${setup.plan}: ${stages[index]?.name ?? ''}`.slice(0, 200),
          }),
        );
        running.set(index, child);
        starting.delete(index);
        const ended = await child.result();
        // Cancelling one stage cancels the whole run (S5.30).
        if (ended.cancelled !== undefined) setup.onCancelled(ended.cancelled);
        if (ended.pace !== undefined) setup.onPace(ended.pace);
        return ended;
      } catch (error) {
        if (isCancellation(error)) return { interrupted: 'the run was cancelled' };
        if (error instanceof WorkflowExecutionAlreadyStartedError) {
          return {
            interrupted: `workflow "${workflowId}" is already running; stop it and create a new execution`,
          };
        }
        if (error instanceof ChildWorkflowFailure) {
          const cause = error.cause?.message ?? error.message;
          return {
            interrupted: `the stage's workflow was terminated externally: ${cause}`,
            settled: await settleUnfinishedWork(workflowId, { ...input, cluster: input.run.cluster }),
          };
        }
        throw error;
      } finally {
        starting.delete(index);
        running.delete(index);
      }
    },
  };
}

/**
 * Starts a child whose ID may be in use, because a stage keeps running after its run is reset. It waits for that stage
 * so that the two never act concurrently, and forwards any cancel to it in the meantime.
 */
async function startWhenIdIsFree<T>(workflowId: string, start: () => Promise<T>): Promise<T> {
  let taken: WorkflowExecutionAlreadyStartedError | undefined;
  try {
    const started = await retryUntilPreResetStageEnds(() =>
      start().catch((error: unknown) => {
        if (!(error instanceof WorkflowExecutionAlreadyStartedError)) throw error;
        taken = error;
        return undefined;
      }),
    );
    if (started !== undefined) return started;
  } catch (error) {
    if (taken !== undefined && isCancellation(error)) {
      await CancellationScope.nonCancellable(() =>
        getExternalWorkflowHandle(workflowId)
          .cancel()
          .catch(() => undefined),
      );
    }
    throw error;
  }
  throw taken ?? new Error('the child workflow did not start');
}
