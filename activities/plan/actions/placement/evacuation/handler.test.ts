import { pino } from 'pino';
import { describe, it } from 'vitest';
import { ANNOTATIONS } from '../../../../../api/core/group.js';
import { PLACEMENT_ANNOTATIONS, RAMEN_ANNOTATIONS } from '../../../../../api/placement/names.js';
import { idempotencyKey } from '../../../../../api/plan/naming.js';
import { policyFor } from '../../../../../api/plan/policy.js';
import type { DrillFence } from '../../../../../api/plan/types.js';
import { SAMPLE_PLACEMENT_PLAN } from '../../../../../api/testing/sample-objects.js';
import { KubeError } from '../../../../../kube/error.js';
import { createRandomKeySealer } from '../../../../core/testing/random-key-sealer.js';
import { withFencedPolicy } from '../../../attempt/fence.js';
import type { Attempt } from '../../../attempt/handler.js';
import { createPriorStore } from '../../../objects/prior-store.js';
import { createPlacementHandler } from '../placement.js';
import { createEvacuationHandler } from './handler.js';
import { FakeHub } from './testing/fake-hub.js';

const TO_WEST = { spec: { action: 'Failover', failoverCluster: 'west' } };
const TO_EAST = { spec: { action: 'Relocate', preferredCluster: 'east' } };
const BY_NAME = { from: undefined, name: 'a', cluster: 'west' };
const RUNNING_TEST = JSON.stringify({
  ...SAMPLE_PLACEMENT_PLAN,
  sequence: 'test',
  dryRun: true,
  target: 'west',
  done: undefined,
});
const OTHER_KEY = { metadata: { annotations: { [ANNOTATIONS.key]: 'other/0' } } };
const FORBIDDEN = new KubeError('cannot patch', { code: 403, reason: 'Forbidden' });
const failOn = (names: string[], error: Error) => (name: string) => {
  if (names.includes(name)) throw error;
};

async function setUp(names: string[], placement = {}, fence?: DrillFence) {
  const hub = new FakeHub();
  for (const name of names) hub.deploy(name);
  const until = (_: unknown, { name }: { name: string }, check: (found: unknown) => unknown) =>
    check(hub.controls.get(name));
  const handler = createPlacementHandler('Failover', { until } as never);
  const priors = createPriorStore({ kube: hub as never, sealer: createRandomKeySealer() });
  const [at, policy] = [{ stage: 0, workflow: 0, action: 0 }, policyFor('shop', [])];
  const run = { namespace: 'shop', name: 'run', uid: 'u', fence, runMode: fence ? 'Drill' : 'Planned' };
  const [captured, reports] = [{}, [] as string[]];
  const attempt = (
    direction: 'forward' | 'undo',
    { round = 0, timeoutMs = 60_000, restored = false, runMode = run.runMode } = {},
  ) => {
    const abort = new AbortController();
    setTimeout(() => abort.abort('timeout'), timeoutMs).unref();
    return {
      task: {
        run: { ...run, runMode },
        at,
        direction,
        timeoutMs,
        ...captured,
        ...(restored && { run: { ...run, chain: { ...run, restored, parts: [] } }, resume: {} }),
      },
      action: { placement: { from: 'east', ...placement } },
      scope: { params: {}, outputs: {} },
      key: idempotencyKey({ uid: 'u', at, direction, round }),
      signal: abort.signal,
      kube: hub,
      identity: 'mover',
      priors,
      policy: fence ? withFencedPolicy(policy, fence, 'Failover') : policy,
      log: pino({ level: 'silent' }),
      beforeEffect: () => undefined,
      reportProgress: (message: string) => reports.push(message),
    } as unknown as Attempt;
  };
  Object.assign(captured, await handler.capture(attempt('forward')));
  return {
    hub,
    reports,
    run: (options = {}) => handler.run(attempt('forward', options)),
    undo: (options = {}) => handler.undo(attempt('undo', options)),
    settle: (waitMs = 0) => createEvacuationHandler('Failover', waitMs).settle(attempt('forward')),
    settleUndo: () => handler.settle(attempt('undo')),
    inspect: () => handler.inspect(attempt('forward'), { listsUnknown: false }),
  };
}

