/** What cannot be meant is rejected, and a plan that was stored with it still recovers. */
import { afterAll, beforeAll, describe, it } from 'vitest';
import { API_VERSION } from '../../api/core/group.js';
import type { Action, DRPlanExecution } from '../../api/plan/types.js';
import { createRestorer } from '../../restore/takeover/restorer.js';
import { drover } from '../support/drover.js';
import { actionAt, condition, openStack, poll, unique, type Stack } from '../support/stack.js';
import { eventMessages } from '../support/steering.js';

const MAP = { apiVersion: 'v1', kind: 'ConfigMap' };
const EMERGENCY = { runMode: 'Emergency' } as const;

let stack: Stack;
beforeAll(async () => {
  stack = await openStack('mistakes');
});
afterAll(() => stack.close());

const write = (name: string, more: Partial<Action> = {}, operation = 'Apply'): Action => ({
  name: unique('write'),
  type: 'KubernetesResource',
  resource: { operation, manifest: JSON.stringify({ ...MAP, metadata: { name } }) },
  ...more,
});
const exists = async (name: string): Promise<boolean> =>
  (await stack.kube.get({ ...MAP, namespace: stack.namespace, name })) !== undefined;
const run = async (plan: string, spec: object = {}): Promise<DRPlanExecution> =>
  stack.ended(await stack.execute(plan, spec));
const keyOf = (kind: string, name: string) => ({
  apiVersion: API_VERSION,
  kind,
  namespace: stack.namespace,
  name,
});
const stagesOf = (name: string) => [{ name: 's', workflows: [{ workflowRef: { name } }] }];
const warningsOf = ({ metadata }: DRPlanExecution, reason: string): Promise<string[]> =>
  poll(
    () => eventMessages(stack, metadata.name, reason),
    (found) => found.length > 0,
  );

/** Brings back a plan as an earlier release has stored it. */
async function restore(name: string, actions: Action[], plan: object = {}): Promise<void> {
  const restorer = createRestorer(
    stack.kube,
    () => undefined,
    () => Promise.resolve(),
  );
  const metadata = { name, namespace: stack.namespace };
  await restorer.create({ apiVersion: API_VERSION, kind: 'DRWorkflow', metadata, spec: { actions } });
  await restorer.create({
    apiVersion: API_VERSION,
    kind: 'DRPlan',
    metadata,
    spec: { stages: stagesOf(name), ...plan },
  });
  await poll(async () => condition(await stack.getPlan(name), 'Ready')?.reason === 'HasMistakes');
}

