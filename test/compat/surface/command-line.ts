import { EXIT } from '../../../client/cli/core/exit-codes.js';
import { buildProgram } from '../../../client/cli/program.js';
import { readJson } from '../releases.js';
import { listCommand } from './commands.js';

/** The labels are recorded, so they stay as they are when a constant is renamed. */
const EXIT_CODES = {
  success: EXIT.ok,
  'run failed': EXIT.runFailed,
  'invalid input': EXIT.invalid,
  'run cancelled': EXIT.runCancelled,
  error: EXIT.error,
  'not confirmed': EXIT.notConfirmed,
  'waiting for a user': EXIT.waits,
  usage: EXIT.usage,
  interrupted: EXIT.interrupted,
};

export function listCommandLine(): string[] {
  const program = buildProgram({
    version: '0.0.0',
    environment: { env: {}, asKubectlPlugin: false },
    terminal: () => {
      throw new Error('listing commands must not run one');
    },
    exit: () => undefined,
  });
  return [
    ...Object.keys(readJson<{ bin: object }>('package.json').bin).map((name) => `binary ${name}`),
    ...listCommand(program, 'drover'),
    ...Object.entries(EXIT_CODES).map(([meaning, code]) => `exit code ${code} ${meaning}`),
  ];
}
