import { afterEach, describe, expect, it } from 'vitest';
import type { ExecAction } from '../../../../api/plan/actions/exec.js';
import { policyFor } from '../../../../api/plan/policy.js';
import type { Action } from '../../../../api/plan/types.js';
import { createEgressPolicy } from '../../../core/egress.js';
import { withFencedClient } from '../../attempt/fence.js';
import { runningPod, servePodApi } from '../../pods/testing/pod-api.js';
import type { PodSession } from '../../pods/testing/pod-api.js';
import { runStep } from '../../pods/testing/run-step.js';
import { closeServers } from '../http/testing/requests.js';

afterEach(closeServers);

const exec = (block: Partial<ExecAction> = {}, more: Partial<Action> = {}): Action => ({
  name: 'promote',
  type: 'Exec',
  exec: { pod: { selector: { matchLabels: { app: 'db' } } }, command: ['cli'], ...block },
  ...more,
});
const prints =
  (text: string, code = 0) =>
  (session: PodSession) => {
    session.send(1, text);
    session.exit(code);
  };
const withPod = (onSession = prints('OK\n')) => servePodApi([runningPod('a')], onSession);

describe('a command', () => {
  it("runs as the plan's account, with each value as one argument [S11.1]", async () => {
    const { kube, sessions } = await withPod();
    const value = `a b&command=c "'\n$(id)+`;
    const result = await runStep(
      kube,
      exec({ command: ['cli', '{{ .params.value }}', ''] }, { outputs: { reply: 'stdout' } }),
      { params: { value } },
    );
    expect(result).toMatchObject({
      kind: 'succeeded',
      outputs: { exec: { pod: 'a', exitCode: 0 }, values: { reply: 'OK' } },
    });
    expect(sessions).toMatchObject([{ user: 'plan' }]);
    expect(sessions[0]?.url.searchParams.getAll('command')).toEqual(['cli', value, '']);
  });

  it.each<[Partial<ExecAction>, number, object]>([
    [{}, 2, { kind: 'failed', reason: 'CommandFailed', effect: 'Done' }],
    [{ successCodes: [2] }, 2, { kind: 'succeeded' }],
    [{ idempotent: true }, 2, { kind: 'retry', effect: 'Done' }],
    [{ readOnly: true }, 2, { kind: 'retry', effect: 'None' }],
    [{ failWhen: 'stdout != "OK"', idempotent: true }, 0, { kind: 'failed' }],
    [{ failWhen: 'json.failed' }, 0, { kind: 'failed' }],
  ])('with %j and exit code %i ends as %j [S11.3]', async (block, code, expected) => {
    const { kube } = await withPod(prints('ERR', code));
    expect(await runStep(kube, exec(block))).toMatchObject(expected);
  });

  it('may print much, but no expression reads a part of it [S11.3]', async () => {
    const { kube } = await withPod(prints('x'.repeat(3 << 20)));
    expect((await runStep(kube, exec({ readOnly: true }))).kind).toBe('succeeded');
    expect((await runStep(kube, exec({ failWhen: 'stdout.contains("ERR")' }))).message).toContain(
      'cannot be evaluated: the command printed more than 1 MiB',
    );
  });

  it.each(['close', 'breakConnection'] as const)(
    'has an unknown effect after %s without an exit status [S11.4]',
    async (end) => {
      const { kube } = await withPod((session) => session[end]());
      for (const [round, stdin] of [undefined, 'x'].entries())
        expect(await runStep(kube, exec({ stdin }), { task: { round } })).toMatchObject({
          kind: 'failed',
          reason: 'CommandResultLost',
          effect: 'Unknown',
        });
    },
  );

  it('gets all of its direct input, and its end [S11.4]', async () => {
    const { kube } = await withPod((session) =>
      session.onData((channel, data) => (channel === 255 ? session.exit(0) : session.send(1, data))),
    );
    const result = await runStep(
      kube,
      exec({ stdin: 'é'.repeat(50_000), directStdin: true, failWhen: 'size(stdout) != 50000' }),
    );
    expect(result.kind).toBe('succeeded');
  });

  it('is repeated until its condition holds, or the time is up [S11.3]', async () => {
    let count = 0;
    const { kube } = await withPod((session) => prints(`{"n": ${(count += 1)}}`, 1)(session));
    const poll = exec({ readOnly: true, until: 'json.n == 2', interval: '200ms' });
    expect([(await runStep(kube, poll)).kind, count]).toEqual(['succeeded', 2]);
    expect(await runStep(kube, poll, { task: { timeoutMs: 50 } })).toMatchObject({
      reason: 'Timeout',
      effect: 'None',
    });
  });

  it.each([
    [2, '!stdout.contains("lag")'],
    [1, 'exitCode == 1'],
  ])('runs %i times if it first fails, until %s [S11.3]', async (times, until) => {
    let count = 0;
    const { kube } = await withPod((session) => session.exit((count += 1) === 1 ? 1 : 0));
    const poll = exec({ readOnly: true, until, interval: '200ms' });
    expect([(await runStep(kube, poll, { run: { revision: 5 } })).kind, count]).toEqual(['succeeded', times]);
  });

  it('may still be running after a poll only if it lost a result [S11.5]', async () => {
    let count = 0;
    const { kube } = await withPod((session) => ((count += 1) === 1 ? session.close() : session.exit(1)));
    const poll = exec({
      idempotent: true,
      until: 'exitCode == 0',
      failWhen: 'exitCode == 1',
      interval: '200ms',
    });
    expect(await runStep(kube, poll)).toMatchObject({
      effect: 'Unknown',
      outputs: { stopUnconfirmed: ['pod plans/a on node'] },
    });
    expect(await runStep(kube, poll)).toMatchObject({ effect: 'Done' });
  });

  it('may still be running after a poll that lost a result and then succeeded [S11.5]', async () => {
    let count = 0;
    const { kube } = await withPod((session) => ((count += 1) === 1 ? session.close() : session.exit(0)));
    const poll = exec({ idempotent: true, until: 'exitCode == 0', interval: '200ms' });
    expect(await runStep(kube, poll)).toMatchObject({
      kind: 'succeeded',
      outputs: { exec: { exitCode: 0 }, stopUnconfirmed: ['pod plans/a on node'] },
    });
  });
});

