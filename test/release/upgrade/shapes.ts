/**
 * Runs of all shapes, with effects that can be counted. Each run is long enough to span the replacement of a component.
 */
import { errorMessage } from '../../../api/core/errors.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { SHARED_REVISION } from '../../../api/core/release.js';
import type { Action, DRPlanExecution, DRPlanSpec } from '../../../api/plan/types.js';
import { PLAN_SIGNALS } from '../../../workflows/plan/contract.js';
import type { Recorder } from '../../support/recorder.js';
import { condition, http, poll } from '../../support/stack.js';
import type { Stack } from '../../support/stack.js';
import { annotate } from '../../support/steering.js';

/** A started run and its expected results. */
export interface UpgradeRun {
  shape: string;
  moment: string;
  execution: DRPlanExecution;
  /** The expected terminal phase. */
  phase: 'Succeeded' | 'Failed';
  /** The expected number of idempotency keys, by recorder path. */
  effects: Record<string, number>;
  /** The ConfigMaps and the number of Jobs that the run must create. */
  configMaps: readonly string[];
  jobs: number;
  /** Resolves when the test has done the manual step that the run needs, if any. */
  intervention: Promise<void>;
}

interface ShapeContext {
  stack: Stack;
  recorder: Recorder;
  /** The prefix of object names and recorder paths. */
  id: string;
}

/** A plan and its expected results. */
interface Shape {
  actions: (context: ShapeContext) => Action[];
  plan?: Partial<DRPlanSpec>;
  expects: (id: string) => Partial<Pick<UpgradeRun, 'phase' | 'effects' | 'configMaps' | 'jobs'>>;
  intervene?: (context: ShapeContext, execution: DRPlanExecution) => Promise<void>;
}

const wait = (duration: string): Action => ({ name: `wait-${duration}`, type: 'Wait', wait: { duration } });
const call = ({ recorder, id }: ShapeContext, name: string, query = '', more: Partial<Action> = {}): Action =>
  http(name, `${recorder.url}/${id}/${name}${query}`, {
    rollback: { http: { url: `${recorder.url}/${id}/${name}-undo?delay=1500`, method: 'POST' } },
    ...more,
  });
const configMap = (name: string, site: string): string =>
  JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { site } });
const object = (name: string, operation: string, manifest: string): Action => ({
  name,
  type: 'KubernetesResource',
  resource: { operation, manifest },
});
const once = (id: string, ...names: string[]): Record<string, number> =>
  Object.fromEntries(names.map((name) => [`/${id}/${name}`, 1]));
const CHAIN = ['a', 'b', 'c', 'd', 'e', 'f'];

