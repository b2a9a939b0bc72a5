/** Builds objects of the DR kinds in a form that every generation of their controllers accepts. */
import { ANNOTATIONS, API_VERSION } from '../../api/core/group.js';
import { isTerminalItem } from '../../api/core/phase.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import type { KubeObject } from '../../kube/object.js';
import { callPath, delayQuery } from './peer.js';
import type { PeerPatch, Peer, PlannedRun, RunPhase } from './peer.js';

const WORKFLOW = { apiVersion: API_VERSION, kind: 'DRWorkflow' };
const PLAN = { apiVersion: API_VERSION, kind: 'DRPlan' };
const EXECUTION = { apiVersion: API_VERSION, kind: 'DRPlanExecution' };
/** Retries are disabled, so that every failure is visible. */
const RETRY = { limit: 0, interval: '1s', backoffMultiplier: '1.0' };

const workflowName = ({ shape, variant }: PlannedRun): string =>
  `calls-${shape.actions}${variant === 0 ? '' : `-v${variant}`}`;

/**
 * Builds the workflow for a shape. It calls the recorder, and receives its run and stage as parameters. All defaults
 * are explicit, for controllers that run without a defaulting webhook.
 */
export function buildBenchWorkflow(run: PlannedRun): KubeObject {
  const { shape, namespace, url } = run;
  const parameter = (name: string) => ({ name, type: 'string', required: true });
  return {
    ...WORKFLOW,
    metadata: { name: workflowName(run), namespace },
    spec: {
      failurePolicy: 'FailFast',
      parameters: ['run', 'stage', 'workflow'].map(parameter),
      actions: Array.from({ length: shape.actions }, (_, action) => ({
        name: `call-${action}`,
        type: 'HTTP',
        timeout: '5m',
        retryPolicy: RETRY,
        http: {
          method: 'GET',
          url:
            url +
            callPath('{{ .params.run }}', '{{ .params.stage }}', '{{ .params.workflow }}', action) +
            delayQuery(shape),
        },
      })),
    },
  };
}

export function buildBenchPlan(run: PlannedRun, extraSpec: Record<string, unknown> = {}): KubeObject {
  const { shape, name, namespace } = run;
  const workflows = shape.workflows ?? 1;
  return {
    ...PLAN,
    metadata: { name, namespace },
    spec: {
      failurePolicy: 'Stop',
      globalParams: [{ name: 'run', value: name }],
      stages: Array.from({ length: shape.stages }, (_, stage) => ({
        name: `stage-${stage}`,
        ...(stage > 0 && { dependsOn: [`stage-${stage - 1}`] }),
        parallel: workflows > 1,
        workflows: Array.from({ length: workflows }, (__, workflow) => ({
          workflowRef: { name: workflowName(run), namespace },
          params: [
            { name: 'stage', value: String(stage) },
            { name: 'workflow', value: String(workflow) },
          ],
        })),
      })),
      ...extraSpec,
    },
  };
}

/** Builds the execution that starts a run. */
export const buildBenchExecution = (
  { name, plan = name, namespace }: PlannedRun,
  extraSpec: Record<string, unknown> = {},
): KubeObject => ({
  ...EXECUTION,
  metadata: { name, namespace },
  spec: { planRef: plan, operationType: 'Execute', ...extraSpec },
});

/** Returns the phase of a run. Accepts both `Cancelled` and `Canceled`. */
export function readRunPhase(object: KubeObject): RunPhase {
  switch ((object as unknown as DRPlanExecution).status?.phase) {
    case 'Succeeded':
      return 'succeeded';
    case 'Failed':
      return 'failed';
    case 'Cancelled':
    case 'Canceled':
      return 'cancelled';
    default:
      return 'running';
  }
}

/** Counts the stages, workflows and actions that a finished execution does not show as finished. */
export function countOpenSteps(object: KubeObject): number | undefined {
  const stages = (object as unknown as DRPlanExecution).status?.stageStatuses;
  if (stages === undefined) return undefined;
  // The later generation of bcs-drplan-controller has a separate phase for cancelled steps.
  const isOpen = ({ phase }: { phase: string }): boolean => !isTerminalItem(phase) && phase !== 'Canceled';
  return stages
    .flatMap((stage) => [
      stage,
      ...(stage.workflowExecutions ?? []).flatMap((workflow) => [
        workflow,
        ...(workflow.actionStatuses ?? []),
      ]),
    ])
    .filter(isOpen).length;
}

const isReady = (object: KubeObject): boolean =>
  (object as { status?: { phase?: string } }).status?.phase === 'Ready';

/** Builds a cancel request that both generations understand. */
export const buildCancelPatch = (): PeerPatch => ({
  kind: 'merge',
  patch: { metadata: { annotations: { [ANNOTATIONS.cancel]: 'true' } } },
});

/** The adapter methods shared by all controllers of the DR kinds. */
export const drKindsPeer: Omit<Peer, 'name' | 'title' | 'missing' | 'plan'> = {
  runType: EXECUTION,
  shared: (run) => [buildBenchWorkflow(run)],
  sharedAccepted: { type: WORKFLOW, isAccepted: isReady },
  accepted: { type: PLAN, isAccepted: isReady },
  run: (run) => buildBenchExecution(run),
  phase: readRunPhase,
  explain: (object) => (object as unknown as DRPlanExecution).status?.message ?? 'no status message',
  openSteps: countOpenSteps,
  cancel: buildCancelPatch,
};
