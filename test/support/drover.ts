/** Runs the CLI as a user would, in a separate process against this test file's stack. */
import { spawn } from 'node:child_process';
import { servers } from './servers.js';

/** A command's exit code and output. */
export interface Ended {
  code: number | null;
  out: string;
  err: string;
}

/** Runs a command and waits for it to exit. */
export const drover = (...args: string[]): Promise<Ended> => droverIn(servers.dataDir, ...args);

/** Runs a command against another data directory. */
export function droverIn(dataDir: string, ...args: string[]): Promise<Ended> {
  const child = spawn(process.execPath, ['bin/drover.js', ...args, '--data-dir', dataDir], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, NO_COLOR: '1', KUBECONFIG: '/nowhere' },
  });
  const said = { out: '', err: '' };
  child.stdout.on('data', (chunk: Buffer) => (said.out += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => (said.err += chunk.toString()));
  return new Promise((resolve) => child.once('close', (code) => resolve({ code, ...said })));
}