describe.concurrent('an evacuation in a plan', () => {
  it('goes by priority, names what it leaves out, and moves only the rest in a retry [P28.5] [P28.8]', async ({
    expect,
  }) => {
    const { hub, run, undo, inspect } = await setUp(['denied', 'lonely', 'gone']);
    hub.deploy('typo', 'high');
    hub.deploy('first', '9');
    hub.edit('gone', TO_WEST);
    hub.controls.get('lonely').status.conditions[0].status = 'False';
    hub.beforePatch = failOn(['denied'], FORBIDDEN);
    const message = expect.stringMatching(
      /shop\/denied: cannot patch; shop\/lonely: its peer west is not ready.*shop\/typo: .*"high"/,
    );
    expect(await inspect()).toMatchObject({ level: 'warning', verdict: 'failed', message });
    expect(hub.patched).toEqual([]);
    expect(await run()).toMatchObject({
      reason: 'NotAllMoved',
      effect: 'Done',
      message,
      outputs: { evacuation: { available: 2, leftOut: 2 } },
    });
    hub.beforePatch = undefined;
    hub.edit('lonely', {});
    hub.deploy('new');
    expect(await run({ round: 1 })).toMatchObject({ kind: 'succeeded' });
    const moved = hub.patched.splice(0);
    expect(moved).toEqual(['first', 'typo', 'denied', 'lonely', 'new']);
    expect(await undo()).toMatchObject({ kind: 'succeeded' });
    expect(hub.patched).toEqual(moved);
  });

  it('distinguishes a wrong selection, a lost peer and an empty cluster [P28.5]', async ({ expect }) => {
    expect(await (await setUp([])).run()).toMatchObject({ reason: 'NothingSelected', effect: 'None' });
    expect(await (await setUp(['a'], { from: 'north' })).run()).toMatchObject({
      message: expect.stringContaining('"north"; their clusters are east, west'),
    });
    const { hub, run, undo } = await setUp(['a']);
    hub.unavailable.add('west');
    expect(await run()).toMatchObject({
      effect: 'None',
      message: expect.stringContaining('its peer west is unavailable'),
    });
    hub.edit('a', TO_WEST);
    expect(await run()).toMatchObject({ kind: 'succeeded', isUnproven: true });
    expect(await undo()).toMatchObject({ reason: 'NothingToUndo' });
  });

  it('undoes only the requests that arrived before a crash, and names a doubtful one [P28.6] [P28.7]', async ({
    expect,
  }) => {
    const { hub, run, undo } = await setUp(['sent', 'doubtful', 'unsent', 'manual']);
    hub.beforePatch = failOn(['unsent', 'manual'], new Error('killed'));
    await expect(run()).rejects.toThrow('killed');
    hub.beforePatch = undefined;
    hub.edit('manual', TO_WEST);
    hub.edit('doubtful', OTHER_KEY);
    expect(await undo()).toMatchObject({
      reason: 'NotAllMoved',
      message: expect.stringContaining('1 available, 0 stuck, 1 left out; shop/doubtful: it is unknown'),
    });
    expect(hub.patched).toEqual(['sent', 'doubtful', 'sent']);
  });

  it('repeats no request after a lost response, or after a user has moved the application back [P28.6]', async ({
    expect,
  }) => {
    const { hub, run, undo, settle } = await setUp(['a', 'b']);
    hub.afterPatch = failOn(['a'], new KubeError('reset', { code: 0, reason: 'Unreachable' }));
    expect(await run()).toMatchObject({ kind: 'succeeded' });
    expect(await settle()).toMatchObject({
      effect: 'Done',
      message: expect.stringMatching(/^2 requested moves/),
    });
    hub.edit('a', OTHER_KEY);
    hub.edit('b', TO_EAST);
    expect(await run()).toMatchObject({
      message: expect.stringContaining('shop/b: the spec now requests Relocate to east'),
    });
    expect(await undo()).toMatchObject({ kind: 'succeeded' });
    expect(hub.patched).toEqual(['a', 'b', 'a']);
  });

  it('leaves a move that a user requests after the list, but not a change of status [P28.6]', async ({
    expect,
  }) => {
    const { hub, run, undo } = await setUp(['theirs', 'ours']);
    hub.beforePatch = () => {
      hub.beforePatch = undefined;
      hub.edit('theirs', TO_WEST);
      hub.edit('ours', {});
    };
    expect([await run(), await undo()]).toMatchObject([{ kind: 'succeeded' }, { kind: 'succeeded' }]);
    expect(hub.patched).toEqual(['ours', 'ours']);
  });

  it('moves nothing that it cannot record [P28.6]', async ({ expect }) => {
    const { hub, run } = await setUp(['a']);
    const result = run();
    hub.secrets.clear();
    expect([await result, hub.patched]).toMatchObject([{ kind: 'failed', effect: 'None' }, []]);
  });

  it('brings back the others while one peer is not ready, and each only once [P28.7]', async ({ expect }) => {
    const { hub, run, undo } = await setUp(['late', 'b']);
    await run();
    hub.controls.get('late').status.conditions[0].status = 'False';
    expect(await undo({ timeoutMs: 1500 })).toMatchObject({
      reason: 'Timeout',
      message: expect.stringContaining('shop/late: its peer is not ready'),
    });
    hub.edit('late', {});
    hub.edit('b', TO_WEST);
    expect(await undo()).toMatchObject({ message: expect.stringContaining('shop/b: it was moved again') });
    expect(hub.patched).toEqual(['late', 'b', 'b', 'late']);
  });

  it('waits for the end of a test, reports its totals, and accepts a loss [P28.5] [P27.4]', async ({
    expect,
  }) => {
    const { hub, run, reports } = await setUp(['a', 'tested'], { acceptLoss: true });
    hub.edit('tested', { spec: { ...TO_WEST.spec, dryRun: true } });
    const result = run();
    await expect
      .poll(() => reports.join(), { timeout: 30_000 })
      .toContain('0 queued, 0 restoring, 1 available, 1 stuck; shop/tested: its test');
    hub.edit('tested', { spec: { action: null, dryRun: null } });
    expect(await result).toMatchObject({ kind: 'succeeded' });
    expect(hub.controls.get('tested').metadata.annotations[PLACEMENT_ANNOTATIONS.resolve]).toBe(
      'accept-loss/4',
    );
  });

  it('tests inside a fence only, and ends the tests that no real move has replaced [P28.8]', async ({
    expect,
  }) => {
    const { hub, run, undo } = await setUp(
      ['a', 'b', 'outside'],
      { acceptLoss: true },
      { placements: ['shop/a', 'shop/b'] },
    );
    expect([await run(), hub.patched]).toMatchObject([{ reason: 'PolicyRefused', effect: 'None' }, []]);
    hub.controls.delete('outside');
    expect(await run()).toMatchObject({ kind: 'succeeded' });
    const tested = hub.controls.get('a');
    expect([tested.spec.dryRun, tested.metadata.annotations[PLACEMENT_ANNOTATIONS.resolve]]).toEqual([
      true,
      undefined,
    ]);
    hub.edit('b', { spec: { dryRun: null } });
    expect(await undo()).toMatchObject({ kind: 'succeeded' });
    expect([...hub.controls.values()].map((one) => one.spec.action)).toEqual([undefined, 'Failover']);
  });

  it('waits in an emergency for an application that is arriving, until the hub reports the outage [P28.5]', async ({
    expect,
  }) => {
    const { hub, run, reports } = await setUp(['arriving']);
    hub.edit('arriving', TO_EAST);
    Object.assign(hub.controls.get('arriving').metadata.annotations, {
      [RAMEN_ANNOTATIONS.lastCluster]: 'west',
      [PLACEMENT_ANNOTATIONS.plan]: JSON.stringify({
        ...SAMPLE_PLACEMENT_PLAN,
        home: 'west',
        target: 'east',
        done: undefined,
      }),
    });
    expect(await run()).toMatchObject({ reason: 'NotAllMoved' });
    const result = run({ runMode: 'Emergency' });
    await expect
      .poll(() => reports.join(), { timeout: 30_000 })
      .toContain('the hub reports east as unavailable');
    expect(hub.patched).toEqual([]);
    hub.unavailable.add('east');
    expect([await result, hub.patched]).toMatchObject([{ kind: 'succeeded' }, ['arriving']]);
  });

  it('promotes a test only if its primary cluster is lost and its peer is not [P28.5]', async ({
    expect,
  }) => {
    const { hub, run, inspect } = await setUp(['a']);
    hub.edit('a', { spec: { ...TO_WEST.spec, dryRun: true } });
    hub.unavailable.add('east').add('west');
    expect([await run({ timeoutMs: 500 }), hub.patched]).toMatchObject([{ reason: 'Timeout' }, []]);
    hub.unavailable.delete('west');
    const message = expect.stringContaining('shop/a: the failover promotes its test copy');
    expect([await inspect(), await run()]).toMatchObject([{ message }, { kind: 'succeeded', message }]);
    expect(hub.controls.get('a').spec.dryRun).toBeUndefined();
  });

  it('promotes a test whose end waits for the lost cluster [P28.5] [P8.3]', async ({ expect }) => {
    const { hub, run } = await setUp(['a']);
    hub.controls.get('a').metadata.annotations[PLACEMENT_ANNOTATIONS.plan] = RUNNING_TEST;
    hub.unavailable.add('east');
    expect(await run()).toMatchObject({
      kind: 'succeeded',
      message: expect.stringContaining('promotes its test copy'),
    });
  });

  it.for([
    { reason: 'NotAllMoved', placement: {} },
    { reason: 'PeerNotReady', placement: BY_NAME },
  ])(
    'keeps a test without its primary cluster, and fails with $reason [P15.3]',
    async ({ reason, placement }, { expect }) => {
      const { hub, run, undo } = await setUp(['a'], placement, { placements: ['shop/a'] });
      await run();
      hub.unavailable.add('east');
      expect(await undo()).toMatchObject({ reason, message: expect.stringContaining('east is unavailable') });
      hub.edit('a', { spec: { dryRun: null } });
      expect([await undo(), hub.patched]).toMatchObject([{ reason: 'NothingToUndo' }, ['a']]);
      hub.edit('a', { spec: { dryRun: true } });
      hub.unavailable.clear();
      expect(await undo()).toMatchObject({ kind: 'succeeded' });
    },
  );

  it.for([
    { reason: 'NotAllMoved', placement: {} },
    { reason: 'PeerNotReady', placement: BY_NAME },
  ])(
    'fails with $reason if the primary cluster is lost as the test ends [P15.3]',
    async ({ reason, placement }, { expect }) => {
      const { hub, run, undo } = await setUp(['a'], placement, { placements: ['shop/a'] });
      await run();
      hub.afterPatch = () => {
        const { metadata, status } = hub.controls.get('a')!;
        metadata.annotations[PLACEMENT_ANNOTATIONS.plan] = RUNNING_TEST;
        status.progression = 'TestingFailover';
        status.conditions = [{ type: 'Stuck', status: 'True', message: 'east is unavailable' }];
      };
      expect(await undo()).toMatchObject({ reason, message: expect.stringContaining('east is unavailable') });
    },
  );

  it.for([{}, BY_NAME])(
    'keeps a promotion that arrives just before the undo of %j [P15.3]',
    async (placement, { expect }) => {
      const { hub, run, undo } = await setUp(['a'], placement, { placements: ['shop/a'] });
      await run();
      hub.beforePatch = () => hub.edit('a', { spec: { dryRun: null } });
      expect([await undo(), hub.patched]).toMatchObject([{ reason: 'NothingToUndo' }, ['a']]);
    },
  );

  it('withdraws the requests that have not begun, and repeats them in a retry [P15.3]', async ({
    expect,
  }) => {
    const { hub, run, settle } = await setUp(['moved', 'waits']);
    hub.waiting.add('waits');
    expect(await run({ timeoutMs: 500 })).toMatchObject({
      kind: 'interrupted',
      unsettled: true,
      isFinal: true,
    });
    expect((await settle()).message).toBe(
      '1 requested move will continue in the background; withdrew 1 request',
    );
    expect([...hub.controls.values()].map(({ spec }) => spec.action)).toEqual(['Failover', undefined]);
    hub.waiting.clear();
    hub.edit('waits', {});
    expect(await run({ round: 1 })).toMatchObject({ kind: 'succeeded' });
    expect(hub.controls.get('waits')).toMatchObject(TO_WEST);
  });

  it('settles what an abandoned attempt requests after the cancel [P28.7]', async ({ expect }) => {
    const { run, settle } = await setUp(['a']);
    const settled = settle(3000);
    await run();
    expect(await settled).toMatchObject({ effect: 'Done' });
  });

  it('undoes a request that is recorded during the undo [P28.7]', async ({ expect }) => {
    const { hub, run, undo } = await setUp(['a']);
    await run();
    hub.controls.get('a').status.conditions[0].status = 'False';
    const undone = undo();
    hub.deploy('late');
    await run();
    hub.edit('a', {});
    expect(await undone).toMatchObject({ kind: 'succeeded' });
    expect(hub.controls.get('late')).toMatchObject(TO_EAST);
  });

  it('accepts a loss again in each epoch [P27.4]', async ({ expect }) => {
    const { hub, run } = await setUp(['a'], { acceptLoss: true });
    let epoch = 0;
    hub.afterPatch = () => {
      epoch += 1;
      if (epoch === 3) return;
      const control = hub.controls.get('a');
      control.metadata.annotations[ANNOTATIONS.workflow] = JSON.stringify({ epoch });
      control.status.conditions = [
        { ...control.status.conditions[0], type: 'Stuck', reason: 'ClaimsMissing' },
      ];
    };
    expect([await run(), epoch]).toMatchObject([{ kind: 'succeeded' }, 3]);
  });

  it('names what an interrupted undo has not brought back [P28.7]', async ({ expect }) => {
    const { hub, run, settleUndo } = await setUp(['slow', 'stuck']);
    await run();
    hub.controls.get('stuck').status.conditions[0].status = 'False';
    expect(await settleUndo()).toMatchObject({
      message: expect.stringMatching(/shop\/stuck: its peer is not ready.*shop\/slow: it is still queued/),
    });
    expect(hub.patched).toEqual(['slow', 'stuck']);
  });

  it('needs few reads and a small result for 400 applications, and counts those that it cannot name [P28.6]', async ({
    expect,
  }) => {
    const names = Array.from({ length: 400 }, (_, index) => `application-${index}`);
    const { hub, run } = await setUp(names);
    hub.beforePatch = failOn(names.slice(300), FORBIDDEN);
    const result = await run();
    expect(result).toMatchObject({
      message: expect.stringMatching(/300 available, 0 stuck, 100 left out; .*; and \d+ more$/),
    });
    expect(JSON.stringify(result).length).toBeLessThan(2000);
    expect(hub.reads).toBeLessThan(20);
  });
});

describe.concurrent('an evacuation that went on after its backup', () => {
  async function restore() {
    const evacuation = await setUp(['a']);
    const { hub, run } = evacuation;
    await run();
    const backup = structuredClone(hub.secrets);
    hub.deploy('b');
    await run();
    for (const [name, secret] of backup) hub.secrets.set(name, secret);
    return evacuation;
  }

  it('does not claim a full undo [P28.7]', async ({ expect }) => {
    const { hub, undo } = await restore();
    expect(await undo({ restored: true })).toMatchObject({ reason: 'MayHaveRun' });
    expect(hub.patched).toEqual(['a', 'b', 'a']);
  });

  it('moves an application again that was brought back by hand [S9.4]', async ({ expect }) => {
    const { hub, run } = await restore();
    hub.edit('b', TO_EAST);
    await run({ restored: true });
    expect(hub.controls.get('b')).toMatchObject(TO_WEST);
  });

  it('records the later moves when it is continued [S9.4]', async ({ expect }) => {
    const { hub, run, undo } = await restore();
    await run({ restored: true });
    expect(await undo()).toMatchObject({ kind: 'succeeded' });
    expect(hub.patched).toEqual(['a', 'b', 'a', 'b']);
  });
});
