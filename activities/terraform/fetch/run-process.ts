import { spawn } from 'node:child_process';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import { NotFetched } from './not-fetched.js';

/** Only the end of the error output is kept. */
const MAX_ERROR_LENGTH = 16_000;
const MAX_OUTPUT_BYTES = 64 * 1024 ** 2;

/** Runs a process to completion. Aborting the signal kills its whole process group. */
export async function runProcess(
  program: string,
  args: string[],
  { env, folder, signal }: { env: Record<string, string>; folder: string; signal: AbortSignal },
): Promise<{ code: number; out: string; err: string }> {
  signal.throwIfAborted();
  const child = spawn(program, args, { env, cwd: folder, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
  const out: Buffer[] = [];
  let outBytes = 0;
  let err = '';
  child.stdout.on('data', (chunk: Buffer) => {
    outBytes += chunk.length;
    if (outBytes <= MAX_OUTPUT_BYTES) out.push(chunk);
  });
  child.stderr.on('data', (chunk: Buffer) => (err = (err + chunk.toString()).slice(-MAX_ERROR_LENGTH)));
  const end = (): void => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
    } catch {
      // The process has already exited.
    }
  };
  signal.addEventListener('abort', end, { once: true });
  try {
    const code = await new Promise<number>((resolve, reject) => {
      child.once('error', (error) =>
        reject(new NotFetched(`${program} cannot be started: ${error.message}`)),
      );
      child.once('close', (exit) => resolve(exit ?? -1));
    });
    signal.throwIfAborted();
    if (outBytes > MAX_OUTPUT_BYTES)
      throw new OperationRefused({
        reason: 'TooLarge',
        message: `the repository's listing has ${outBytes} bytes; the limit is ${MAX_OUTPUT_BYTES}`,
      });
    return { code, out: Buffer.concat(out).toString('utf8'), err };
  } finally {
    signal.removeEventListener('abort', end);
  }
}
