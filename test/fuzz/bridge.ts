/** Runs the bridge's real admission, validation and start logic against an in-memory API server and Temporal. */
import { API_VERSION } from '../../api/core/group.js';
import type { Kind } from '../../api/core/group.js';
import { runWorkflowId } from '../../api/plan/naming.js';
import type { ActionStatus, DRPlan, DRPlanExecution, DRWorkflow, StageStatus } from '../../api/plan/types.js';
import { positionOf } from '../../api/plan/undo/undo.js';
import { createExecutionStarts } from '../../crd-bridge/plan/start/starts.js';
import type { CachedExecution } from '../../crd-bridge/plan/types.js';
import { createPlanKind } from '../../crd-bridge/plan/kinds/dr-plan.js';
import { createWorkflowKind } from '../../crd-bridge/plan/kinds/dr-workflow.js';
import { createInMemoryReplica, createLegacyMirror } from '../../crd-bridge/plan/testing/replicas.js';
import { createPlanTestWorld, NAMESPACE } from '../../crd-bridge/plan/testing/world.js';
import { buildAdmissionReview, parseAdmissionReview } from '../../crd-bridge/core/admission/review.js';
import { createPlanAdmissionRules } from '../../crd-bridge/plan/review/rules.js';
import type { RunInput } from '../../workflows/plan/contract.js';
import type { FuzzExecution, FuzzRunEnding } from './executions.js';
import type { AdmissionScenario } from './model.js';

/** The outcome for one object of a scenario. */
export interface AdmissionOutcome {
  kind: Kind;
  name: string;
  /** The rejection message from admission. Empty if the object was admitted. */
  refused: string;
  /** A problem that the bridge found after admission. */
  problem?: string | undefined;
  /** For an execution: its expected outcome. */
  act?: FuzzExecution;
  /** Set for an execution whose run started. */
  isRevert?: boolean;
}

/**
 * Submits a scenario to the bridge, object by object. Rejected objects are not stored, so later objects cannot use
 * them.
 */
export async function runAdmissionScenario(scenario: AdmissionScenario): Promise<AdmissionOutcome[]> {
  const world = createPlanTestWorld();
  const started: RunInput[] = [];
  const start = world.runs.start.bind(world.runs);
  world.runs.start = (request) => {
    started.push(request.input);
    return start(request);
  };
  const { deps } = createInMemoryReplica(world, {}, { empty: true });
  const { caches } = deps;
  const workflows = createWorkflowKind(deps);
  const plans = createPlanKind(deps, workflows);
  const rules = createPlanAdmissionRules(deps, { workflows, plans });
  const starts = createExecutionStarts(Object.assign(deps, { checkPlan: plans.check }));
  const mirror = createLegacyMirror(deps);
  const outcomes: AdmissionOutcome[] = [];

  /** Sends an admission request through JSON, as the API server does. */
  async function review(
    kind: Kind,
    object: { metadata: { name: string; namespace: string } },
  ): Promise<string> {
    const payload = JSON.parse(
      JSON.stringify({
        request: {
          uid: 'u',
          kind: { group: '', version: '', kind },
          operation: 'CREATE',
          namespace: object.metadata.namespace,
          userInfo: { username: 'alice', groups: ['system:authenticated'] },
          object,
        },
      }),
    ) as unknown;
    const request = parseAdmissionReview(payload);
    if (typeof request === 'string') throw new Error(`cannot read the review: ${request}`);
    const response = await rules.validate(request);
    if (response === undefined) throw new Error('no response');
    JSON.stringify(buildAdmissionReview(request, response));
    if (response.allowed) return '';
    if (response.message.trim() === '' || response.causes.length === 0) {
      throw new Error(`${kind} was rejected without a reason`);
    }
    return response.message;
  }

  const make = (
    kind: Kind,
    { name, namespace = NAMESPACE, spec }: { name: string; namespace?: string; spec: unknown },
  ) => ({
    apiVersion: API_VERSION,
    kind,
    metadata: {
      name,
      namespace,
      uid: `${kind}-${name}`,
      generation: 1,
      creationTimestamp: new Date().toISOString(),
    },
    spec: JSON.parse(JSON.stringify(spec ?? null)) as never,
  });

  /** Runs admission and stores the object if it is admitted. */
  async function create<T extends DRWorkflow | DRPlan | DRPlanExecution>(
    kind: Kind,
    part: { name: string; namespace?: string; spec: unknown },
    informer: { learn(object: T): void },
  ): Promise<{ told: AdmissionOutcome; object?: T }> {
    const object = make(kind, part) as unknown as T;
    const entry: AdmissionOutcome = { kind, name: part.name, refused: await review(kind, object as never) };
    outcomes.push(entry);
    if (entry.refused !== '') return { told: entry };
    const stored = world.put(object);
    informer.learn(stored);
    return { told: entry, object: stored };
  }

  for (const part of scenario.workflows) {
    const { told: entry, object } = await create<DRWorkflow>('DRWorkflow', part, caches.workflows);
    if (object === undefined) continue;
    await workflows.reconcile(object);
    entry.problem = notReadyMessage(world.read<DRWorkflow>('DRWorkflow', `${part.name}`, part.namespace));
  }

  for (const part of scenario.plans) {
    const { told: entry, object } = await create<DRPlan>('DRPlan', part, caches.plans);
    if (object === undefined) continue;
    await plans.reconcile(object);
    entry.problem = notReadyMessage(world.read<DRPlan>('DRPlan', part.name));
  }

  for (const act of scenario.executions) await run(act);
  return outcomes;

  /** Takes an execution from its creation to the end of its run, which ends as the scenario specifies. */
  async function run(part: FuzzExecution): Promise<void> {
    await nextMillisecond();
    const { told: entry, object } = await create<CachedExecution>('DRPlanExecution', part, caches.executions);
    entry.act = part;
    if (object === undefined) return;
    const decision = await starts.prepare(object);
    const input = (): RunInput | undefined => started.at(-1);
    const before = started.length;
    if (decision.kind === 'start') {
      const result = await decision.prepared.start();
      if (result.kind === 'started') {
        const { name, namespace, uid } = object.metadata;
        const workflowId = runWorkflowId({
          cluster: deps.cluster,
          namespace: namespace ?? '',
          name,
          uid: uid ?? '',
        });
        await decision.prepared.record({ workflowId, runId: result.runId });
      }
    }
    const { status } = world.read<DRPlanExecution>('DRPlanExecution', part.name);
    const own = started.length > before ? input() : undefined;
    if (own === undefined) {
      entry.problem = `${decision.kind}: ${status?.reason ?? ''} ${status?.message ?? ''}`;
      return;
    }
    entry.isRevert = own.run.operation === 'Revert';
    const { ends } = part;
    if (ends.phase === 'Running') return;
    const steps = own.undo.flatMap((stage) => stage.steps.map((step) => positionOf(step.at)));
    if (entry.isRevert) entry.problem = undoneTwice(part, steps);
    const undone = ends.phase === 'Succeeded' ? steps : steps.slice(0, Math.min(1, steps.length - 1));
    const at = new Date().toISOString();
    await mirror.finish({
      run: own.run,
      sequence: 1,
      phase: ends.phase,
      reason: ends.phase,
      message: '',
      startTime: at,
      completionTime: at,
      stages: finalStages(status?.stageStatuses ?? [], ends, at),
      ...(entry.isRevert && { undone, unreverted: steps.filter((one) => !undone.includes(one)) }),
    });
    const { phase } = world.read<DRPlanExecution>('DRPlanExecution', part.name).status ?? {};
    if (phase !== ends.phase) entry.problem = `ended as ${phase}, expected ${ends.phase}`;
    for (const found of world.runsById.values())
      if (found.memo?.uid === own.run.uid) found.state = 'Completed';
    // Update the cache with the plan's new phase, as a watch would.
    const plan = world.read<DRPlan | undefined>('DRPlan', own.run.plan.name);
    if (plan !== undefined) caches.plans.learn(plan);
  }

  /** A retried revert must skip the steps that are already undone. */
  function undoneTwice({ spec }: FuzzExecution, steps: readonly string[]): string | undefined {
    const { revertExecutionRef = '' } = spec as { revertExecutionRef?: string };
    const { status } = world.read<DRPlanExecution>('DRPlanExecution', revertExecutionRef);
    const again = steps.filter((one) => status?.undone?.includes(one));
    return again.length === 0 ? undefined : `repeats steps that are already undone: ${again.join(', ')}`;
  }
}