describe('the pod [S11.2]', () => {
  const [a, b, sick] = [runningPod('a'), runningPod('b'), runningPod('c', { isReady: false })];
  it.each<[string, Partial<ExecAction>, (typeof a)[], number]>([
    ['matches no running pod', {}, [], 0],
    ['matches no running pod', { select: 'All' }, [], 0],
    ['only pods that are not ready: c', {}, [sick], 0],
    ['2 ready pods: a, b', {}, [a, b, sick], 0],
    ['exec.container is "side"; pod plans/a has main', { container: 'side' }, [a], 0],
    ['plans/c exited with 0', { pod: { name: 'c' } }, [a, sick], 1],
    ['exited with 0', { select: 'Any' }, [a, b], 1],
    ['cli succeeded in a, b, c', { select: 'All' }, [a, b, sick], 3],
    ['runs no containers', {}, [runningPod('a', { spec: { nodeName: 'drover-node-0' } })], 0],
  ])('gives "%s" for %j', async (message, block, pods, starts) => {
    const { kube, sessions } = await servePodApi(pods, prints('OK'));
    expect((await runStep(kube, exec(block))).message).toContain(message);
    expect(sessions).toHaveLength(starts);
  });
});

describe('at most once [S11.5]', () => {
  it('returns the stored result to a repeated attempt, and runs again only for a user', async () => {
    const { kube, sessions } = await withPod();
    const action = exec({}, { outputs: { reply: 'stdout' } });
    const first = await runStep(kube, action);
    expect(await runStep(kube, action, { attempt: { round: 1 } })).toEqual(first);
    expect(await runStep(kube, action, { method: 'settle' })).toEqual(first);
    expect(sessions).toHaveLength(1);
    await runStep(kube, action, { task: { round: 1 } });
    expect(sessions).toHaveLength(2);
  });

  it('lets one of several attempts start it, and tells the next that its effect is unknown', async () => {
    const { kube, sessions } = await withPod(() => undefined);
    const rivals = Promise.all([1, 2, 3].map(() => runStep(kube, exec())));
    await expect.poll(() => sessions.length, { timeout: 10_000 }).toBe(1);
    expect(await runStep(kube, exec())).toMatchObject({ reason: 'CommandResultLost', effect: 'Unknown' });
    sessions[0]?.exit(0);
    await rivals;
    expect(sessions).toHaveLength(1);
  });

  it.each([
    [403, 'denied', 'None', 1],
    [500, 'error dialing backend: EOF', 'None', 1],
    [502, 'bad gateway', 'Unknown', 0],
  ])(
    'after status %i (%s), the effect is %s and the next attempt starts it %i times',
    async (code, message, effect, starts) => {
      const api = await withPod();
      api.refusal = { code, message };
      const result = await runStep(api.kube, exec());
      expect(await runStep(api.kube, exec({ stdin: 'x' }), { task: { round: 1 } })).toMatchObject({ effect });
      expect(result).toMatchObject({ effect });
      expect(result.message).toContain(message);
      delete api.refusal;
      await runStep(api.kube, exec());
      expect(api.sessions).toHaveLength(starts);
    },
  );

  it('does not start over when the second pod refuses', async () => {
    const api = await servePodApi([runningPod('a'), runningPod('b')], (session) => {
      api.refusal = { code: 500, message: 'error dialing backend' };
      session.exit(0);
    });
    expect(await runStep(api.kube, exec({ select: 'All' }))).toMatchObject({
      kind: 'failed',
      effect: 'Done',
      outputs: { exec: { pod: 'a', exitCode: 0 } },
    });
  });

  it('does not start after it was settled', async () => {
    const { kube, sessions } = await withPod();
    expect(await runStep(kube, exec(), { method: 'settle' })).toMatchObject({ effect: 'None' });
    await runStep(kube, exec());
    expect(sessions).toEqual([]);
  });

  it('is not retried after its timeout', async () => {
    const timeout = new AbortController();
    const { kube } = await withPod(() => timeout.abort('timeout'));
    expect(await runStep(kube, exec(), { attempt: { signal: timeout.signal } })).toMatchObject({
      kind: 'failed',
      reason: 'Timeout',
      effect: 'Unknown',
      outputs: { stopUnconfirmed: ['pod plans/a on node'] },
    });
  });
});

