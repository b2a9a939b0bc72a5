/** Commands in several pods, and the pods of a rollback. */
import { Dispatcher, getGlobalDispatcher, setGlobalDispatcher } from 'undici';
import { afterEach, describe, expect, it } from 'vitest';
import type { ExecAction } from '../../../../api/plan/actions/exec.js';
import type { Action, ActionOutputs } from '../../../../api/plan/types.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { Memo } from '../../attempt/handler.js';
import { runningPod, servePodApi } from '../../pods/testing/pod-api.js';
import type { PodSession } from '../../pods/testing/pod-api.js';
import { runStep } from '../../pods/testing/run-step.js';
import { closeServers } from '../http/testing/requests.js';

afterEach(closeServers);

const selector = { matchLabels: { role: 'primary' } };
const exec = (block: Partial<ExecAction> = {}): Action => ({
  name: 'fence',
  type: 'Exec',
  exec: { pod: { selector }, command: ['cli'], ...block },
});
const pod = (name: string, role = 'primary') => runningPod(name, { labels: { role } });
const pending = (name: string): KubeObject => ({ ...pod(name), status: { phase: 'Pending' } });
const succeeds = (session: PodSession) => session.exit(0);
const podsOf = (sessions: PodSession[]) => sessions.map((session) => session.pod).sort();

it('needs no interceptors of the global dispatcher, which may be that of an older undici', async ({
  onTestFinished,
}) => {
  const global = getGlobalDispatcher();
  const older = { dispatch: global.dispatch.bind(global), compose: () => new Dispatcher() };
  setGlobalDispatcher(older as never);
  onTestFinished(() => setGlobalDispatcher(global));
  const { kube } = await servePodApi([pod('a')], succeeds);
  expect(await runStep(kube, exec())).toMatchObject({ kind: 'succeeded' });
});

describe('select: All [S11.2]', () => {
  const emergency = { runMode: 'Emergency' };

  it('starts nowhere in a Planned run if a container does not run', async () => {
    const { kube, sessions } = await servePodApi([pod('a'), pending('b')], succeeds);
    expect(await runStep(kube, exec({ select: 'All' }))).toMatchObject({
      kind: 'retry',
      reason: 'PodNotRunning',
    });
    expect(sessions).toEqual([]);
  });

  it.each([false, true])(
    'retries only the other pods in an Emergency run (idempotent: %s)',
    async (idempotent) => {
      const api = await servePodApi([pending('a'), pod('b'), pod('c')], succeeds);
      let remembered: Memo | undefined;
      const attempt = () =>
        runStep(api.kube, exec({ select: 'All', idempotent }), {
          run: emergency,
          attempt: { remembered, remember: (memo) => (remembered = memo) },
        });
      for (let count = 0; count < 2; count += 1)
        expect(await attempt()).toMatchObject({
          kind: 'retry',
          effect: 'Done',
          message: 'it succeeded in b, c; container main of pod plans/a is not running: Pending',
          outputs: { execPods: ['b', 'c'] },
        });
      api.objects[0] = pod('a');
      expect(await attempt()).toMatchObject({ kind: 'succeeded', outputs: { execPods: ['a', 'b', 'c'] } });
      expect(podsOf(api.sessions)).toEqual(['a', 'b', 'c']);
    },
  );

  it.each([{}, { until: 'exitCode == 0' }])(
    'does not forget that failWhen was true in one pod, with %j',
    async (poll) => {
      const api = await servePodApi([pod('a'), pod('b')], (session) =>
        session.exit(api.sessions.length > 2 ? 0 : session.pod === 'a' ? 3 : 1),
      );
      let remembered: Memo | undefined;
      const attempt = () =>
        runStep(api.kube, exec({ select: 'All', idempotent: true, failWhen: 'exitCode == 3', ...poll }), {
          run: emergency,
          attempt: { remembered, remember: (memo) => (remembered = memo) },
        });
      const first = await attempt();
      expect(first.kind === 'retry' ? await attempt() : first).toMatchObject({
        kind: 'failed',
        reason: 'CommandFailed',
      });
    },
  );

  it('runs concurrently, and names every pod in which it failed', async () => {
    const api = await servePodApi([pod('a'), pod('b'), pod('c')], () => {
      if (api.sessions.length < 3) return;
      for (const session of api.sessions)
        if (session.pod === 'b') session.close();
        else session.exit(session.pod === 'a' ? 1 : 0);
    });
    expect(await runStep(api.kube, exec({ select: 'All' }), { run: emergency })).toMatchObject({
      kind: 'failed',
      effect: 'Unknown',
      message: expect.stringContaining('it succeeded in c; it did not succeed in a, b;'),
      outputs: { execPods: ['a', 'b', 'c'], stopUnconfirmed: ['pod plans/b on node'] },
    });
  });

  it('keeps the pods that it has reached when it is settled, and then starts in no other', async () => {
    const api = await servePodApi([pending('a'), pod('b')], succeeds);
    const action = exec({ select: 'All' });
    await runStep(api.kube, action, { run: emergency });
    const settled = await runStep(api.kube, action, { method: 'settle' });
    expect(settled).toMatchObject({ kind: 'failed', effect: 'Done', outputs: { execPods: ['b'] } });
    api.objects[0] = pod('a');
    expect(await runStep(api.kube, action, { run: emergency })).toEqual(settled);
    expect(podsOf(api.sessions)).toEqual(['b']);
  });
});

