import { createInterface } from 'node:readline';
import { CliError } from './cli-error.js';
import { EXIT } from './exit-codes.js';
import type { Style } from './render/style.js';
import type { Terminal } from './terminal.js';
import type { Warning } from '../../../api/core/warning.js';

/** What a mutating command is about to do. */
export interface ConfirmationPrompt {
  /** For example, `Start this run?`. */
  question: string;
  /** Name and value pairs that describe the affected objects, in display order. */
  facts: readonly (readonly [string, string])[];
  /** Warnings to show before the prompt. */
  warnings?: readonly Warning[];
}

/**
 * Shows what the command is about to do and asks for confirmation, unless `--yes` was passed.
 *
 * @throws CliError if the user declines or the terminal is not interactive.
 */
export async function confirmAction(
  terminal: Terminal,
  prompt: ConfirmationPrompt,
  yes: boolean,
): Promise<void> {
  const width = Math.max(...prompt.facts.map(([name]) => name.length));
  for (const [name, value] of prompt.facts) {
    terminal.note(`  ${terminal.noteStyle.dim(name.padEnd(width))}  ${value}`);
  }
  for (const warning of prompt.warnings ?? [])
    terminal.note(`  ${terminal.noteStyle.warn(`warning: ${warning}`)}`);
  if (yes) return;
  if (!terminal.interactive) {
    throw new CliError('confirmation is required, but the terminal is not interactive', {
      hints: ['pass --yes to skip the confirmation prompt'],
      exitCode: EXIT.notConfirmed,
    });
  }
  const answer = await askYesNo(prompt.question, terminal.noteStyle, { output: process.stderr });
  if (!answer) throw new CliError('not confirmed; nothing was changed', { exitCode: EXIT.notConfirmed });
}

interface Streams {
  /** Default: standard input. */
  input?: NodeJS.ReadableStream;
  output: NodeJS.WritableStream;
}

/** Asks a yes/no question. Ctrl-C and end of input count as no. */
export async function askYesNo(question: string, style: Style, streams: Streams): Promise<boolean> {
  const { input = process.stdin, output } = streams;
  const lines = createInterface({ input, output });
  lines.once('SIGINT', () => {
    output.write('\n');
    lines.close();
  });
  try {
    return await new Promise<boolean>((resolve) => {
      lines.once('close', () => {
        resolve(false);
      });
      lines.question(`${style.active('?')} ${style.bold(question)} ${style.dim('(y/N)')} `, (answer) => {
        resolve(/^y(es)?$/i.test(answer.trim()));
      });
    });
  } finally {
    lines.close();
  }
}