describe('confinement [S11.6]', () => {
  it.each([
    ['may not run commands in namespace plans', {}, [{ hosts: [] }], 'plans'],
    ['refused as PrivilegedPods', { spec: { hostPID: true } }, [], 'plans'],
    ['belongs to Drover or Temporal', { labels: { 'app.kubernetes.io/name': 'drover' } }, [], 'plans'],
    ['has pods of Drover or Temporal', {}, [{ exec: ['*'] }], 'drover-system'],
    ['exited with 0', {}, [{}, { exec: ['pl*'] }], 'plans'],
  ])('gives "%s"', async (message, pod, policies, namespace) => {
    const { kube } = await servePodApi([runningPod('a', pod)], prints('OK'));
    const result = await runStep(kube, exec({ pod: { namespace, name: 'a' } }), {
      attempt: { policy: policyFor('plans', policies) },
    });
    expect(result.message).toContain(message);
  });

  it("finds Temporal's namespace in its address", () => {
    const never = ['frontend.temporal', 'ui.web.svc.cluster.local', 'a.example.com', '10.0.0.1'].map(
      (host) => ({ host, port: 1, what: '' }),
    );
    expect(createEgressPolicy({ never }).ownNamespaces).toEqual(['temporal', 'web']);
  });

  it("keeps even a read-only command inside a drill's fence", async () => {
    const { kube, sessions } = await withPod();
    const fenced = withFencedClient(kube, {
      fence: {},
      actionType: 'Exec',
      target: undefined,
      readLabels: () => Promise.resolve({}),
    });
    expect(await runStep(fenced, exec({ readOnly: true }))).toMatchObject({
      reason: 'PolicyRefused',
      effect: 'None',
    });
    expect(sessions).toEqual([]);
  });
});
