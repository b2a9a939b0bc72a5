/** A typed handle on runs. All of Drover's Temporal calls about runs go through it. */
import { QueryNotRegisteredError, WorkflowNotFoundError } from '@temporalio/client';
import type { ApprovalAnswer } from '../api/plan/actions/approval-answers.js';
import type { Client } from '@temporalio/client';
import { defineSearchAttributeKey } from '@temporalio/common';
import { listOpenWorkflows } from './list-open.js';
import { describeRun } from './run-description.js';
import type { RunDescription, RunMemo } from './run-description.js';
import { createWorkflowOrigins } from './origin.js';
import type { WorkflowOrigins, RunRef } from './origin.js';
import { readWorkflowInput } from './run-input.js';
import { createSettlements } from './settlements.js';
import type { Settlements } from './settlements.js';
import {
  createTemporalCall,
  isTemporalServiceError,
  ignoreWorkflowNotFound,
  startWorkflowOnce,
  sendIfRunning,
} from './calls.js';
import type { SignalResult, StartResult } from './calls.js';
import { findPollers } from './pollers.js';
import type { Pollers } from './pollers.js';
import { createStageHistoryReader } from './stage-history-reader.js';
import type { StageRef } from './stage-history.js';
import type { StageActions } from './stage-history-reader.js';
import { readTemporalIdentity } from './temporal-identity.js';
import type { TemporalIdentity } from './temporal-identity.js';
import { SIGNALS, taskQueues } from '../workflows/core/contract.js';
import {
  PLAN_SIGNALS,
  QUERIES,
  SEARCH_ATTRIBUTES,
  stageWorkflowId,
  WORKFLOW_TYPES,
} from '../workflows/plan/contract.js';
import type { CancelRequest } from '../workflows/core/contract.js';
import type { RunInput, RunProgress, RunResult, StageResult } from '../workflows/plan/contract.js';
import type { UnfinishedWork } from '../workflows/plan/contract/bridge.js';
import type { SteerRequest } from '../api/plan/steering/request.js';

export type { Pollers } from './pollers.js';
export type { RunBuild } from './run-build.js';
export type { RunDescription, RunMemo } from './run-description.js';

/** Values of the search attributes of a run. */
export type RunAttributes = Partial<Record<(typeof SEARCH_ATTRIBUTES)[number], string>>;

/** Starts, inspects and stops runs. Every method throws the Temporal client's errors if Temporal is unreachable. */
export interface Runs {
  /** Starts a run. Idempotent by workflow ID: a running or closed run is not started again. */
  start(request: {
    workflowId: string;
    input: RunInput;
    memo: RunMemo;
    attributes?: RunAttributes;
    /** One line for the Web UI. */
    summary?: string;
  }): Promise<StartResult>;
  /**
   * Strongly consistent. Undefined if the run is not found, which includes runs deleted by retention.
   *
   * @param options.withStages also checks running stages for waiting or failing tasks, with one call each for up to
   *   five stages
   * @param options.runId defaults to the latest run of the workflow ID
   */
  describe(
    workflowId: string,
    options?: { withStages?: boolean; runId?: string },
  ): Promise<RunDescription | undefined>;
  /**
   * Describes a child workflow of a run, such as a stage. If a foreign workflow has taken the ID, describes the latest
   * child in the run's history instead. Undefined if the run has not started the child.
   *
   * @param run without a run ID, the open run of the workflow ID
   */
  describeChild(run: StageRef, workflowId: string): Promise<RunDescription | undefined>;
  /** Sends the `cancel` signal. The run stops, settles its running actions and ends as Cancelled. */
  signalCancel(workflowId: string, request: CancelRequest): Promise<SignalResult>;
  /** Requests cancellation through Temporal's own mechanism, with the same outcome. */
  requestCancel(workflowId: string): Promise<SignalResult>;
  /**
   * Terminates a run or a stage. Temporal cancels the stages of a terminated run. The actions of a terminated stage are
   * not settled: see {@link Runs.settlements}.
   *
   * @param reason shown in Temporal
   */
  terminate(workflowId: string, reason: string): Promise<SignalResult>;
  /** Sends a sealed request to the run's parent workflow. */
  steer(workflowId: string, request: SteerRequest): Promise<SignalResult>;
  /** Sends a user's answer to the stage that is waiting for the approval. */
  answer(workflowId: string, answer: ApprovalAnswer): Promise<SignalResult>;
  /** Sends the refresh signal, which makes a stage or its rollback check its nested executions. */
  signalRefresh(workflowId: string): Promise<SignalResult>;
  /**
   * Queries the run's progress. This needs a worker, even for a closed run. Undefined if no worker responds in time.
   *
   * @param options.timeoutMs default 5 s
   * @param options.runId defaults to the latest run of the workflow ID
   */
  progress(
    workflowId: string,
    options?: { timeoutMs?: number; runId?: string },
  ): Promise<RunProgress | undefined>;
  /** Waits for a run to end. Rejects if the run was terminated, timed out, or failed because of a bug. */
  result(workflowId: string, runId?: string): Promise<RunResult>;
  /** The result of a completed stage or rollback. */
  stageResult(stage: StageRef): Promise<StageResult>;
  /**
   * Reads from the history which actions a stage or its rollback started, and the outcomes of the finished ones. This
   * is the only record of a stage that was terminated before it could report. Empty if the workflow is not found.
   */
  readStageActions(stage: StageRef): Promise<StageActions>;
  /**
   * Reads from the history which actions a stage or its rollback started but did not finish. Action bodies are omitted
   * because they are in the run's snapshot. Empty if the workflow is not found.
   */
  unfinished(stage: StageRef): Promise<UnfinishedWork>;
  /** Undefined if the run is not found. */
  input(workflowId: string, runId?: string): Promise<RunInput | undefined>;
  /** The processes that poll the task queues of the cluster with this ID. */
  pollers(cluster: string): Promise<Pollers[]>;
  /** Settles stages that were terminated together with their run. */
  settlements: Settlements;
  origins: WorkflowOrigins;
  /**
   * Identifies the connected Temporal. "Not found" is only meaningful for runs that were started in the same Temporal.
   */
  readIdentity(): Promise<TemporalIdentity>;
  /** Lists the open runs of a workflow type whose ID starts with the prefix. Eventually consistent. */
  listOpen(of: {
    workflowType: string;
    idPrefix: string;
  }): AsyncIterable<{ workflowId: string; memo: RunMemo | undefined }>;
}

