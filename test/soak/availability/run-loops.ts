/** Runs a plan of one shape in a loop and times each run. Several loops run concurrently. */
import { expect } from 'vitest';
import type { Action, DRPlanExecution } from '../../../api/plan/types.js';
import type { KubeObject } from '../../../kube/object.js';
import type { Recorder } from '../../support/recorder.js';
import { http, unique } from '../../support/stack.js';
import type { Stack } from '../../support/stack.js';

/** The test releases a `wait` run as soon as it is waiting. */
export const RUN_SHAPES = ['calls', 'object', 'job', 'wait'] as const;
export type RunShape = (typeof RUN_SHAPES)[number];

/** A finished run. */
export interface TimedRun {
  shape: RunShape;
  execution: DRPlanExecution;
  /** When the run was created or, for a `wait`, released. In milliseconds since the epoch. */
  from: number;
  to: number;
}

/** Longer than any legitimate stall. A run that has not finished by then counts as lost. */
const LOST_MS = 180_000;

/** Creates the plan for one loop. */
export async function createLoopPlan(
  stack: Stack,
  recorder: Recorder,
  shape: RunShape,
  plan: string,
): Promise<void> {
  const call = (name: string): Action => http(name, `${recorder.url}/{{ .executionName }}/${name}`);
  const named = (kind: string, apiVersion: string, more: object): string =>
    JSON.stringify({ apiVersion, kind, metadata: { name: '{{ .executionName }}' }, ...more });
  const actions: Record<RunShape, Action[]> = {
    calls: [call('one'), call('two'), call('three')],
    object: [
      {
        name: 'write',
        type: 'KubernetesResource',
        resource: { operation: 'Create', manifest: named('ConfigMap', 'v1', {}) },
      },
      call('one'),
    ],
    job: [
      {
        name: 'job',
        type: 'Job',
        job: {
          namespace: stack.namespace,
          template: {
            spec: {
              backoffLimit: 0,
              template: {
                spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'x.example/x' }] },
              },
            },
          },
        },
      },
      call('one'),
    ],
    wait: [
      {
        name: 'wait',
        type: 'Wait',
        wait: {
          for: { apiVersion: 'v1', kind: 'ConfigMap', name: '{{ .executionName }}-go' },
          condition: 'object != null',
        },
      },
      call('one'),
    ],
  };
  await stack.simplePlan(plan, actions[shape]);
}

/** Runs the plan repeatedly until `isOver` returns true. */
export async function runPlanInLoop(
  stack: Stack,
  {
    shape,
    plan,
    isOver,
    onEnd,
  }: { shape: RunShape; plan: string; isOver: () => boolean; onEnd: (run: TimedRun) => void },
): Promise<void> {
  while (!isOver()) {
    const execution = await stack.execute(plan, { rerun: 'Allowed' }, unique(shape));
    let from = Date.now();
    if (shape === 'wait') {
      await stack.until(execution, isWaiting, LOST_MS);
      from = Date.now();
      await stack.create({
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name: `${execution.metadata.name}-go`, namespace: stack.namespace },
      });
    }
    const ended = await stack.ended(execution, LOST_MS);
    onEnd({ shape, execution: ended, from, to: Date.now() });
  }
}

const isWaiting = ({ status }: DRPlanExecution): boolean =>
  status?.stageStatuses?.[0]?.workflowExecutions?.[0]?.actionStatuses?.[0]?.phase === 'Running';

const CALLS: Record<RunShape, string[]> = {
  calls: ['one', 'two', 'three'],
  object: ['one'],
  job: ['one'],
  wait: ['one'],
};

/** Asserts that a run succeeded and had each of its effects exactly once. */
export async function expectEffectsOnce(
  stack: Stack,
  recorder: Recorder,
  { shape, execution }: TimedRun,
): Promise<void> {
  const { name, uid = '' } = execution.metadata;
  expect(execution.status, name).toMatchObject({ phase: 'Succeeded' });
  for (const call of CALLS[shape]) expect(recorder.effects(`/${name}/${call}`), `${name}/${call}`).toBe(1);
  const listCreated = async (kind: string, apiVersion: string): Promise<KubeObject[]> =>
    (
      await stack.kube.list<KubeObject>(
        { apiVersion, kind },
        { namespace: stack.namespace, labelSelector: `dr.bkbcs.tencent.com/execution=${uid}` },
      )
    ).items;
  if (shape === 'object') expect(await listCreated('ConfigMap', 'v1'), name).toHaveLength(1);
  if (shape === 'job') expect(await listCreated('Job', 'batch/v1'), name).toHaveLength(1);
}
