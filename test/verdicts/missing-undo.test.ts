/** An undo stops at what it cannot undo. Every result is read from the fence itself. */
import { afterAll, beforeAll, describe, it } from 'vitest';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { condition, openStack, unique, type Stack } from '../support/stack.js';
import type { Action, DRPlanExecution } from '../../api/plan/types.js';

let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('undo'), startRecorder()]);
});
afterAll(() => Promise.all([recorder.close(), stack.close()]));

const post = (name: string, more = {}, url = recorder.url) => ({
  name,
  type: 'HTTP',
  retryPolicy: { limit: 0 },
  http: { method: 'POST', url: `${url}/${name}` },
  ...more,
});
const FAILS = {
  name: 'check',
  type: 'HTTP',
  retryPolicy: { limit: 0 },
  get http() {
    return { method: 'GET', url: `${recorder.url}/check?status=404` };
  },
};

/** Creates a plan whose actions can close two gates. */
async function createPlan(listActions: (close: (gate: string) => Action) => Action[], plan = {}) {
  const name = unique('move');
  const gateOf = (gate: string, state: string) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: `${name}-${gate}`, namespace: stack.namespace },
    data: { state },
  });
  const close = (gate: string) => ({
    name: gate,
    type: 'KubernetesResource',
    resource: { operation: 'Apply', manifest: JSON.stringify(gateOf(gate, 'closed')) },
  });
  const gates = ['fence', 'route'];
  await Promise.all(gates.map((gate) => stack.create(gateOf(gate, 'open'))));
  await stack.simplePlan(name, listActions(close), { plan });
  const read = async (gate: string) =>
    (
      await stack.kube.get<{ data: { state: string } }>({
        apiVersion: 'v1',
        kind: 'ConfigMap',
        ...gateOf(gate, '').metadata,
      })
    ).data.state;
  return {
    name,
    run: async (spec = {}) => stack.ended(await stack.execute(name, spec)),
    readGates: () => Promise.all(gates.map(read)),
  };
}

const revert = async (run: DRPlanExecution, spec = {}) => stack.ended(await stack.revert(run, spec));

