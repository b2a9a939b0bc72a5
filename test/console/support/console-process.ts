/** Runs the console's bundle as a process, as `drover up` and the chart do. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createRandomKey } from '../../../components/console/server/auth/cipher.js';
import { createSignInLink } from '../../../components/console/server/sign-in-link.js';
import { freePort } from '../../../runtime/free-port.js';
import { poll } from '../../support/poll.js';

export type ConsoleProcess = Awaited<ReturnType<typeof startConsole>>;

/** @param flags without their dashes */
export async function startConsole(kubeconfig: string, flags: Record<string, string> = {}) {
  const key = createRandomKey();
  const keyFile = join(await mkdtemp(join(tmpdir(), 'console-')), 'key');
  await writeFile(keyFile, key);
  const all = {
    kubeconfig,
    port: String(await freePort()),
    'session-key': keyFile,
    'sign-in': 'link,token',
    ...flags,
  };
  const url = `http://127.0.0.1:${all.port}`;
  let child: ChildProcess;
  let output = '';
  const start = async () => {
    const args = Object.entries(all).map(([name, value]) => `--${name}=${value}`);
    child = spawn(process.execPath, ['dist/programs/console.js', ...args], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
    await poll(
      () =>
        fetch(url).then(
          ({ ok }) => ok,
          () => child.exitCode !== null,
        ),
      Boolean,
    );
    if (child.exitCode !== null) throw new Error(`the console exited: ${output}`);
  };
  await start();
  return {
    url,
    start,
    link: (path?: string) => createSignInLink({ url, key, path }),
    log: () => output,
    async kill() {
      if (child.kill('SIGKILL')) await once(child, 'exit');
    },
  };
}