const SHAPES: Record<string, Shape> = {
  chain: {
    actions: (context) => CHAIN.map((name) => call(context, name, '?delay=2500')),
    expects: (id) => ({ effects: once(id, ...CHAIN) }),
  },
  wide: {
    actions: (context) =>
      ['p', 'q', 'r', 's', 't'].map((name, index) =>
        call(context, name, `?delay=${3000 + index * 2500}`, { dependsOn: [] }),
      ),
    expects: (id) => ({ effects: once(id, 'p', 'q', 'r', 's', 't') }),
  },
  timer: {
    actions: (context) => [call(context, 'before'), wait('12s'), call(context, 'after')],
    expects: (id) => ({ effects: once(id, 'before', 'after') }),
  },
  watch: {
    actions: (context) => [
      {
        name: 'go',
        type: 'Wait',
        timeout: '5m',
        wait: {
          for: { apiVersion: 'v1', kind: 'ConfigMap', name: `${context.id}-go` },
          condition: 'object.data.site == "b"',
        },
      },
      call(context, 'gone'),
    ],
    expects: (id) => ({ effects: once(id, 'gone') }),
    async intervene({ stack, id }, execution) {
      await stack.until(execution, (now) => now.status?.phase === 'Running', INTERVENTION_TIMEOUT_MS);
      await delay(10_000);
      await stack.apply(configMap(`${id}-go`, 'b'));
    },
  },
  objects: {
    actions: (context) => [
      object('create', 'Create', configMap(`${context.id}-made`, 'a')),
      wait('8s'),
      { ...object('apply', 'Apply', configMap(`${context.id}-applied`, 'b')) },
      wait('3s'),
      call(context, 'done'),
    ],
    expects: (id) => ({ effects: once(id, 'done'), configMaps: [`${id}-made`, `${id}-applied`] }),
  },
  job: {
    actions: (context) => [
      {
        name: 'job',
        type: 'Job',
        timeout: '5m',
        job: {
          namespace: context.stack.namespace,
          template: {
            metadata: { labels: { scenario: context.id } },
            spec: {
              backoffLimit: 0,
              template: {
                metadata: { annotations: { 'sim.drover.dev/duration': '10s' } },
                spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'example/none' }] },
              },
            },
          },
        },
      },
      call(context, 'done'),
    ],
    expects: (id) => ({ effects: once(id, 'done'), jobs: 1 }),
  },
  nested: {
    actions: (context) => [
      { name: 'inner', type: 'Plan', plan: { name: `${context.id}-inner` } },
      call(context, 'outer'),
    ],
    expects: (id) => ({ effects: once(id, 'inner', 'outer') }),
  },
  paused: {
    actions: (context) => [
      wait('4s'),
      // The first response is an error, and only a manual retry repeats the call.
      call(context, 'again', '?fail=1', { retryPolicy: { limit: 0 } }),
      wait('2s'),
    ],
    plan: { onFailure: 'Pause' },
    expects: (id) => ({ effects: { [`/${id}/again`]: 2 } }),
    async intervene({ stack }, execution) {
      const paused = await stack.until(
        execution,
        (now) => condition(now, 'Progressing')?.reason === 'Paused' || isTerminalExecution(now.status?.phase),
        INTERVENTION_TIMEOUT_MS,
      );
      const run = stack.temporal.workflow.getHandle(paused.status?.temporal?.workflowId ?? '');
      await delay(3_000);
      // The oldest releases have only the signal, and the newest ignores it. Admission fails while a bridge is replaced.
      if ((paused.status?.temporal?.revision ?? 0) <= SHARED_REVISION)
        await run.signal(PLAN_SIGNALS.retry, {});
      else await poll(() => annotate(stack.kube, paused, 'retry', { at: '0/0' }).catch(() => undefined));
    },
  },
  rollback: {
    actions: (context) => [
      call(context, 'one', '?delay=2000'),
      call(context, 'two', '?delay=2000'),
      wait('4s'),
      http('fail', `${context.recorder.url}/${context.id}/fail?status=400`),
    ],
    plan: { onFailure: 'Rollback' },
    expects: (id) => ({ phase: 'Failed', effects: once(id, 'one', 'two', 'one-undo', 'two-undo') }),
  },
  revert: {
    actions: (context) => [
      call(context, 'one'),
      call(context, 'two'),
      call(context, 'three'),
      call(context, 'four'),
    ],
    expects: (id) => ({
      effects: once(id, ...['one', 'two', 'three', 'four'].flatMap((name) => [name, `${name}-undo`])),
    }),
  },
};

export const SHAPE_NAMES = Object.keys(SHAPES);

/** The time for a run to reach the point where it needs a manual step. */
const INTERVENTION_TIMEOUT_MS = 180_000;
const delay = (ms: number): Promise<void> =>
  new Promise((resolve) => {
    setTimeout(resolve, ms);
  });

export interface PreparedUpgradeRun {
  shape: string;
  moment: string;
  begin(): Promise<UpgradeRun>;
}

