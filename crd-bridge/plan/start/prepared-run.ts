/** Starts a run that has passed all checks, and records it in its execution's status. Both steps are idempotent. */
import { runWorkflowId } from '../../../api/plan/naming.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import type { ObjectivesStatus } from '../../../api/plan/schema/objectives.js';
import type { DRPlanExecutionStatus, Intervention } from '../../../api/plan/types.js';
import type { RunDescription, RunMemo } from '../../../temporal/runs.js';
import type { Refusal } from '../../../api/core/refusal.js';
import type { RunIdentity, SnapshotRef } from '../../../workflows/plan/contract.js';
import type { PreparedRun } from '../../core/kind.js';
import { refOf } from '../../core/object-ref.js';
import type { WriteResult } from '../../core/status/writer.js';
import { markPredecessor } from '../continuation/work.js';
import { UNVERIFIED_USER } from '../../../api/core/request-records.js';
import { formatTruncatedList } from '../../../api/core/text.js';
import { nestingOf } from '../../../api/plan/runs/links.js';
import { findRequester } from './run-identity.js';
import { withJournalState } from '../journal/condition.js';
import { withReportExpected } from '../report/condition.js';
import { withInterventions } from '../steering/projection.js';
import { workerDeadline } from './checks.js';
import { startedStatus } from '../status/projection.js';
import { buildSealedMemo, readVerifiedMemo } from './run-memo.js';
import { sealRunInput } from './seal-input.js';
import type { CachedExecution, DrDeps } from '../types.js';
import type { RunWork } from './work.js';

const LARGE_RUN_ACTIONS = 1000;
const MAX_NAMED_RISKS = 5;

/** A run that has passed all checks. */
export interface RunToStart {
  execution: CachedExecution;
  run: RunIdentity;
  work: RunWork;
  /** The record of the start waits for it. */
  objectives: Promise<ObjectivesStatus | undefined>;
  /**
   * Whether any parameter values were looked up. If so, another replica may have started the run with different values.
   */
  isLookedUp: boolean;
  /** ID of the key that seals the run. Undefined for a run started by a release without seals. */
  sealKey: string | undefined;
  /** Why the run starts without a record in the journal. */
  journalProblem?: string | undefined;
  /** Ends the execution without a run. */
  refuse: (refusal: Refusal) => Promise<void>;
}

export function prepareRun(deps: DrDeps, toStart: RunToStart): PreparedRun {
  const memo = buildSealedMemo(toStart.run, toStart.sealKey, deps.sealer);
  return {
    start: () => startRun(deps, toStart, memo),
    adopt: (found) => adoptRun(deps, toStart, found),
    record: ({ runId }) => recordRun(deps, toStart, runId),
  };
}

function startRun(
  deps: DrDeps,
  { execution, run, work }: RunToStart,
  memo: RunMemo,
): ReturnType<PreparedRun['start']> {
  const workflowId = runWorkflowId(run);
  const { searchAttributes } = deps.temporal;
  const { mirror, largeMirrorIntervalMs, bounds } = deps.settings;
  const intervalMs =
    work.actions > LARGE_RUN_ACTIONS ? Math.max(largeMirrorIntervalMs, mirror.intervalMs) : mirror.intervalMs;
  return deps.runs.start({
    workflowId,
    memo,
    summary: `${run.operation} ${run.plan.name}`.slice(0, 200),
    ...(searchAttributes && {
      attributes: {
        DrCluster: run.cluster,
        DrNamespace: run.namespace,
        DrPlan: run.plan.name,
        DrOperation: run.operation,
        DrPhase: 'Running',
      },
    }),
    input: sealRunInput(
      {
        run,
        startDeadline: workerDeadline(execution, deps.kube.now()).toISOString(),
        ...work.input,
        // A nested drill does not hold, because its parent would wait for it (O4.5).
        ...(work.input.drill && run.nesting && { drill: { ...work.input.drill, holdMs: 0 } }),
        mirror: { ...mirror, intervalMs, pace: deps.pace() },
        bounds,
        searchAttributes,
      },
      workflowId,
      deps.sealer,
    ),
  });
}

/**
 * Adopts an existing workflow only if a bridge started it. Anyone with access to Temporal could take the workflow ID
 * first.
 */
async function adoptRun(
  { sealer }: Pick<DrDeps, 'sealer'>,
  { run, refuse }: RunToStart,
  found: RunDescription,
): Promise<boolean> {
  if ((await readVerifiedMemo(found, run.uid, sealer)) !== undefined) return true;
  await refuse({
    reason: 'WorkflowIdTaken',
    message: `workflow "${found.workflowId}" already exists and was not started by a bridge, so no actions were run; check who can start workflows in this Temporal namespace, then create a new execution`,
  });
  return false;
}