const QUERY_TIMEOUT_MS = 5_000;

/** The caller owns the client's connection and closes it. */
export function createRuns(client: Client): Runs {
  const call = createTemporalCall(client);
  const histories = createStageHistoryReader(client, call);
  const origins = createWorkflowOrigins(client, call);

  async function send(workflowId: string, signal: string, argument: unknown): Promise<SignalResult> {
    return sendIfRunning(() => call(() => client.workflow.getHandle(workflowId).signal(signal, argument)));
  }

  return {
    start: ({ workflowId, input, memo, attributes, summary }) =>
      startWorkflowOnce(client, call, WORKFLOW_TYPES.execution, {
        workflowId,
        taskQueue: taskQueues(input.run.cluster).worker,
        args: [input],
        memo: { ...memo },
        ...(summary !== undefined && { staticSummary: summary }),
        ...(attributes !== undefined && {
          typedSearchAttributes: SEARCH_ATTRIBUTES.flatMap((name) => {
            const value = attributes[name];
            return value === undefined ? [] : [{ key: defineSearchAttributeKey(name, 'KEYWORD'), value }];
          }),
        }),
      }),
    describe: (workflowId, options) => describeRun(client, call, workflowId, options),
    async describeChild(run, workflowId) {
      const found = await describeRun(client, call, workflowId);
      if (found === undefined || (await isChild(origins, run, found.parent))) return found;
      const { runId } = run;
      const own = await ignoreWorkflowNotFound(() => origins.newestChild({ ...run, runId }, workflowId));
      return own && describeRun(client, call, workflowId, { runId: own.runId });
    },
    signalCancel: (workflowId, request) => send(workflowId, SIGNALS.cancel, request),
    requestCancel: (workflowId) =>
      sendIfRunning(() => call(() => client.workflow.getHandle(workflowId).cancel())),
    terminate: (workflowId, reason) =>
      sendIfRunning(() => call(() => client.workflow.getHandle(workflowId).terminate(reason))),
    input: (workflowId, runId) => readWorkflowInput<RunInput>(client, { workflowId, runId }),
    pollers: (cluster) => findPollers(client, cluster),
    settlements: createSettlements(client, call),
    steer: (workflowId, request) => send(workflowId, PLAN_SIGNALS.steer, request),
    answer: (workflowId, answer) =>
      send(stageWorkflowId(workflowId, Number(answer.at.split('/', 1)[0])), PLAN_SIGNALS.answer, answer),
    signalRefresh: (workflowId) => send(workflowId, SIGNALS.look, undefined),
    async progress(workflowId, options) {
      try {
        return await call(
          () => client.workflow.getHandle(workflowId, options?.runId).query<RunProgress>(QUERIES.progress),
          options?.timeoutMs ?? QUERY_TIMEOUT_MS,
        );
      } catch (error) {
        if (error instanceof WorkflowNotFoundError || error instanceof QueryNotRegisteredError)
          return undefined;
        if (isTemporalServiceError(error)) return undefined;
        throw error;
      }
    },
    result: (workflowId, runId) =>
      client.workflow.getHandle(workflowId, runId).result() as Promise<RunResult>,
    stageResult: ({ workflowId, runId }) =>
      call(() => client.workflow.getHandle(workflowId, runId).result() as Promise<StageResult>),
    readStageActions: (stage) => histories.actions(stage),
    unfinished: (stage) => histories.unfinished(stage),
    origins,
    readIdentity: () =>
      call(() => readTemporalIdentity(client.connection.workflowService, client.options.namespace)),
    listOpen: (of) => listOpenWorkflows(client, call, of),
  };
}

/** Whether a workflow's parent is the given run, or the run that it was reset from. */
async function isChild(
  origins: WorkflowOrigins,
  run: StageRef,
  parent: RunRef | undefined,
): Promise<boolean> {
  if (parent?.workflowId !== run.workflowId) return false;
  const { workflowId, runId } = run;
  return runId === undefined || origins.areSameChain(parent, { workflowId, runId });
}
