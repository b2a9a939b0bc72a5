/**
 * Starts an evaluation and reads its result (O5.5). A crash loses nothing: the plan stays due, and the next attempt
 * finds the same workflow or starts another.
 */
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import type { Workflows } from '../../../temporal/workflows.js';
import { taskQueues } from '../../../workflows/core/contract.js';
import type { RunIdentity, SnapshotRef } from '../../../workflows/plan/contract.js';
import {
  READINESS_TIMEOUT_MS,
  READINESS_WORKFLOW_TYPE,
  sealedReadinessInput,
  sealedReadinessResult,
} from '../../../workflows/plan/contract/readiness.js';
import type { PreflightOutcome } from '../../../workflows/plan/contract/preflight.js';
import type { ReadinessInput, ReadinessResult } from '../../../workflows/plan/contract/readiness.js';
import { findCondition } from '../../core/status/conditions.js';
import { readReplicationLag } from '../objectives/replication-lag.js';
import type { RpoStatus } from '../objectives/replication-lag.js';
import { resolvePlanServiceAccount } from '../start/account.js';
import { buildAccountContext } from '../start/account-context.js';
import { resolveParameterValues } from '../start/resolve-values.js';
import { StartRejectedError, throwIfRejected } from '../start/start-rejected.js';
import { findWorkSource } from '../start/work-source.js';
import { checkRunInputSize, compileWork } from '../start/work.js';
import type { DrDeps } from '../types.js';
import type { ReadinessFacts } from './facts.js';
import { listNestedKinds } from './nested.js';

export type EvaluationDeps = Pick<
  DrDeps,
  'caches' | 'cluster' | 'kube' | 'sealer' | 'settings' | 'snapshots'
> & {
  workflows: Pick<Workflows, 'start' | 'describe' | 'result'>;
};

/** An evaluation whose workflow has started. */
export interface RunningEvaluation {
  kind: 'running';
  workflowId: string;
  /** Unix milliseconds. */
  startedAt: number;
  rpo: RpoStatus | undefined;
}

export type EvaluationState = RunningEvaluation | { kind: 'done'; facts: ReadinessFacts } | LostEvaluation;

/** It will have no result. */
interface LostEvaluation {
  kind: 'lost';
  workflowId: string;
  why: string;
}

/** Prepares a Planned run as a start would, and has a worker check its actions. */
export async function startEvaluation(
  deps: EvaluationDeps,
  plan: DRPlan,
  inputDigest: string,
): Promise<EvaluationState> {
  try {
    return await prepareAndStart(deps, plan, inputDigest);
  } catch (error) {
    if (!(error instanceof StartRejectedError)) throw error;
    return { kind: 'done', facts: { kind: 'invalid', refusal: error.refusal } };
  }
}

async function prepareAndStart(
  deps: EvaluationDeps,
  plan: DRPlan,
  inputDigest: string,
): Promise<RunningEvaluation> {
  const ready = findCondition(plan.status?.conditions, 'Ready');
  if (ready?.status === 'False')
    throw new StartRejectedError({ reason: ready.reason, message: ready.message });
  const { name, namespace = 'default' } = plan.metadata;
  const executionName = `${name.slice(0, 53)}-readiness`;
  const execution: DRPlanExecution = {
    metadata: { name: executionName, namespace },
    spec: { planRef: name, operationType: 'Execute', params: plan.spec.readiness?.params ?? [] },
  };
  const account = resolvePlanServiceAccount({ name, spec: plan.spec }, deps.settings);
  const source = await findWorkSource(deps, execution, plan, undefined);
  const context = buildAccountContext(deps.kube, source.snapshot, { account, executionName });
  const snapshot = await resolveParameterValues(source.snapshot, context);
  throwIfRejected(checkRunInputSize(compileWork(snapshot, undefined)));
  const located = deps.snapshots.locate(snapshot);
  if (!located.ok) throw new StartRejectedError(located.refusal);
  const [rpo] = await Promise.all([readReplicationLag(snapshot, context), located.write()]);
  const startedAt = deps.kube.now();
  const workflowId = deriveWorkflowId(deps, plan, { inputDigest, snapshot: located.ref.digest, startedAt });
  const run = buildIdentity(deps.cluster, snapshot, { name: executionName, account, ref: located.ref });
  const nestedKinds = listNestedKinds(snapshot, deps.caches);
  await startReadinessWorkflow(deps, { workflowId, run, ...(nestedKinds && { nestedKinds }) }, startedAt);
  return { kind: 'running', workflowId, startedAt, rpo };
}

