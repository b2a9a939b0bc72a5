/** Runs the console's bundle as a process, for tests and benchmarks. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createRandomKey } from '../components/console/server/auth/cipher.js';
import { createSignInLink } from '../components/console/server/sign-in-link.js';
import { reservePort } from './test-port.js';
import { packageRoot } from '../runtime/package-root.js';

export interface ConsoleProcess {
  url: string;
  pid(): number;
  link(path?: string): string;
  /** Everything that the console has logged. */
  log(): string;
  kill(): Promise<void>;
  /** Starts it again after {@link kill}, with the same port and key. */
  start(): Promise<void>;
}

/** @param flags without their dashes */
export async function startConsole(
  kubeconfig: string,
  flags: Record<string, string> = {},
): Promise<ConsoleProcess> {
  const key = createRandomKey();
  const keyFile = join(await mkdtemp(join(tmpdir(), 'console-')), 'key');
  await writeFile(keyFile, key);
  const all = {
    kubeconfig,
    port: String(await reservePort()),
    'session-key': keyFile,
    'sign-in': 'link,token',
    ...flags,
  };
  const args = [
    join(packageRoot(), 'dist/programs/console.js'),
    ...Object.entries(all).map(([name, value]) => `--${name}=${value}`),
  ];
  const url = `http://127.0.0.1:${all.port}`;
  let child: ChildProcess | undefined;
  let output = '';
  const start = (): Promise<void> =>
    new Promise((resolve, reject) => {
      child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
      child.once('exit', () => reject(new Error(`the console exited: ${output}`)));
      child.stdout?.on('data', (chunk: Buffer) => {
        output += chunk.toString();
        if (chunk.includes('serving the console')) resolve();
      });
    });
  await start();
  return {
    url,
    start,
    pid: () => child?.pid ?? 0,
    link: (path) => createSignInLink({ url, key, path }),
    log: () => output,
    async kill() {
      if (child?.kill('SIGKILL') === true) await once(child, 'exit');
    },
  };
}