/** Returns the reason and message of the Ready condition, or undefined if it is True. */
function notReadyMessage({ status }: DRWorkflow | DRPlan): string | undefined {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  return ready?.status === 'True'
    ? undefined
    : `${ready?.reason ?? 'not reconciled'}: ${ready?.message ?? ''}`;
}

/** Runs of one plan never start in the same millisecond, because the plan lock serializes them. */
async function nextMillisecond(): Promise<void> {
  for (const now = Date.now(); Date.now() === now;) await new Promise((resolve) => setImmediate(resolve));
}

/** Returns the final stage statuses. In an unsuccessful run, one action fails and the rest are skipped. */
function finalStages(
  stages: readonly StageStatus[],
  ends: Exclude<FuzzRunEnding, { phase: 'Running' }>,
  at: string,
): { index: number; status: StageStatus }[] {
  const over = { startTime: at, completionTime: at } as const;
  let nth = 0;
  const actionAfter = (action: ActionStatus): ActionStatus => {
    const index = nth;
    nth += 1;
    if (ends.phase === 'Succeeded') return { ...action, ...over, phase: 'Succeeded' };
    const reason = ends.phase === 'Cancelled' ? 'Cancelled' : 'DependencyFailed';
    const broken = ends.done ? 1 : 0;
    if (index < broken) return { ...action, ...over, phase: 'Succeeded', effect: 'Done' };
    return index === broken
      ? { ...action, ...over, phase: 'Failed', reason: 'Broken', message: 'broken', effect: ends.broken }
      : { ...action, ...over, phase: 'Skipped', reason };
  };
  return stages.map((stage, index) => {
    const workflowExecutions = (stage.workflowExecutions ?? []).map((workflow) => {
      const actionStatuses = (workflow.actionStatuses ?? []).map(actionAfter);
      return { ...workflow, ...over, phase: worstPhase(actionStatuses), actionStatuses };
    });
    return {
      index,
      status: { ...stage, ...over, phase: worstPhase(workflowExecutions), workflowExecutions },
    };
  });
}

function worstPhase(parts: readonly { phase?: string | undefined }[]): 'Succeeded' | 'Failed' | 'Skipped' {
  const phases = new Set(parts.map(({ phase }) => phase));
  if (phases.has('Failed')) return 'Failed';
  return phases.has('Succeeded') || phases.size === 0 ? 'Succeeded' : 'Skipped';
}
