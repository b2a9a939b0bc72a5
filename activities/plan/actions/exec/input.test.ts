/** The parent shell of a command with input. This machine's shells stand in for those of a container. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import type { Action } from '../../../../api/plan/types.js';
import { RUN_AS_CHILD } from '../../../../kube/parent-shell.js';
import { runningPod, servePodApi } from '../../pods/testing/pod-api.js';
import type { PodSession } from '../../pods/testing/pod-api.js';
import { runStep } from '../../pods/testing/run-step.js';
import { closeServers } from '../http/testing/requests.js';

afterEach(closeServers);

type Answer = (session: PodSession) => void;
const exits =
  (code: number): Answer =>
  (session) =>
    session.exit(code);

const failsWith =
  (message: string): Answer =>
  (session) => {
    session.send(3, JSON.stringify({ status: 'Failure', message }));
    session.close();
  };

const runsHere =
  (env = {}): Answer =>
  (session) => {
    const [program, ...words] = session.url.searchParams.getAll('command');
    const { stdout, status } = spawnSync(program!, words, {
      env: { PATH: '/usr/bin:/bin', ...env },
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    session.send(1, stdout);
    session.exit(status!);
  };

const withInput = (command: string[]): Action => ({
  name: 'restore',
  type: 'Exec',
  exec: { pod: { selector: { matchLabels: { app: 'db' } } }, select: 'All', command, stdin: 'x' },
});

const programsOf = (sessions: PodSession[]) => sessions.map(({ url }) => url.searchParams.get('command'));

async function run(command: string[], onSearch: Answer, onCommand = onSearch, pods = ['a']) {
  const { kube, sessions } = await servePodApi(
    pods.map((name) => runningPod(name)),
    onCommand,
    onSearch,
  );
  const result = await runStep(kube, withInput(command));
  return { ...result, started: programsOf(sessions) };
}

describe.runIf(process.platform === 'linux')('a parent shell [S11.1]', () => {
  it('keeps the arguments', async () => {
    expect(await run(['printf', '[%s]', '$(id) *', ''], runsHere({ TEXT: 'a\nb.c=d' }))).toMatchObject({
      started: ['sh'],
      message: 'printf in pod plans/a exited with 0 (stdout: "[$(id) *][]")',
    });
  });

  it('keeps a variable whose name has a dot', async () => {
    expect(await run(['printenv', 'db.host'], runsHere({ 'db.host': 'west' }))).toMatchObject({
      started: ['sh'],
      message: 'printenv in pod plans/a exited with 0 (stdout: "west")',
    });
  });

  it.each([{}, { 'db.host': 'west' }])('keeps SHELLOPTS beside %j, and the exit code', async (env) => {
    const answer = runsHere({ SHELLOPTS: 'errexit:pipefail', ...env });
    const { message } = await run(['bash', '-c', '(exit 3) | cat; echo went on'], answer);
    expect(message).toContain('exited with 3');
  });

  it.each(['', 'true\n'])('leaves a program that consists of %j to the runtime', async (text) => {
    const folder = mkdtempSync(join(tmpdir(), 'drover-input-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = join(folder, 'restore.sh');
    writeFileSync(file, text, { mode: 0o755 });
    expect((await run([file], runsHere(), exits(1))).started).toEqual([file]);
  });

  it('traces no variable if sh is bash', () => {
    const result = spawnSync('bash', ['-c', RUN_AS_CHILD, 'sh', 'printenv', 'db.password'], {
      argv0: 'sh',
      env: { PATH: '/usr/bin:/bin', SHELLOPTS: 'xtrace', 'db.password': 'canary' },
      encoding: 'utf8',
    });
    expect(result).toMatchObject({ stdout: 'canary\n', stderr: '' });
  });

  it('leaves the name of a built-in command to the runtime', async () => {
    expect((await run(['export'], runsHere(), exits(1))).started).toEqual(['export']);
  });
});

describe('a command with input [S11.1]', () => {
  it('names every pod in which it ran without a shell', async () => {
    const { message, started } = await run(['cli'], exits(127), exits(0), ['a', 'b']);
    expect(started).toEqual(['cli', 'cli']);
    expect(message).toContain('stdin may have been cut in a, b,');
  });

  it.each([
    ['runc', 'unable to start container process: exec: "sh": executable file not found in $PATH'],
    ['crun', 'executable file `sh` not found in $PATH'],
  ])('runs directly, with a warning, if %s finds no shell', async (_, error) => {
    const { message, started } = await run(['cli'], failsWith(error), exits(0));
    expect(started).toEqual(['cli']);
    expect(message).toContain('stdin may have been cut in a,');
  });

  it.each<[string, Answer]>([
    ['does not reach the node', failsWith('error dialing backend: EOF')],
    ['is lost', (session) => session.breakConnection()],
    ['is killed', exits(137)],
    ['prints nothing', exits(0)],
  ])('does not start if the search for a shell %s', async (_, onSearch) => {
    expect(await run(['cli'], onSearch)).toMatchObject({
      kind: 'retry',
      reason: 'CommandNotStarted',
      started: [],
    });
  });

  it.each([
    { code: 403, started: ['cli'], kind: 'succeeded', text: 'stdin may have been cut in a,' },
    { code: 422, started: ['cli'], kind: 'succeeded', text: 'stdin may have been cut in a,' },
    { code: 429, started: [], kind: 'retry', text: 'the reason' },
    { code: 500, started: [], kind: 'retry', text: 'the reason' },
  ])('starts $started if the search for a shell gets status $code', async ({ code, started, kind, text }) => {
    const api = await servePodApi([runningPod('a')], exits(0));
    api.shellSearchRefusal = { code, message: 'the reason' };
    expect(await runStep(api.kube, withInput(['cli']))).toMatchObject({
      kind,
      message: expect.stringContaining(text),
    });
    expect(programsOf(api.sessions)).toEqual(started);
  });

  it('does not start if the attempt ends while the search for a shell is silent', async () => {
    const limit = new AbortController();
    const { kube, sessions } = await servePodApi([runningPod('a')], exits(0), () => limit.abort());
    const result = await runStep(kube, withInput(['cli']), { attempt: { signal: limit.signal } });
    expect(result).toEqual({
      kind: 'interrupted',
      effect: 'None',
      message: 'cli in pod plans/a did not start',
    });
    expect(sessions).toEqual([]);
  });
});
