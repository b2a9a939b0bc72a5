import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { CommanderError } from 'commander';
import { packageRoot } from '../../runtime/package-root.js';
import { separateKubectlArguments } from './core/arguments.js';
import { EXIT } from './core/exit-codes.js';
import { describeCliFailure } from './core/failure.js';
import { buildProgram } from './program.js';
import { createProcessTerminal } from './core/terminal.js';

/** Runs the CLI and sets `process.exitCode`. */
export async function main(process: NodeJS.Process): Promise<void> {
  const asKubectlPlugin = basename(process.argv[1] ?? '').startsWith('kubectl-dr');
  // A reader that closes the pipe early, such as head, is not an error.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(EXIT.ok);
    throw error;
  });
  const program = buildProgram({
    version: readPackageVersion(packageRoot()),
    environment: { env: process.env, asKubectlPlugin },
    terminal: (options) => createProcessTerminal(process, options),
    exit: (code) => {
      process.exitCode = code;
    },
  });
  try {
    await program.parseAsync(separateKubectlArguments(program, process.argv.slice(2)), { from: 'user' });
  } catch (error) {
    if (error instanceof CommanderError) {
      process.exitCode = error.exitCode === 0 ? EXIT.ok : EXIT.usage;
      return;
    }
    const { note, noteStyle } = createProcessTerminal(process, program.opts<{ color?: boolean }>());
    const failure = describeCliFailure(error, {
      program: program.name(),
      verbose: process.env['DROVER_DEBUG'] === '1',
    });
    note(`${noteStyle.bad('error:')} ${failure.message}`);
    for (const hint of failure.hints) note(`  ${hint}`);
    process.exitCode = failure.exitCode;
    // Do not wait for pending work, such as a download, because nothing needs its result.
    if (failure.exitCode === EXIT.interrupted) process.exit();
  }
}

function readPackageVersion(root: string): string {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string };
  return version;
}
