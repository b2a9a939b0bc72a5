import { spawn } from 'node:child_process';

/** A command's exit code and output. */
export interface CliResult {
  code: number | null;
  out: string;
  err: string;
}

/** Runs the CLI as a user would, in a separate process, and waits for it to exit. */
export function droverIn(dataDir: string, ...args: string[]): Promise<CliResult> {
  const child = spawn(process.execPath, ['bin/drover.js', ...args, '--data-dir', dataDir], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, NO_COLOR: '1', KUBECONFIG: '/nowhere' },
  });
  const output = { out: '', err: '' };
  child.stdout.on('data', (chunk: Buffer) => (output.out += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => (output.err += chunk.toString()));
  return new Promise((resolve) => child.once('close', (code) => resolve({ code, ...output })));
}
