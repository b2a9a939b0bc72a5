/** The parent shell of a command with input. This machine's shells stand in for those of a container. */
import { spawnSync } from 'node:child_process';
import {
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import type { Action } from '../../../../api/plan/types.js';
import { FIND_PROGRAM } from '../../../../kube/pods/find-program.js';
import { RUN_AS_CHILD } from '../../../../kube/pods/parent-shell.js';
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
  (env = {}, cwd?: string): Answer =>
  (session) => {
    const [program, ...words] = session.url.searchParams.getAll('command');
    const { stdout, status } = spawnSync(program!, words, {
      env: { PATH: '/usr/bin:/bin', ...env },
      cwd,
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    session.send(1, stdout);
    session.exit(status ?? 137);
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

function writeProgram(text: string | Buffer) {
  const folder = mkdtempSync(join(tmpdir(), 'drover-input-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'restore.sh');
  writeFileSync(file, text, { mode: 0o755 });
  return file;
}

/** For a 64-bit program with a dynamic loader. */
function findLoaderEntry(elf: Buffer) {
  let entry = elf.readUInt32LE(32);
  while (elf.readUInt32LE(entry) !== 3) entry += 56;
  return entry;
}

const findProgram = (path: string) =>
  spawnSync('sh', ['-c', FIND_PROGRAM, 'sh', path], { encoding: 'utf8' }).stdout.split('\0').slice(0, -1);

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

  it.each(['', 'true\n', 'SELF=1\n', ' #!/bin/sh\n', '\0#!/bin/sh\n'])(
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

  it.each<[string, (elf: Buffer, loader: number) => Buffer]>([
    ['is cut in its header', (elf) => elf.subarray(0, 30)],
    ['is cut in its program headers', (elf) => elf.subarray(0, 64 + 56 * elf.readUInt16LE(56) - 1)],
    ['is an object file', (elf) => elf.fill(1, 16, 17)],
    ['is for another processor', (elf) => elf.fill(2, 18, 19)],
    ['has its program headers at offset -1', (elf) => elf.fill(255, 32, 40)],
    ['has program headers of the wrong size', (elf) => elf.fill(32, 54, 55)],
    ['has no program headers', (elf) => elf.fill(0, 56, 58)],
    ['has an empty path to its loader', (elf, loader) => elf.fill(0, loader + 32, loader + 40)],
    ['has a cut path to its loader', (elf, loader) => elf.fill(5, loader + 32, loader + 33)],
  ])('refuses an ELF program or interpreter that %s', async (_, damage) => {
    // With these bytes, a shell that reads the file as code ignores the failure of its first line.
    const elf = readFileSync('/bin/true').fill('&#', 24, 26);
    const broken = writeProgram(damage(elf, findLoaderEntry(elf)));
    for (const file of [broken, writeProgram(`#!${broken}\ntrue\n`)])
      expect(await run([file], runsHere())).toMatchObject(refusal(`${broken} is damaged`));
  });

  it.each([
    ['a NUL', '#!/bin/sh\0 -n', 'has a NUL'],
    ['128 bytes', `#!${'/bin/sh'.padStart(126, '/')}`, 'over 127 bytes'],
  ])('refuses a #! line with %s', async (_, line, text) => {
    const script = writeProgram(`${line}\necho ran\n`);
    expect(await run([script], runsHere())).toMatchObject(refusal(text));
  });

  it.each([
    ['a #! line of 127 bytes', `#!${'/bin/sh'.padStart(125, '/')}\necho ran\n`],
    ['binary data after its code', '#!/bin/sh\necho ran\nexit\n\0\0'],
  ])('runs a script with %s', async (_, text) => {
    expect((await run([writeProgram(text)], runsHere())).message).toContain('exited with 0 (stdout: "ran")');
  });

  it('reads one line of a script that is not UTF-8 if sh is bash', () => {
    const script = writeProgram('');
    writeFileSync(Buffer.from(`${script}\xE9`, 'latin1'), '#!/bin/sh\n', { mode: 0o755 });
    writeFileSync(script, `#!${script}\xE9\nsecond\n`, 'latin1');
    const { stdout } = spawnSync('bash', ['-c', FIND_PROGRAM, 'sh', script], {
      argv0: 'sh',
      env: { PATH: '/usr/bin:/bin', LANG: 'C.UTF-8' },
      encoding: 'utf8',
    });
    expect(stdout).toContain(`\0${script}\0`);
  });

  it('starts no script whose interpreter has a path that is not UTF-8', async () => {
    const script = writeProgram('');
    writeFileSync(Buffer.from(`${script}\xE9`, 'latin1'), '#!/bin/sh\n', { mode: 0o755 });
    writeFileSync(script, `#!${script}\xE9\n`, 'latin1');
    expect(await run([script], runsHere())).toMatchObject(refusal('is not UTF-8'));
  });

  it('fails for a script that is still being written', async () => {
    const script = writeProgram('#!/bin/sh\necho half\n');
    const writer = openSync(script, 'a');
    onTestFinished(() => closeSync(writer));
    expect((await run([script], runsHere())).message).toContain('exited with 126');
  });

  it.each(['', 'echo ran\n', '\x7FELF&#'])(
    'fails for a script that becomes %j after the search',
    async (text) => {
      const script = writeProgram('#!/bin/sh\n');
      const { message } = await run([script], runsHere(), (session) => {
        writeFileSync(script, text);
        runsHere()(session);
      });
      expect(message).toMatch(/exited with 126$/);
    },
  );

  it.each(['script', 'interpreter'] as const)('fails if the %s changes after the start', async (changed) => {
    const interpreter = writeProgram('#!/bin/sh\necho ran; echo >> "$2"\n');
    const files = { interpreter, script: writeProgram(`#!${interpreter}\n`) };
    const { message } = await run([files.script, files[changed]], runsHere());
    expect(message).toContain('exited with 126 (stdout: "ran")');
  });

  it.each([
    ['ln -sfn v2 current; ln -sfn v1 current', 126],
    ['mv v1 old; mv old v1', 126],
    ['touch v1/log', 0],
    ['touch log', 0],
  ])('answers "%s" on the way to the program with exit code %i', async (change, code) => {
    // Other tests change the temporary directory, so the folder that this one changes is not directly in it.
    const folder = join(dirname(writeProgram('')), 'app');
    mkdirSync(join(folder, 'v1'), { recursive: true });
    writeFileSync(join(folder, 'v1/restore'), `#!/bin/sh\n${change}; echo ran\n`, { mode: 0o755 });
    symlinkSync('v1', join(folder, 'current'));
    symlinkSync('current/restore', join(folder, 'restore'));
    const { message } = await run([join(folder, 'restore')], runsHere({}, folder));
    expect(message).toContain(`exited with ${code} (stdout: "ran")`);
  });

  it.each([
    ['touch log', 0],
    ['mv ../work ../old; mv ../old ../work', 126],
  ])('answers "%s" in a program above the working directory with exit code %i', async (change, code) => {
    const folder = join(dirname(writeProgram(`#!/bin/sh\n${change}; echo ran\n`)), 'work');
    mkdirSync(folder);
    const { message } = await run(['../restore.sh'], runsHere({}, folder));
    expect(message).toContain(`exited with ${code} (stdout: "ran")`);
  });

  it('fails if a link into /proc on the way to the program is swapped', async () => {
    const folder = dirname(writeProgram('#!/bin/sh\nmv self old; mv old self; echo ran\n'));
    symlinkSync('/proc/self', join(folder, 'self'));
    const { message } = await run(['self/cwd/restore.sh'], runsHere({}, folder));
    expect(message).toContain('exited with 126 (stdout: "ran")');
  });

  it.each(['/proc/self', '//proc/self', '/proc/thread-self'])('runs a program through %s', async (self) => {
    expect(await run([`${self}/root/bin/true`], runsHere())).toMatchObject({ kind: 'succeeded' });
  });

  it.each([
    // The subshell ends as it does when it cannot fork.
    ['cat', 'kill -9 $PPID'],
    ['cat', 'exit 127'],
    ['cat', 'echo the first line of the input'],
    ['tr', 'case $1 in -d) exec head -c 9 ;; esac; exec /usr/bin/tr "$@"'],
    ['tr', 'case $1 in 0-9*) exec /usr/bin/tr "$@" ;; esac; exit 1'],
  ])('does not start the command if %s fails with "%s"', async (tool, code) => {
    const folder = dirname(writeProgram(''));
    const data = join(folder, 'data');
    writeFileSync(data, 'kept');
    writeFileSync(join(folder, tool), `#!/bin/sh\n${code}\n`, { mode: 0o755 });
    const result = await run(
      ['dd', `of=${data}`],
      runsHere(),
      runsHere({ PATH: `${folder}:/usr/bin:/bin`, 'db.host': 'west' }),
    );
    expect(result).toMatchObject({ kind: 'failed', reason: 'CommandFailed' });
    expect(readFileSync(data, 'utf8')).toBe('kept');
  });

  it('fails rather than changes a variable that it cannot restore', async () => {
    expect((await run(['true'], runsHere({ 'db.key': 'a\x01b' }))).message).toContain('exited with 126');
    expect(await run(['true'], runsHere({ PROMPT: 'a\x01b' }))).toMatchObject({ kind: 'succeeded' });
  });

  it('has no number that pgrep -f could take for a port', () => {
    const { stdout } = spawnSync('sh', ['-c', FIND_PROGRAM, 'sh', '/bin/true'], { encoding: 'utf8' });
    expect(stdout).toContain('/bin/true\0');
    expect(RUN_AS_CHILD + stdout).not.toMatch(/\d{4}/);
  });

  it('fails for a script that is cut after a space in its #! line', async () => {
    expect(await run([writeProgram('#!/bin/sh ')], runsHere())).toMatchObject({ reason: 'CommandFailed' });
  });

  it.each(['', '.'])('refuses a program that the PATH entry %j finds first', async (entry) => {
    const [here, later] = [1, 2].map(() => dirname(writeProgram('#!/bin/sh\n')));
    const answer = runsHere({ PATH: `${entry}:${later}:/usr/bin:/bin` }, here);
    expect(await run(['restore.sh'], answer)).toMatchObject(refusal('PATH finds ./restore.sh'));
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

  it('keeps the locale, and a variable that is not valid in it, if sh is bash', () => {
    const withValue = String.raw`exec env "db.host=$(printf '\134\351\134')" LC_ALL=C.UTF-8 bash --posix -c "$@"`;
    const command = [RUN_AS_CHILD, 'sh', ...findProgram('/usr/bin/printenv'), 'db.host', 'LC_ALL'];
    const { stdout } = spawnSync('sh', ['-c', withValue, 'sh', ...command], { encoding: 'latin1' });
    expect(stdout).toBe('\\\xE9\\\nC.UTF-8\n');
  });

  it('traces no variable if sh is bash', () => {
    const program = findProgram('/usr/bin/printenv');
    const result = spawnSync('bash', ['-c', RUN_AS_CHILD, 'sh', ...program, 'db.password'], {
      argv0: 'sh',
      env: { PATH: '/usr/bin:/bin', SHELLOPTS: 'xtrace', 'db.password': 'canary' },
      encoding: 'utf8',
    });
    expect(result).toMatchObject({ stdout: 'canary\n', stderr: '+ set +amvx\n' });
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

  it.each([
    { code: 126, more: { successCodes: [126] }, kind: 'failed' },
    { code: 137, more: { successCodes: [137] }, kind: 'failed' },
    { code: 126, more: { readOnly: true, until: 'stdout == ""' }, kind: 'failed' },
    { code: 126, more: { successCodes: [126], directStdin: true }, kind: 'succeeded' },
    { code: 126, more: { successCodes: [126], stdin: '' }, kind: 'succeeded' },
  ])('has $kind with exit code $code and $more', async ({ code, more, kind }) => {
    const { kube } = await servePodApi([runningPod('a')], exits(code));
    expect(await runStep(kube, withInput(['cli'], more), { task: { timeoutMs: 1 } })).toMatchObject({
      kind,
      message: expect.stringContaining(`exited with ${code}`),
    });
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

  it('does not suggest directStdin if RBAC forbids every command', async () => {
    const api = await servePodApi([runningPod('a')], exits(0));
    api.shellSearchRefusal = { code: 403, message: 'User "ana" cannot create resource "pods/exec"' };
    const { message } = await runStep(api.kube, withInput(['cli']));
    expect(message).toContain('pods/exec');
    expect(message).not.toContain('directStdin');
  });

  it('runs once, in the second attempt, if the first stalls in the search for a shell [S11.5]', async () => {
    const searches: PodSession[] = [];
    const { kube, sessions } = await servePodApi([runningPod('a')], exits(0), (session) => {
      session.send(1, '/bin/cli\0');
      if (searches.push(session) > 1) session.exit(0);
    });
    const first = runStep(kube, withInput(['cli']));
    await expect.poll(() => searches.length, { timeout: 10_000 }).toBe(1);
    expect(await runStep(kube, withInput(['cli']))).toMatchObject({ kind: 'succeeded' });
    searches[0]!.exit(0);
    expect(await first).toMatchObject({ kind: 'retry', reason: 'Conflict' });
    expect(sessions).toHaveLength(1);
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
