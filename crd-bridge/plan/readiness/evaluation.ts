/**
 * Starts an evaluation and reads its result (O5.5). A crash loses nothing: the plan stays due, and the next attempt
 * finds the same workflow or starts another.
 */
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { READINESS_TIMEOUT_MS } from '../../../workflows/plan/contract/readiness.js';
import type { PreflightOutcome } from '../../../workflows/plan/contract/preflight.js';
import { findCondition } from '../../core/status/conditions.js';
import { readPlanLag } from '../objectives/plan-lag.js';
import type { RpoStatus } from '../../../api/plan/schema/objectives.js';
import { resolvePlanServiceAccount } from '../start/account.js';
import { buildAccountContext } from '../start/account-context.js';
import { resolveParameterValues } from '../start/resolve-values.js';
import { StartRejectedError, throwIfRejected } from '../../../api/plan/runs/start-rejected.js';
import { findWorkSource } from '../start/work-source.js';
import { checkRunInputSize, compileWork } from '../start/work.js';
import type { DrDeps } from '../types.js';
import { buildCheckIdentity, pollReadinessWorkflow, startReadinessWorkflow } from './check-workflow.js';
import type { PollDeps, LostEvaluation } from './check-workflow.js';
import type { ReadinessFacts } from './facts.js';
import { listNestedKinds } from './nested.js';

export type EvaluationDeps = PollDeps & Pick<DrDeps, 'caches' | 'settings' | 'snapshots'>;

/** An evaluation whose workflow has started. */
export interface RunningEvaluation {
  kind: 'running';
  workflowId: string;
  /** Unix milliseconds. */
  startedAt: number;
  rpo: RpoStatus | undefined;
}

export type EvaluationState = RunningEvaluation | { kind: 'done'; facts: ReadinessFacts } | LostEvaluation;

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
  const [rpo] = await Promise.all([readPlanLag(deps, snapshot, { account, executionName }), located.write()]);
  const startedAt = deps.kube.now();
  const workflowId = deriveWorkflowId(deps, plan, { inputDigest, snapshot: located.ref.digest, startedAt });
  const run = buildCheckIdentity(deps.cluster, snapshot, { name: executionName, account, ref: located.ref });
  const nestedKinds = listNestedKinds(snapshot, deps.caches);
  await startReadinessWorkflow(deps, { workflowId, run, ...(nestedKinds && { nestedKinds }) }, startedAt);
  return { kind: 'running', workflowId, startedAt, rpo };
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

export async function pollEvaluation(
  deps: Pick<EvaluationDeps, 'workflows' | 'sealer' | 'kube'>,
  evaluation: RunningEvaluation,
): Promise<EvaluationState> {
  const state = await pollReadinessWorkflow<PreflightOutcome>(deps, evaluation);
  if (state?.kind !== 'done') return state ?? evaluation;
  return { kind: 'done', facts: { kind: 'tried', outcome: state.outcome, rpo: evaluation.rpo } };
}
