import type { KubeObject } from '../../kube/object.js';
import { callPath, delayQuery, hasKind } from './peer.js';
import type { Peer, PlannedRun, RunPhase } from './peer.js';

const RUN = { apiVersion: 'core.oam.dev/v1alpha1', kind: 'WorkflowRun' };
const DEFINITION = { apiVersion: 'core.oam.dev/v1beta1', kind: 'WorkflowStepDefinition' };
const ENDED_STEPS = new Set(['succeeded', 'failed', 'skipped']);

interface RunStatus {
  status?: string;
  mode?: unknown;
  finished?: boolean;
  suspend?: boolean;
  terminated?: boolean;
  message?: string;
  steps?: { phase?: string; subSteps?: { phase?: string }[] }[];
}

const statusOf = (object: KubeObject): RunStatus => (object as { status?: RunStatus }).status ?? {};

/**
 * The adapter for KubeVela Workflow. A run is a WorkflowRun with inline steps. A single call is one step. Several calls
 * become step groups, which run in sequence like stages.
 *
 * @param options.step the step definition that makes the calls. Defaults to the built-in `request`, which times out
 *   after 3 s, so scenarios with longer calls need a copy with a longer timeout
 * @param options.stepNamespace the namespace of the step definitions. Defaults to `vela-system`
 */
export function createKubeVelaPeer(options: { step?: string; stepNamespace?: string }): Peer {
  const type = options.step ?? 'request';
  const namespace = options.stepNamespace ?? 'vela-system';
  return {
    name: 'kubevela',
    title: 'KubeVela Workflow',
    runType: RUN,
    async missing(kube) {
      if (!(await hasKind(kube, RUN.apiVersion, RUN.kind)))
        return ['its CRDs are not installed: apply the CRDs that it ships with'];
      const needed = [type, 'step-group'];
      const found = await Promise.all(needed.map((name) => kube.get({ ...DEFINITION, namespace, name })));
      return needed
        .filter((_, index) => found[index] === undefined)
        .map(
          (name) =>
            `step definition ${namespace}/${name} not found: apply the step definitions that it ships with`,
        );
    },
    shared: () => [],
    plan: () => [],
    run: (run) => ({
      ...RUN,
      metadata: { name: run.name, namespace: run.namespace },
      spec: { workflowSpec: { steps: buildSteps(run, type) } },
    }),
    phase: (object) => phaseOf(statusOf(object).status),
    explain: (object) => statusOf(object).message ?? `its status is ${statusOf(object).status ?? 'empty'}`,
    openSteps(object) {
      const { steps } = statusOf(object);
      return steps
        ?.flatMap((step) => [step, ...(step.subSteps ?? [])])
        .filter(({ phase }) => !ENDED_STEPS.has(phase ?? '')).length;
    },
    cancel: (object) => ({
      kind: 'merge',
      subresource: 'status',
      patch: { status: withTerminateRequest(statusOf(object)) },
    }),
  };
}

/**
 * Returns the whole status with the terminate request set, as KubeVela's CLI sends it. A partial patch would lack
 * required fields, because the status is empty while a run is in its first step.
 */
const withTerminateRequest = (status: RunStatus): RunStatus => ({
  finished: false,
  mode: {},
  status: '',
  ...status,
  suspend: false,
  terminated: true,
});

/** @throws Error if the shape cannot be expressed as a WorkflowRun */
function buildSteps({ shape, name, url }: PlannedRun, type: string): unknown[] {
  if ((shape.workflows ?? 1) > 1)
    throw new Error('a WorkflowRun does not support several workflows in a stage');
  const call = (stage: number, action: number) => ({
    name: `s${stage}-a${action}`,
    type,
    properties: { method: 'GET', url: url + callPath(name, stage, 0, action) + delayQuery(shape) },
  });
  const calls = (stage: number) => Array.from({ length: shape.actions }, (_, action) => call(stage, action));
  if (shape.stages === 1 && shape.actions === 1) return calls(0);
  return Array.from({ length: shape.stages }, (_, stage) => ({
    name: `stage-${stage}`,
    type: 'step-group',
    subSteps: calls(stage),
  }));
}

function phaseOf(status: string | undefined): RunPhase {
  switch (status) {
    case 'succeeded':
      return 'succeeded';
    case 'failed':
      return 'failed';
    case 'terminated':
      return 'cancelled';
    default:
      return 'running';
  }
}
