import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { packageRoot } from '../runtime/package-root.js';

/**
 * Runs the CLI on this terminal and returns its exit code. It starts the bundle directly: in a checkout, the launcher
 * would rebuild in the middle of the demo if a source file was edited.
 *
 * @param program how the user calls the CLI; its hints then use the same name
 * @param signal stops the command, as Ctrl-C does
 */
export async function runCli(program: string, args: string[], signal?: AbortSignal): Promise<number> {
  const bundle = pathToFileURL(join(packageRoot(), 'dist', 'programs', 'drover.js')).href;
  const script = `import(${JSON.stringify(bundle)}).then(({ main }) => main(process))`;
  const name = program === 'kubectl dr' ? 'kubectl-dr' : 'drover';
  const child = spawn(process.execPath, ['--eval', script, name, ...args], { stdio: 'inherit' });
  // The terminal has delivered a Ctrl-C to the child already, and a second signal would skip its cleanup.
  const stop = (): void => void (signal?.reason === 'SIGTERM' && child.kill('SIGTERM'));
  signal?.addEventListener('abort', stop);
  try {
    const [code] = (await once(child, 'exit')) as [number | null];
    return code ?? 1;
  } finally {
    signal?.removeEventListener('abort', stop);
  }
}