export async function startReadinessWorkflow(
  deps: Pick<EvaluationDeps, 'cluster' | 'sealer' | 'workflows'>,
  request: Omit<ReadinessInput, 'notAfter' | 'seal'>,
  startedAt: number,
): Promise<void> {
  const input = { ...request, notAfter: new Date(startedAt + READINESS_TIMEOUT_MS).toISOString() };
  const { namespace, name, uid } = input.run.plan;
  await deps.workflows.start({
    type: READINESS_WORKFLOW_TYPE,
    workflowId: input.workflowId,
    taskQueue: taskQueues(deps.cluster).worker,
    input: { ...input, seal: deps.sealer.seal('readiness', sealedReadinessInput(input)) },
    memo: { namespace, name, uid },
    summary: `Check readiness of ${name}`.slice(0, 200),
  });
}

/**
 * Replicas derive the same ID and so share one evaluation. The ID changes every 15 minutes, so that a lost evaluation
 * can be repeated, and only a holder of the keyring can predict it.
 */
function deriveWorkflowId(
  { cluster, sealer }: Pick<DrDeps, 'cluster' | 'sealer'>,
  { metadata: { namespace, name }, status }: DRPlan,
  { startedAt, ...inputs }: { inputDigest: string; snapshot: string; startedAt: number },
): string {
  const period = Math.floor(startedAt / READINESS_TIMEOUT_MS);
  const [digits] = sealer.digits({ ...inputs, period, after: status?.readiness?.evaluatedAt });
  return `dr-readiness/${cluster}/${namespace}/${name.slice(0, 100)}/${digits}`;
}

function buildIdentity(
  cluster: string,
  { plan: { name: planName, namespace, uid }, runMode }: Snapshot,
  { name, account, ref }: { name: string; account: string | undefined; ref: SnapshotRef },
): RunIdentity {
  return {
    cluster,
    namespace,
    name,
    uid,
    plan: { name: planName, namespace, uid },
    operation: 'Execute',
    runMode,
    ...(account !== undefined && { serviceAccountName: account }),
    snapshot: ref,
  };
}

export async function pollEvaluation(
  deps: Pick<EvaluationDeps, 'workflows' | 'sealer' | 'kube'>,
  evaluation: RunningEvaluation,
): Promise<EvaluationState> {
  const state = await pollReadinessWorkflow<PreflightOutcome>(deps, evaluation);
  if (state?.kind !== 'done') return state ?? evaluation;
  return { kind: 'done', facts: { kind: 'tried', outcome: state.outcome, rpo: evaluation.rpo } };
}

/**
 * Reads the state of an evaluation from Temporal. A result counts only with a worker's seal.
 *
 * @returns undefined while it runs
 */
export async function pollReadinessWorkflow<Outcome>(
  { workflows, sealer, kube }: Pick<EvaluationDeps, 'workflows' | 'sealer' | 'kube'>,
  { workflowId, startedAt }: Pick<RunningEvaluation, 'workflowId' | 'startedAt'>,
): Promise<{ kind: 'done'; outcome: Outcome } | LostEvaluation | undefined> {
  const lost = (why: string): LostEvaluation => ({ kind: 'lost', workflowId, why });
  const found = await workflows.describe(workflowId);
  if (found?.state === 'Running') {
    if (kube.now() - startedAt < READINESS_TIMEOUT_MS) return undefined;
    return lost(found.failingActivity ?? found.stallCause ?? 'no worker has finished it within 15 minutes');
  }
  if (found?.state !== 'Completed') return lost('its workflow failed, was terminated or no longer exists');
  const { outcome, seal } = ((await workflows.result(workflowId)) ?? {}) as Partial<ReadinessResult<Outcome>>;
  const verified = await sealer.verify('readiness', sealedReadinessResult(workflowId, outcome), seal);
  if (outcome === undefined || verified.kind !== 'sealed') return lost("its result has no worker's seal");
  return { kind: 'done', outcome };
}
