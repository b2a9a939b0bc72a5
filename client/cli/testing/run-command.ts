import { CommanderError } from 'commander';
import { describeCliFailure } from '../core/failure.js';
import { EXIT } from '../core/exit-codes.js';
import { createTestCli } from './command-line.js';

export interface CommandResult {
  code: number | undefined;
  out: string;
  err: string;
}

/** Runs a command line in this process, as `main` does. `out` can be read while the command runs. */
export function startCommand(
  kubeconfig: string,
  line: string,
): { out: () => string; ended: Promise<CommandResult> } {
  const { program, out, notes, written, codes } = createTestCli();
  const text = (lines: readonly string[]): string =>
    lines.join('\n').replaceAll(` --kubeconfig ${kubeconfig}`, '');
  const ended = program
    .parseAsync(['--kubeconfig', kubeconfig, ...line.split(' ')], { from: 'user' })
    .catch((error: unknown) => {
      const { message, hints, exitCode } = describeCliFailure(error, { program: 'drover', verbose: false });
      notes.push(...(error instanceof CommanderError ? written : [message, ...hints]));
      codes.push(error instanceof CommanderError ? EXIT.usage : exitCode);
    })
    .then(() => ({ code: codes[0], out: text(out), err: text(notes) }));
  return { out: () => text(out), ended };
}