/** Records who has accepted the entries of `spec.accept`. A nested execution only inherits them (S16.10). */
function listAcceptances(deps: DrDeps, execution: CachedExecution): Intervention[] {
  const { accept = [], reason, runMode } = execution.spec;
  if (accept.length === 0 || runMode === 'Preview' || nestingOf(execution) !== undefined) return [];
  const requester = findRequester(deps, execution);
  return [
    {
      id: 'accept',
      verb: 'accept',
      user: requester ?? UNVERIFIED_USER,
      verified: requester !== undefined,
      time: execution.metadata.creationTimestamp ?? new Date(deps.kube.now()).toISOString(),
      reason,
      result: 'Applied',
      message: `accepts ${formatTruncatedList(accept, MAX_NAMED_RISKS)}`,
    },
  ];
}

/** The status of an execution whose run has started, or is about to. */
export function buildStartedStatus(
  deps: DrDeps,
  { execution, run, work, sealKey, journalProblem }: RunToStart,
  { runId, objectives }: { runId: string; objectives: ObjectivesStatus | undefined },
): DRPlanExecutionStatus {
  const workflowId = runWorkflowId(run);
  const { metadata, spec, status } = execution;
  const { changeableParams, continuation, leftOut } = work;
  const started = startedStatus(
    {
      ...withInterventions(status ?? {}, [
        ...(continuation ? [continuation.audit] : []),
        ...listAcceptances(deps, execution),
      ]),
      ...(continuation && { continues: continuation.chain }),
      ...(objectives && { objectives }),
      ...(changeableParams && { changeableParams }),
    },
    {
      // Use the API server's clock, so that start times order runs correctly across replicas.
      startTime: new Date(deps.kube.now()).toISOString(),
      generation: metadata.generation,
      stages: work.statuses,
      run,
      temporal: {
        workflowId,
        runId,
        ...(sealKey !== undefined && { sealKey }),
        revision: run.revision,
        ...(deps.temporal.clusterId !== undefined && { clusterId: deps.temporal.clusterId }),
        namespaceId: deps.temporal.namespaceId,
        namespace: deps.temporal.namespace,
      },
      message: `run "${workflowId}" was started`,
      leftOut,
    },
  );
  const plan = deps.caches.plans.get(run.plan.namespace, run.plan.name);
  return withReportExpected(
    journalProblem === undefined ? started : withJournalState(started, journalProblem),
    { plan, runMode: spec.runMode },
  );
}

async function recordRun(deps: DrDeps, toStart: RunToStart, runId: string): Promise<void> {
  const { execution, run, isLookedUp, work } = toStart;
  const workflowId = runWorkflowId(run);
  const started = { ...run, snapshot: isLookedUp ? await findStartedSnapshot(deps, run) : run.snapshot };
  const objectives = await toStart.objectives;
  await markPredecessor(deps, run, work);
  const result = await deps.writer.status(deps.caches.executions, refOf(execution), (current) =>
    // Another replica was faster, and its status is newer.
    current.status?.temporal !== undefined || isTerminalExecution(current.status?.phase)
      ? undefined
      : buildStartedStatus(deps, { ...toStart, execution: current, run: started }, { runId, objectives }),
  );
  await cancelIfOrphaned(deps, workflowId, result);
  if (result.kind !== 'written') return;
  recordStartEvent(deps, execution, run);
}

/**
 * Returns the snapshot that the run actually uses. Replicas that looked up values at different times may have built
 * different snapshots.
 */
async function findStartedSnapshot(
  { runs, sealer }: Pick<DrDeps, 'runs' | 'sealer'>,
  run: RunIdentity,
): Promise<SnapshotRef> {
  const memo = await readVerifiedMemo(await runs.describe(runWorkflowId(run)), run.uid, sealer);
  return memo === undefined || memo.snapshot.digest === run.snapshot.digest ? run.snapshot : memo.snapshot;
}

/** Cancels a run whose execution was ended or deleted while the run was starting. */
async function cancelIfOrphaned(
  { runs }: Pick<DrDeps, 'runs'>,
  workflowId: string,
  result: WriteResult<CachedExecution>,
): Promise<void> {
  if (result.kind === 'gone' || result.object.metadata.deletionTimestamp !== undefined) {
    // Another replica may have removed the finalizer, assuming that the execution never started.
    await runs.signalCancel(workflowId, { via: 'Delete', reason: 'the execution was deleted' });
  } else if (result.kind === 'unchanged' && result.object.status?.temporal === undefined) {
    // Another replica ended the execution while this one was starting its run.
    await runs.signalCancel(workflowId, { reason: `the execution is ${result.object.status?.phase ?? ''}` });
  }
}

function recordStartEvent(
  { events }: Pick<DrDeps, 'events'>,
  execution: CachedExecution,
  run: RunIdentity,
): void {
  const isExecute = run.operation === 'Execute';
  const subject = isExecute
    ? `started plan "${run.plan.name}"`
    : `started reverting execution "${run.target?.name ?? ''}"`;
  events.record(execution, {
    type: 'Normal',
    reason: isExecute ? 'ExecutionStarted' : 'RevertStarted',
    action: 'Start',
    message: `${subject} as Temporal workflow "${runWorkflowId(run)}"`,
  });
}
