/** Commands that outlast their attempt, and the output of those that fail. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, describe, expect, it } from 'vitest';
import { withoutQuotedOutput } from '../../../../api/core/quoted-output.js';
import type { ExecAction } from '../../../../api/plan/actions/exec.js';
import type { FailureStreams } from '../../../../api/plan/actions/failure-streams.js';
import type { Action } from '../../../../api/plan/types.js';
import type { KubeObject } from '../../../../kube/object.js';
import { createDrain } from '../../../../kube/pods/drain.js';
import { runningPod, servePodApi } from '../../pods/testing/pod-api.js';
import type { PodApi, PodSession } from '../../pods/testing/pod-api.js';
import { runStep } from '../../pods/testing/run-step.js';
import { closeServers } from '../http/testing/requests.js';

afterEach(closeServers);

const exec = (block: Partial<ExecAction> = {}, more: Partial<Action> = {}): Action => ({
  name: 'restore',
  type: 'Exec',
  exec: { pod: { name: 'a' }, command: ['cli'], ...block },
  ...more,
});

/** Runs an attempt that is aborted as soon as its command has started. */
async function abortAtStart(reason: string, action: Action, { pods = ['a'], timeoutMs = 60_000 } = {}) {
  const abort = new AbortController();
  const api = await servePodApi(
    pods.map((name) => runningPod(name)),
    (session) => (abort.signal.aborted ? session.exit(0) : setTimeout(() => abort.abort(reason), 200)),
  );
  const attempt = { signal: abort.signal, deadline: Date.now() + timeoutMs };
  return { ...api, result: await runStep(api.kube, action, { attempt }) };
}

describe('a command whose attempt Temporal abandons [S11.5]', () => {
  it('is followed to its end, and the next attempt has its result', async () => {
    const action = exec({}, { outputs: { reply: 'stdout' } });
    const { kube, sessions, result } = await abortAtStart('shutdown', action);
    expect(result.kind).toBe('interrupted');
    const next = runStep(kube, action);
    await sleep(2000);
    sessions[0].send(1, 'done');
    sessions[0].exit(0);
    expect(await next).toMatchObject({ kind: 'succeeded', outputs: { values: { reply: 'done' } } });
    expect(sessions).toHaveLength(1);
  });

  it('keeps its deadline', async () => {
    const { kube } = await abortAtStart('shutdown', exec(), { timeoutMs: 1500 });
    expect(await runStep(kube, exec())).toMatchObject({ reason: 'Timeout', effect: 'Unknown' });
  });

  it('leaves the other pods to the next attempt', async () => {
    const action = exec({ pod: { selector: { matchLabels: { app: 'db' } } }, select: 'All' });
    const { kube, sessions, objects } = await abortAtStart('shutdown', action, { pods: ['a', 'b'] });
    sessions[0].exit(0);
    await expect.poll(() => readRecord(objects, 'drover-command-')).toHaveProperty('soFar');
    expect(sessions).toHaveLength(1);
    expect(await runStep(kube, action)).toMatchObject({
      kind: 'succeeded',
      outputs: { execPods: ['a', 'b'] },
    });
    expect(sessions.map(({ pod }) => pod)).toEqual(['a', 'b']);
  });
});

describe('a command that is given up [S11.4]', () => {
  it.each([{}, { idempotent: true }])('is still read after the timeout, with %j', async (block) => {
    const { sessions, result } = await abortAtStart('timeout', exec(block));
    expect(result.message).toContain('may still be running');
    const state = () => Promise.race([sessions[0].closed.then(() => 'closed'), sleep(300, 'open')]);
    sessions[0].send(1, 'x'.repeat(1 << 20));
    expect(await state()).toBe('open');
    sessions[0].exit(0);
    await expect.poll(state).toBe('closed');
  });

  it('is read only within the limits of number and time', async () => {
    const drain = createDrain({ maxMs: 200, maxCommands: 2 });
    const closes: number[] = [];
    const ends = [0, 1, 2].map((index) => {
      let end: () => void;
      const closed = new Promise<{ isClean: boolean }>((resolve) => (end = () => resolve({ isClean: true })));
      if (index === 2) setTimeout(() => end(), 1);
      const close = () => {
        closes.push(index);
        end();
      };
      return drain({ closed, send: () => undefined, close });
    });
    expect(closes).toEqual([0]);
    expect(await Promise.all(ends)).toEqual(['closed', 'closed', 'ended']);
  });
});

