/** A command with input. This machine's shells stand in for those of a container. */
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import type { Action } from '../../../../api/plan/types.js';
import { runningPod, servePodApi } from '../../pods/testing/pod-api.js';
import type { PodSession } from '../../pods/testing/pod-api.js';
import { runStep } from '../../pods/testing/run-step.js';
import { closeServers } from '../http/testing/requests.js';

afterEach(closeServers);

const SHELLS = [['dash'], ['bash', '--norc', '--posix'], ['busybox', 'sh']].filter(
  ([program, ...words]) =>
    process.platform === 'linux' && spawnSync(program, [...words, '-c', ':']).status === 0,
);

/** @param options.cutAfter the input ends after this many bytes, as when a connection is lost */
const runsIn =
  ([program = 'sh', ...own]: string[], { env = {}, cutAfter = Infinity } = {}) =>
  (session: PodSession) => {
    const words = session.url.searchParams.getAll('command').slice(1);
    const child = spawn(program, [...own, ...words], { env: { PATH: '/usr/bin:/bin', ...env } });
    let left = cutAfter;
    child.stdin.on('error', () => undefined);
    session.onData((_, data) => {
      if (left > 0) child.stdin.write(data.subarray(0, left));
      if ((left -= data.length) <= 0) child.stdin.end();
    });
    child.stdout.on('data', (data: Buffer) => session.send(1, data));
    child.stderr.on('data', (data: Buffer) => session.send(2, data));
    child.on('close', (code) => session.exit(code ?? 137));
  };

const withInput = (command: string[], more = {}): Action => ({
  name: 'restore',
  type: 'Exec',
  exec: { pod: { name: 'a' }, command, stdin: 'x', ...more },
  outputs: { stdout: 'stdout', stderr: 'stderr' },
});

async function run(answer: (session: PodSession) => void, command: string[], more = {}) {
  const { kube } = await servePodApi([runningPod('a')], answer);
  const result = await runStep(kube, withInput(command, more));
  return { ...result, values: 'outputs' in result ? result.outputs?.values : undefined };
}

const refusal = (text: string) => ({
  kind: 'failed',
  reason: 'CommandNotStarted',
  effect: 'None',
  message: expect.stringContaining(text),
});

describe.each(SHELLS.map((shell) => ({ shell, name: shell[0] })))(
  'input through $name [S11.1]',
  ({ shell }) => {
    const here = runsIn(shell);

    it('arrives unchanged, with every byte and its last newlines', async () => {
      const stdin = `${String.fromCharCode(...Array(256).keys())} \\c \\0101 %s \u00001 '€😀'\n\n`;
      const { values } = await run(runsIn(shell, { env: { LC_ALL: 'C.UTF-8' } }), ['base64', '-w0'], {
        stdin,
      });
      expect(values).toEqual({ stdout: Buffer.from(stdin).toString('base64'), stderr: '' });
    });

    it.each([
      ['reads all', 'wc -c', '260000'],
      ['reads only a part', 'head -c 3', 'xxx'],
      ['signals its process group', 'trap "" TERM; kill -TERM 0 && wc -c', '260000'],
    ])('ends a command with much input that %s', async (_, code, stdout) => {
      const { values } = await run(here, ['sh', '-c', code], { stdin: 'x'.repeat(260_000) });
      expect(values).toEqual({ stdout, stderr: '' });
    });

    it('starts no command if it is cut', async () => {
      const folder = mkdtempSync(join(tmpdir(), 'drover-input-'));
      onTestFinished(() => rmSync(folder, { recursive: true }));
      const file = join(folder, 'ran');
      const result = await run(runsIn(shell, { cutAfter: 20 }), ['touch', file], {
        stdin: 'a line\n'.repeat(9),
      });
      expect(result).toMatchObject(refusal('the input is incomplete'));
      expect(existsSync(file)).toBe(false);
    });

    it('fails a command whose input ends early because its writer is killed', async () => {
      const killWriter =
        'for one in $(cat /proc/$PPID/task/*/children); do [ $one = $$ ] || kill -9 $one; done';
      const result = await run(here, ['sh', '-c', `${killWriter}; wc -c`], { stdin: 'x'.repeat(260_000) });
      expect(result).toMatchObject({
        kind: 'failed',
        reason: 'CommandFailed',
        outputs: { exec: { exitCode: 137 } },
      });
    });

    it('keeps the arguments', async () => {
      expect((await run(here, ['printf', '[%s]', '$(id) *', ''])).values?.stdout).toBe('[$(id) *][]');
    });

    it('keeps variables, and neither traces nor exports the input', async () => {
      const env = { 'db.host': 'west\n*', SHELLOPTS: 'allexport:errexit:pipefail', TEXT: 'a\nb.c=d' };
      const { values } = await run(runsIn(shell, { env }), ['env'], { stdin: 'hunter2' });
      for (const [name, value] of Object.entries(env)) expect(values?.stdout).toContain(`${name}=${value}`);
      expect(JSON.stringify(values)).not.toMatch(/hunter2|drover_/);
    });

    it.each([
      ['no-such-program', 'executable file not found in $PATH'],
      ['cd', 'executable file not found in $PATH'],
      ['/etc/passwd', '/etc/passwd is missing or not executable'],
    ])('reports that %s did not start', async (program, why) => {
      expect(await run(here, [program])).toMatchObject(refusal(why));
    });

    it('takes no exit code above 125 for a success', async () => {
      const exits = (code: number) => run(here, ['sh', '-c', `exit ${code}`], { successCodes: [code] });
      expect([await exits(125), await exits(126)]).toMatchObject([
        { kind: 'succeeded' },
        { kind: 'failed', reason: 'CommandFailed', effect: 'Done' },
      ]);
    });
  },
);