/** Creates the plan of a run. For a revert, also runs the execution to revert. */
export async function prepareUpgradeRun(
  { stack, recorder }: Omit<ShapeContext, 'id'>,
  { shape, moment, id }: { shape: string; moment: string; id: string },
): Promise<PreparedUpgradeRun> {
  const context: ShapeContext = { stack, recorder, id };
  const { actions, plan = {}, expects, intervene } = SHAPES[shape]!;
  if (shape === 'nested')
    await stack.simplePlan(`${id}-inner`, [wait('6s'), call(context, 'inner', '?delay=3000')]);
  await stack.simplePlan(id, actions(context), { plan });
  const before = shape === 'revert' ? await stack.ended(await stack.execute(id)) : undefined;
  return {
    shape,
    moment,
    async begin() {
      const execution = before === undefined ? await stack.execute(id) : await stack.revert(before);
      return {
        shape,
        moment,
        execution,
        phase: 'Succeeded',
        effects: {},
        configMaps: [],
        jobs: 0,
        ...expects(id),
        intervention: intervene === undefined ? Promise.resolve() : intervene(context, execution),
      };
    },
  };
}

export interface UpgradeRunOutcome {
  shape: string;
  moment: string;
  lost: string[];
  repeated: string[];
  stuck: string[];
}

/** Waits for a run to finish and checks its effects. */
export async function checkUpgradeRun(
  { stack, recorder }: Omit<ShapeContext, 'id'>,
  run: UpgradeRun,
  timeoutMs: number,
): Promise<UpgradeRunOutcome> {
  const { shape, moment, execution } = run;
  const outcome: UpgradeRunOutcome = { shape, moment, lost: [], repeated: [], stuck: [] };
  const ended = await Promise.all([stack.ended(execution, timeoutMs), run.intervention]).then(
    ([now]) => now,
    (error: unknown) => {
      outcome.stuck.push(errorMessage(error));
      return undefined;
    },
  );
  if (ended === undefined) return outcome;
  const { phase, reason, message } = ended.status ?? {};
  if (phase !== run.phase) outcome.lost.push(`${phase ?? ''} ${reason ?? ''}: ${message ?? ''}`);
  for (const [path, keys] of Object.entries(run.effects)) {
    const seen = recorder.effects(path);
    if (seen < keys) outcome.lost.push(`${path} ${seen} of ${keys}`);
    if (seen > keys) outcome.repeated.push(`${path} ${seen} instead of ${keys}`);
  }
  const { namespace } = stack;
  for (const name of run.configMaps) {
    if ((await stack.kube.get({ apiVersion: 'v1', kind: 'ConfigMap', namespace, name })) === undefined)
      outcome.lost.push(`ConfigMap ${name}`);
  }
  const { items } = await stack.kube.list(
    { apiVersion: 'batch/v1', kind: 'Job' },
    { namespace, labelSelector: `scenario=${execution.spec.planRef}` },
  );
  if (items.length < run.jobs) outcome.lost.push('Job');
  if (items.length > run.jobs) outcome.repeated.push(`${items.length} Jobs`);
  return outcome;
}

/** Formats a table of shapes by rollout points. Each cell counts the runs that were lost, repeated or stuck. */
export function formatOutcomeTable(
  outcomes: readonly UpgradeRunOutcome[],
  moments: readonly string[],
): string {
  const cell = (shape: string, moment: string): string => {
    const of = outcomes.filter((one) => one.shape === shape && one.moment === moment);
    const count = (part: 'lost' | 'repeated' | 'stuck'): number =>
      of.filter((one) => one[part].length > 0).length;
    return of.length === 0 ? '-' : `${count('lost')}/${count('repeated')}/${count('stuck')} of ${of.length}`;
  };
  const width = Math.max(16, ...moments.map(({ length }) => length + 2));
  const line = (head: string, cells: readonly string[]): string =>
    `${head.padEnd(10)}${cells.map((text) => text.padEnd(width)).join('')}`.trimEnd();
  return [
    'lost/repeated/stuck',
    line('', moments),
    ...SHAPE_NAMES.map((shape) =>
      line(
        shape,
        moments.map((moment) => cell(shape, moment)),
      ),
    ),
  ].join('\n');
}