describe('a rollback [S11.16]', () => {
  const swapped = [pod('a', 'replica'), pod('b')];
  const reselect = (value: boolean) => ({ pod: { selector, reselect: value } });
  async function rollBack(
    forward: Partial<ExecAction>,
    own: Partial<ExecAction>,
    pods: KubeObject[],
    outputs: ActionOutputs,
    hasRetriesLeft = false,
    revision = 5,
  ) {
    const { kube, sessions } = await servePodApi([...pods], succeeds);
    const result = await runStep(kube, exec({ ...forward, ...own }), {
      run: { revision },
      task: { direction: 'undo', forward: { name: 'fence', phase: 'Succeeded', outputs } },
      attempt: { custom: true, hasRetriesLeft, undoneAction: exec(forward) },
    });
    return {
      ...result,
      reason: result.kind === 'interrupted' ? undefined : result.reason,
      pods: podsOf(sessions).join(' '),
    };
  }

  it.each<[Partial<ExecAction>, Partial<ExecAction>, KubeObject[], string, string, string | undefined]>([
    [{}, {}, [pod('a')], 'a', 'a', undefined],
    [{}, {}, swapped, 'a', 'a', undefined],
    [{}, {}, [pod('b')], 'a', 'b', 'OtherPod'],
    [{}, {}, [pod('db-1')], 'db-0', '', 'PodNotRunning'],
    [{}, reselect(true), swapped, 'a', 'b', undefined],
    [{}, reselect(false), swapped, 'a', 'a', undefined],
    [reselect(false), { pod: { selector } }, swapped, 'a', 'a', undefined],
    [{}, reselect(false), [pod('b')], 'a', '', 'PodNotRunning'],
    [{}, { select: 'All' }, [pod('a'), pod('b')], 'a', 'a b', undefined],
    [
      {},
      { pod: { selector: { matchLabels: { role: 'replica' } } } },
      [pod('b', 'replica')],
      'a',
      'b',
      undefined,
    ],
    [{}, { pod: { selector, namespace: 'other' } }, swapped, 'a', 'b', undefined],
    [{ select: 'Any' }, {}, [...swapped, pod('c')], 'a', 'a', undefined],
    [{ select: 'Any' }, {}, [pod('b')], 'a', 'b', 'OtherPod'],
    [{ select: 'All' }, {}, [...swapped, pending('c'), pod('d')], 'a b', 'a b', undefined],
    [{ select: 'All' }, {}, [pod('b'), pod('new')], 'a b', 'b new', 'OtherPod'],
    [{ select: 'All' }, {}, [pending('a'), pod('b')], 'a b', 'b', 'PodNotRunning'],
    [{ select: 'All' }, reselect(true), swapped, 'a b', 'b', undefined],
  ])('of %j with %j reaches the right pods %#', async (forward, own, pods, recorded, reached, reason) => {
    const result = await rollBack(forward, own, pods, { execPods: recorded.split(' ') });
    expect(result).toMatchObject({ pods: reached, reason });
  });

  it.each<[ExecAction['select'], KubeObject[], string, object, object]>([
    [
      'Any',
      [pending('db-0'), pod('db-1')],
      'db-0',
      { kind: 'retry', pods: '' },
      { reason: 'OtherPod', pods: 'db-1' },
    ],
    [
      'All',
      [pod('db-0')],
      'db-0 db-1',
      { kind: 'retry', pods: 'db-0' },
      { kind: 'succeeded', reason: 'OtherPod' },
    ],
    ['All', [pod('web-a')], 'web-a web-b', { isUnproven: true }, { isUnproven: true, reason: undefined }],
  ])(
    'of %s waits for a pod that can return, until its last attempt %#',
    async (select, pods, names, first, last) => {
      const attempt = (hasRetriesLeft: boolean) =>
        rollBack({ select }, {}, pods, { execPods: names.split(' ') }, hasRetriesLeft);
      expect([await attempt(true), await attempt(false)]).toMatchObject([first, last]);
    },
  );

  it.each([false, true])(
    'runs only in the open pods in the next revert (idempotent: %s)',
    async (idempotent) => {
      const api = await servePodApi([pod('a'), pod('b')], (session) =>
        session.exit(session.pod === 'b' && api.sessions.length <= 2 ? 1 : 0),
      );
      const action = exec({ select: 'All', idempotent });
      const forward = { name: 'fence', phase: 'Succeeded', outputs: { execPods: ['a', 'b'] } };
      const revert = (uid: string) =>
        runStep(api.kube, action, {
          run: { uid, target: { name: 'run', uid: 'forward' } },
          task: { direction: 'undo', forward },
          attempt: { custom: true, undoneAction: action },
        });
      expect((await revert('first')).kind).not.toBe('succeeded');
      expect(await revert('second')).toMatchObject({ kind: 'succeeded', message: 'cli succeeded in a, b' });
      expect(podsOf(api.sessions)).toEqual(['a', 'b', 'b']);
    },
  );

  it('spares a pod that refused the command before a retry of Any found the right one', async () => {
    const api = await servePodApi([pod('a')], (session) => session.exit(session.pod === 'a' ? 1 : 0));
    let remembered: Memo | undefined;
    const attempt = () =>
      runStep(api.kube, exec({ select: 'Any', idempotent: true }), {
        attempt: { remembered, remember: (memo) => (remembered = memo) },
      });
    expect(await attempt()).toMatchObject({ kind: 'retry', outputs: { execPods: ['a'] } });
    api.objects[0] = pod('b');
    expect(await attempt()).toMatchObject({ kind: 'succeeded', outputs: { execPods: ['b'] } });
  });

  it('is not complete if the pods are unknown, and does not run if it needs them', async () => {
    expect(await rollBack({}, {}, swapped, {})).toMatchObject({ pods: 'b', reason: 'OtherPod' });
    expect(await rollBack({}, reselect(false), swapped, {})).toMatchObject({
      pods: '',
      reason: 'PodsUnknown',
    });
  });

  it('names both pods, also from the record of release 0.3.0', async () => {
    const { message } = await rollBack({}, {}, swapped, { exec: { pod: 'a', exitCode: 0 } }, false, 4);
    expect(message).toContain('the action ran in pod a, but its rollback only in b');
  });

  it('of All selects again if release 0.3.0 has recorded only the last pod', async () => {
    const result = await rollBack({ select: 'All' }, {}, [pod('a'), pod('b')], {
      exec: { pod: 'b', exitCode: 0 },
    });
    expect(result).toMatchObject({ pods: 'a b', reason: undefined });
  });
});
