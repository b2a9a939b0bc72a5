import { execFile } from 'node:child_process';
import { findPrograms } from '../../local/binaries/binaries.js';

/** Prometheus's tool for checking metrics and rules. */
export interface Promtool {
  /** @param input text for standard input */
  run(args: readonly string[], input?: string): Promise<{ code: number; text: string }>;
}

/**
 * Finds, downloads or builds promtool.
 * @throws Error with a one-line message if it is unavailable
 */
export async function openPromtool(): Promise<Promtool> {
  const { promtool } = await findPrograms({ names: ['promtool'], progress: () => undefined });
  return {
    run: (args, input = '') =>
      new Promise((resolve, reject) => {
        const child = execFile(promtool.path, args, { maxBuffer: 64 << 20 }, (error, stdout, stderr) => {
          const code = error === null ? 0 : error.code;
          if (typeof code === 'number') resolve({ code, text: stdout + stderr });
          else reject(error ?? new Error('promtool did not exit'));
        });
        child.stdin?.on('error', () => undefined).end(input);
      }),
  };
}