describe.concurrent('a mistake', () => {
  it('is rejected in a new workflow or plan [S17.1]', async ({ expect }) => {
    const name = unique('new');
    await expect(stack.workflow(name, { actions: [write('{{ params.app }}')] })).rejects.toThrow(
      'did you mean {{ .params.app }}?',
    );
    await stack.workflow(name, {
      parameters: [{ name: 'app', default: name }],
      actions: [write('{{ .params.app }}')],
    });
    const globalParams = [{ name: 'ap', value: 'other' }];
    await expect(stack.plan(name, { globalParams, stages: stagesOf(name) })).rejects.toThrow(
      'did you mean "app"?',
    );
  });

  it('is admitted while Helm updates a plan before its workflow [S17.1]', async ({ expect }) => {
    const name = unique('helm');
    await stack.simplePlan(name, [write(name)]);
    const spec = { globalParams: [{ name: 'zone', value: 'b' }] };
    const metadata = { annotations: { 'meta.helm.sh/release-name': 'shop' } };
    await expect(stack.kube.patch(keyOf('DRPlan', name), { spec }, { kind: 'merge' })).rejects.toThrow(
      '"zone"',
    );
    await stack.kube.patch(keyOf('DRPlan', name), { metadata, spec }, { kind: 'merge' });
    await expect(stack.execute(name)).rejects.toThrow('has mistakes');
    await stack.kube.patch(
      keyOf('DRWorkflow', name),
      { spec: { parameters: [{ name: 'zone' }] } },
      { kind: 'merge' },
    );
    expect((await run(name)).status?.phase).toBe('Succeeded');
  });

  it('in a request refuses an Emergency run too [S17.2] [S17.4]', async ({ expect }) => {
    const name = unique('request');
    await stack.simplePlan(name, [write('{{ .params.app }}')], {
      workflow: { parameters: [{ name: 'app', default: name }] },
    });
    expect(await drover('run', name, '-p', 'ap=other', '--yes', '-n', stack.namespace)).toMatchObject({
      code: 1,
      err: expect.stringContaining('did you mean "app"?') as string,
    });
    await expect(
      stack.execute(name, { ...EMERGENCY, params: [{ name: 'ap', value: 'other' }] }),
    ).rejects.toThrow('spec.params[0].name: is "ap"');
    await expect(stack.execute(name, { runMode: 'Drill' })).rejects.toThrow('has no spec.drill');
    expect(await exists(name)).toBe(false);
  });

  it('in a stored plan lets it recover, revert and be deleted [S17.1] [S17.2] [S17.3]', async ({
    expect,
  }) => {
    const [name, outer] = [unique('stored'), unique('outer')];
    await restore(name, [write('never', { when: 'runMode == "emergency"' }), write(name)], {
      globalParams: [{ name: 'left', value: 'over' }],
    });
    expect(condition(await stack.getPlan(name), 'Ready')?.message).toMatch(
      /did you mean "Emergency".*"left"/,
    );
    await stack.simplePlan(outer, [write(outer), { name: 'inner', type: 'Plan', plan: { name } }]);
    for (const plan of [name, outer])
      await expect(stack.execute(plan)).rejects.toThrow('only an Emergency run starts');
    expect([await exists(name), await exists(outer)]).toEqual([false, false]);

    const recovery = await run(outer, EMERGENCY);
    expect([recovery.status?.phase, await exists(name)]).toEqual(['Succeeded', true]);
    expect(await warningsOf(recovery, 'HasMistakes')).toEqual([expect.stringContaining('"emergency"')]);
    expect((await stack.ended(await stack.revert(recovery))).status?.phase).toBe('Succeeded');
    expect(await exists(name)).toBe(false);

    for (const kind of ['DRPlan', 'DRWorkflow']) {
      await stack.kube.patch(
        keyOf(kind, name),
        { metadata: { labels: { team: 'shop' } } },
        { kind: 'merge' },
      );
      for (const one of [outer, name]) await stack.kube.delete(keyOf(kind, one));
      await poll(async () => (await stack.kube.get(keyOf(kind, name))) === undefined);
    }
  });

  it('of a missing mode refuses a Planned run, and an Emergency run skips the removal [S17.10]', async ({
    expect,
  }) => {
    const [name, data] = [unique('mode'), unique('data')];
    await stack.kube.create({ ...MAP, metadata: { name: data, namespace: stack.namespace } });
    await stack.simplePlan(name, [
      write(name, { when: 'mode == "install"' }),
      write(data, { when: 'mode == "delete"' }, 'Delete'),
    ]);
    await expect(stack.execute(name)).rejects.toThrow('spec.mode: is not set');
    const ended = await run(name, EMERGENCY);
    expect([ended.status?.phase, actionAt(ended, 0, 0, 1)?.reason]).toEqual(['Succeeded', 'OtherMode']);
    expect([await exists(name), await exists(data)]).toEqual([true, true]);
  });

  it.for([
    [['a', 'b'], {}, 'ValueAmbiguous'],
    [['a', 'b'], EMERGENCY, undefined],
    [['a', 'a'], {}, undefined],
  ] as const)(
    'of a lookup with the matches %j in the run %j ends with %s [S17.8]',
    async ([zones, spec, reason], { expect }) => {
      const name = unique('lookup');
      for (const [index, zone] of zones.entries())
        await stack.kube.create({
          ...MAP,
          metadata: { name: `${name}-${index}`, namespace: stack.namespace, labels: { of: name } },
          data: { zone },
        });
      const valueFrom = { manifestRef: { ...MAP, labelSelector: `of=${name}`, jsonPath: '{.data.zone}' } };
      await stack.simplePlan(name, [write(`${name}-{{ .params.zone }}`)], {
        plan: { globalParams: [{ name: 'zone', valueFrom }] },
      });
      const ended = await run(name, spec);
      expect(ended.status).toMatchObject(
        reason === undefined ? { phase: 'Succeeded' } : { phase: 'Failed', reason },
      );
      expect(await exists(`${name}-${zones[1]}`)).toBe(reason === undefined);
      if (spec === EMERGENCY) expect(await warningsOf(ended, 'ValueAmbiguous')).toHaveLength(1);
    },
  );
});