describe('a command that the runtime cannot start', () => {
  const RUNC = (program: string) =>
    `exec failed: unable to start container process: exec: "${program}": executable file not found in $PATH`;
  const exitsWith = (code: number, stderr: string) => (session: PodSession) => {
    session.send(2, stderr);
    session.exit(code);
  };
  const onContainerd = (program: string) => (session: PodSession) => {
    session.send(
      3,
      JSON.stringify({ status: 'Failure', message: `OCI runtime exec failed: ${RUNC(program)}: unknown` }),
    );
    session.close();
  };
  const onRunc = (program: string) =>
    exitsWith(255, `time="2026-01-01T00:00:00Z" level=error msg=${JSON.stringify(RUNC(program))}\n`);
  const onCrun = (program: string) =>
    exitsWith(1, `executable file \`${program}\` not found in $PATH: No such file or directory\n`);
  const poll = { stdin: undefined, readOnly: true, until: 'exitCode != 0' };

  it.each([onContainerd, onRunc, onCrun])(
    'has not started, whatever its condition accepts %#',
    async (fails) => {
      expect(await run(fails('pgrep'), ['pgrep', 'writer'], poll)).toMatchObject(
        refusal('not found in $PATH'),
      );
      expect(await run(fails('sh'), ['psql'])).toMatchObject(refusal('set exec.directStdin'));
    },
  );

  it('is not confused with one that relays such an error', async () => {
    const relayed = exitsWith(1, `error: Internal error occurred: OCI runtime exec failed: ${RUNC('sh')}\n`);
    expect(await run(relayed, ['sh', '-c', 'kubectl exec db -- sh'], poll)).toMatchObject({
      kind: 'succeeded',
    });
    expect(await run(onRunc('psql'), ['kubectl', 'exec', 'db', 'psql'], poll)).toMatchObject({
      kind: 'succeeded',
    });
  });

  it.each([
    [500, 'container is not created or running', {}, 'retry', 'is not created'],
    [403, 'User "plan" cannot get resource "pods/exec"', {}, 'failed', 'did not start: User'],
    [403, 'upgrade_failed', { directStdin: true }, 'failed', 'refuses SPDY'],
  ])('explains status %i (%s)', async (code, message, more, kind, text) => {
    const api = await servePodApi([runningPod('a')], (session) => session.exit(0));
    api.refusal = { code, message };
    const result = await runStep(api.kube, withInput(['psql'], more));
    expect(result).toMatchObject({ kind, message: expect.stringContaining(text) });
    expect(result).not.toMatchObject({ effect: 'Unknown' });
  });
});