describe.concurrent('a step without an undo [S16.8] [S16.9]', () => {
  it('refuses a revert before its first write, until exactly those steps are accepted', async ({
    expect,
  }) => {
    const plan = await createPlan((close) => [close('fence'), post('promote'), post('swap'), close('route')]);
    const run = await plan.run();
    const { status } = await revert(run);
    expect([status.phase, status.reason]).toEqual(['Failed', 'NoRollback']);
    expect(status.unaccepted).toEqual([
      expect.stringMatching(/^NoRollback:.*\/promote$/),
      expect.stringMatching(/^NoRollback:.*\/swap$/),
    ]);
    const [promote, swap] = status.unaccepted;
    expect((await revert(run, { accept: [promote] })).status.unaccepted).toEqual([swap]);
    expect((await revert(run, { accept: [promote, `${swap}x`] })).status.message).toContain(
      `matches nothing; it can accept ${promote}, ${swap}`,
    );
    expect(await plan.readGates()).toEqual(['closed', 'closed']);

    expect((await revert(run, { accept: [promote], skipActions: ['swap'] })).status.phase).toBe('Succeeded');
    expect(await plan.readGates()).toEqual(['open', 'open']);
  });

  it('stops an automatic rollback there', async ({ expect }) => {
    const plan = await createPlan((close) => [close('fence'), post('promote'), close('route'), FAILS], {
      onFailure: 'Rollback',
    });
    const run = await plan.run();
    expect(condition(run, 'RolledBack')).toMatchObject({
      status: 'False',
      message: expect.stringContaining('"promote" failed: it has no undo'),
    });
    expect(await plan.readGates()).toEqual(['closed', 'open']);
  });

  it('keeps a run continuable if the rollback could not begin', async ({ expect }) => {
    const plan = await createPlan((close) => [close('fence'), post('promote'), FAILS], {
      onFailure: 'Rollback',
    });
    const run = await plan.run();
    expect(run.status.message).toContain('not rolled back, because action "promote" has no undo');
    expect(await plan.readGates()).toEqual(['closed', 'open']);
  });

  it('keeps a fence that the plan sets after its promotion', async ({ expect }) => {
    const promoteFirst = (close: (gate: string) => Action) => [
      post('promote'),
      { ...close('fence'), emergency: { catchUp: true } },
    ];
    const plan = await createPlan(promoteFirst);
    const run = await plan.run();
    const { status } = await revert(run);
    expect([status.reason, await plan.readGates()]).toEqual(['NoRollback', ['closed', 'open']]);
    await revert(run, { accept: status.unaccepted });
    expect(await plan.readGates()).toEqual(['open', 'open']);

    const failing = await createPlan((close) => [...promoteFirst(close), FAILS], { onFailure: 'Rollback' });
    expect((await failing.run()).status.message).toContain('not rolled back, because action "promote"');
    expect(await failing.readGates()).toEqual(['closed', 'open']);
  });

  it.for([
    [{ tolerateFailure: true }, 'Failed', 0],
    [undefined, 'Succeeded', 1],
  ])(
    'keeps a later nested plan only if that has a fence: %j',
    async ([emergency, phase, undos], { expect }) => {
      const inner = unique('inner');
      const rollback = { http: post(`undo-${inner}`).http };
      await stack.simplePlan(inner, [post('demote', { rollback, emergency })]);
      const plan = await createPlan(() => [
        post('promote'),
        { name: 'nested', type: 'Plan', plan: { name: inner } },
      ]);
      const { status } = await revert(await plan.run());
      expect([status.phase, recorder.of(`/undo-${inner}`).length]).toEqual([phase, undos]);
    },
  );

  it('counts in a nested plan, also as its first step', async ({ expect }) => {
    const inner = unique('inner');
    await stack.simplePlan(inner, [post('promote')]);
    const nested = { name: 'nested', type: 'Plan', plan: { name: inner } };
    const plan = await createPlan((close) => [close('fence'), nested, FAILS], { onFailure: 'Rollback' });
    const run = await plan.run();
    const { status } = await revert(run);
    expect(status.unaccepted).toEqual([expect.stringMatching(`^NoRollback:${inner}/.*/promote$`)]);
    expect(await plan.readGates()).toEqual(['closed', 'open']);
    expect((await revert(run, { accept: status.unaccepted })).status.phase).toBe('Succeeded');
    expect(await plan.readGates()).toEqual(['open', 'open']);
  });

  it('stops nothing if the plan states that it needs none', async ({ expect }) => {
    const plan = await createPlan((close) => [close('fence'), post('flush', { accept: ['NoRollback'] })]);
    expect(condition(await revert(await plan.run()), 'FullyReverted').status).toBe('True');
    expect(await plan.readGates()).toEqual(['open', 'open']);
  });

  it('stops nothing if nothing is undone after it', async ({ expect }) => {
    const plan = await createPlan((close) => [post('announce'), close('fence')]);
    expect(condition(await revert(await plan.run()), 'FullyReverted').status).toBe('False');
    expect(await plan.readGates()).toEqual(['open', 'open']);
  });
});

describe.concurrent('a host that an Emergency run gave up [S14.7]', () => {
  async function failOver() {
    const gone = await startRecorder();
    await gone.close();
    const emergency = { timeout: '3s', retryLimit: 0, tolerateFailure: true };
    const drain = post('drain', { emergency, rollback: post('undrain', {}, gone.url) }, gone.url);
    const plan = await createPlan((close) => [drain, close('route')]);
    return { plan, run: await plan.run({ runMode: 'Emergency' }), url: new URL(gone.url) };
  }

  it('refuses the revert until the host answers', async ({ expect, onTestFinished }) => {
    const { plan, run, url } = await failOver();
    const { status } = await revert(run);
    expect([status.reason, status.unaccepted]).toEqual(['TargetGivenUp', [`TargetGivenUp:${url.host}`]]);
    expect(await plan.readGates()).toEqual(['open', 'closed']);

    const back = await startRecorder(Number(url.port));
    onTestFinished(() => back.close());
    expect((await revert(run)).status.phase).toBe('Succeeded');
    expect(await plan.readGates()).toEqual(['open', 'open']);
    expect(back.of('/drain')).toEqual([]);
  });

  it.for([
    {
      name: 'accepts its silence',
      specFor: (host: string) => ({ accept: [`TargetGivenUp:${host}`] }),
      route: 'open',
    },
    {
      name: 'only ends the run',
      specFor: () => ({ skipActions: ['*'], reason: 'for good' }),
      route: 'closed',
    },
  ])('does not refuse a revert that $name', async ({ specFor, route }, { expect }) => {
    const { plan, run, url } = await failOver();
    expect((await revert(run, specFor(url.host))).status.phase).toBe('Succeeded');
    expect(await plan.readGates()).toEqual(['open', route]);
  });
});
