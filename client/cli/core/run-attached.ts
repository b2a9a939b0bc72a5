import { spawn } from 'node:child_process';
import { constants } from 'node:os';

/** Shells report a process killed by a signal as this number plus the signal number. */
const SIGNAL_BASE = 128;

/** Runs a program on this terminal and returns its exit code. The terminal delivers Ctrl-C to it; SIGTERM is forwarded. */
export async function runAttached(path: string, args: string[], env: NodeJS.ProcessEnv): Promise<number> {
  const child = spawn(path, args, { stdio: 'inherit', env });
  const ignore = (): void => undefined;
  const forward = (): void => void child.kill('SIGTERM');
  process.on('SIGINT', ignore).on('SIGTERM', forward);
  try {
    return await new Promise<number>((resolve, reject) => {
      child.once('error', reject);
      child.once('exit', (code, signal) => {
        resolve(code ?? SIGNAL_BASE + (signal === null ? 0 : constants.signals[signal]));
      });
    });
  } finally {
    process.off('SIGINT', ignore).off('SIGTERM', forward);
  }
}