function readRecord<T = FailureStreams>(objects: KubeObject[], prefix = 'drover-streams-'): T | undefined {
  const secret = objects.find(({ metadata }) => metadata.name.startsWith(prefix));
  const { 'record.json': json } = (secret?.data ?? {}) as Record<string, string>;
  return json === undefined ? undefined : (JSON.parse(Buffer.from(json, 'base64').toString()) as T);
}

describe('the output of a command [S11.15]', () => {
  const PASSWORD = 'k3Jx9QpLm2Vb7ZtR4wYc';
  const secret = {
    kind: 'Secret',
    metadata: { name: 'db', namespace: 'plans' },
    data: { password: btoa(PASSWORD), uri: btoa('postgres://u:a%zK1@db/shop') },
  };
  const secrets = {
    password: { secretKeyRef: { name: 'db', key: 'password' } },
    uri: { secretKeyRef: { name: 'db', key: 'uri' } },
  };
  const prints = (stderr: string, code = 1): Promise<PodApi> =>
    servePodApi([runningPod('a'), secret], (session: PodSession) => {
      session.send(2, stderr);
      session.exit(code);
    });

  it('is neither quoted nor stored after a success', async () => {
    const { kube, objects } = await prints('password=other', 0);
    expect((await runStep(kube, exec())).message).toBe('cli in pod plans/a exited with 0');
    expect(readRecord(objects)).toBeUndefined();
  });

  it('ends the message of a failure but not its Event, and its last 16 KiB are stored', async () => {
    const { kube, objects } = await prints(`${'a line\n'.repeat(300_000)}no space left\n`);
    const { message = '' } = await runStep(kube, exec());
    expect(message).toMatch(/exited with 1; last output: stderr "… \| a line .* no space left"$/);
    expect(withoutQuotedOutput(message)).toBe(
      'cli in pod plans/a exited with 1; its output is in the status',
    );
    const stderr = readRecord(objects)?.pods[0]?.stderr ?? '';
    expect([stderr.length, stderr.slice(-14)]).toEqual([16_384, 'no space left\n']);
  });

  it.each([
    [`LINE 1: CREATE ROLE repl PASSWORD '${PASSWORD.slice(0, 19)}...`, PASSWORD.slice(4, 12)],
    [`...${PASSWORD.slice(9)}';`, PASSWORD.slice(11)],
    ['invalid percent-encoded token: "a%zK1"', 'a%zK1'],
    ['cannot reach mysql://root:undeclared@db', 'undeclared'],
  ])('is redacted in %s', async (text, part) => {
    const { kube, objects } = await prints(text);
    const { message } = await runStep(kube, exec({}, { secrets }));
    for (const shown of [message, readRecord(objects)?.pods[0].stderr]) {
      expect(shown).toContain('[redacted]');
      expect(shown).not.toContain(part);
    }
  });

  it('is hidden if the action has secret outputs', async () => {
    const { kube, objects } = await prints('a token');
    expect((await runStep(kube, exec({}, { secretOutputs: { token: 'stdout' } }))).message).not.toContain(
      'a token',
    );
    expect(readRecord(objects)).toBeUndefined();
  });

  it('of a poll is only in its last message', async () => {
    const { kube, objects } = await prints('lag 500');
    const progress: string[] = [];
    const { message } = await runStep(
      kube,
      exec({ readOnly: true, until: 'exitCode == 0', interval: '200ms' }),
      {
        task: { timeoutMs: 300 },
        attempt: { reportProgress: (text) => progress.push(text) },
      },
    );
    expect([message, readRecord(objects)?.pods[0].stderr]).toEqual([
      expect.stringContaining('lag 500'),
      'lag 500',
    ]);
    expect(progress.join()).not.toContain('lag');
  });

  it('changes no result if it cannot be stored', async () => {
    const { kube } = await prints('broken');
    const create = () => Promise.reject(new Error('exceeded quota'));
    expect(await runStep({ ...kube, create }, exec({ readOnly: true }))).toMatchObject({
      reason: 'CommandFailed',
      message: expect.stringContaining('stderr "broken"'),
    });
  });
});
