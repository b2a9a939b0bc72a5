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

const withInput = (command: string[], more = {}): Action => ({
  name: 'restore',
  type: 'Exec',
  exec: { pod: { selector: { matchLabels: { app: 'db' } } }, select: 'All', command, stdin: 'x', ...more },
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

function writeProgram(text: string) {
  const folder = mkdtempSync(join(tmpdir(), 'drover-input-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'restore.sh');
  writeFileSync(file, text, { mode: 0o755 });
  return file;
}

const refusal = (text: string) => ({
  kind: 'failed',
  reason: 'CommandNotStarted',
  effect: 'None',
  message: expect.stringContaining(text),
  started: [],
});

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

  it.each(['', 'true\n', 'SELF=1\n', ' #!/bin/sh\n'])(
    'refuses a program or interpreter that consists of %j',
    async (text) => {
      const broken = writeProgram(text);
      const script = writeProgram(`#!${broken}\ntrue\n`);
      for (const file of [broken, script, writeProgram(`#! ${script} -e\n`)])
        expect(await run([file], runsHere())).toMatchObject(refusal(`${broken} is`));
    },
  );

  it.each(['#!/bin/sh', '#! /bin/sh\t-e', '#!/usr/bin/env sh'])(
    'runs a script that starts with %j',
    async (line) => {
      const { message } = await run([writeProgram(`${line}\necho ran\n`)], runsHere());
      expect(message).toContain('exited with 0 (stdout: "ran")');
    },
  );

  it('does not run a script as shell code if its interpreter is a damaged ELF file', async () => {
    const script = writeProgram(`#!${writeProgram('\x7FELF\x02\x01\x01\0')}\ntrue\n`);
    expect(await run([script], runsHere())).toMatchObject({ kind: 'failed', reason: 'CommandFailed' });
  });

  it('passes the rest of a #! line as one argument', async () => {
    const script = writeProgram('#! /usr/bin/printf  [%s] * \n');
    expect((await run([script, 'a'], runsHere())).message).toContain(`"[${script}] *[a] *"`);
  });

  it('refuses a script with Windows line endings', async () => {
    const script = writeProgram('#!/bin/sh\r\ntrue\r\n');
    expect(await run([script], runsHere())).toMatchObject(refusal(`${script} has Windows line endings`));
  });

  it('leaves a Windows line ending after an option to the interpreter', async () => {
    const script = writeProgram('#!/bin/echo -w\r\n');
    expect(await run([script], runsHere())).toMatchObject({ kind: 'succeeded' });
  });

  it('refuses a script that is its own interpreter', async () => {
    const script = writeProgram('');
    writeFileSync(script, `#!${script}\n`);
    expect(await run([script], runsHere())).toMatchObject(refusal('too many nested interpreters'));
  });

  it('traces no variable if sh is bash', () => {
    const result = spawnSync('bash', ['-c', RUN_AS_CHILD, 'sh', 'printenv', 'db.password'], {
      argv0: 'sh',
      env: { PATH: '/usr/bin:/bin', SHELLOPTS: 'xtrace', 'db.password': 'canary' },
      encoding: 'utf8',
    });
    expect(result).toMatchObject({ stdout: 'canary\n', stderr: '' });
  });

  it('refuses the name of a built-in command', async () => {
    expect(await run(['export'], runsHere())).toMatchObject(refusal('not found in $PATH'));
  });
});

describe('a command with input [S11.1]', () => {
  it('runs without a shell if directStdin is set', async () => {
    const { kube, sessions } = await servePodApi([runningPod('a')], exits(0), exits(127));
    expect(await runStep(kube, withInput(['cli'], { directStdin: true }))).toMatchObject({
      kind: 'succeeded',
    });
    expect(programsOf(sessions)).toEqual(['cli']);
  });

  it('starts in no pod if the second has no shell', async () => {
    const onSearch: Answer = (session) => {
      if (session.url.pathname.includes('/pods/b/')) return session.exit(127);
      session.send(1, '/bin/cli\0');
      session.exit(0);
    };
    expect(await run(['cli'], onSearch, exits(0), ['a', 'b'])).toMatchObject(
      refusal('cli in pod plans/b did not start'),
    );
  });

  it.each([
    ['runc', 'unable to start container process: exec: "sh": executable file not found in $PATH'],
    ['crun', 'executable file `sh` not found in $PATH'],
  ])('does not start if %s finds no shell', async (_, error) => {
    expect(await run(['cli'], failsWith(error), exits(0))).toMatchObject(refusal('set exec.directStdin'));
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
    { code: 403, kind: 'failed', text: '(the reason); if only the shell' },
    { code: 422, kind: 'failed', text: '(the reason); if only the shell' },
    { code: 429, kind: 'retry', text: 'the reason' },
    { code: 500, kind: 'retry', text: 'the reason' },
  ])('does not start if the search for a shell gets status $code', async ({ code, kind, text }) => {
    const api = await servePodApi([runningPod('a')], exits(0));
    api.shellSearchRefusal = { code, message: 'the reason' };
    expect(await runStep(api.kube, withInput(['cli']))).toMatchObject({
      kind,
      message: expect.stringContaining(text),
    });
    expect(api.sessions).toEqual([]);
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
