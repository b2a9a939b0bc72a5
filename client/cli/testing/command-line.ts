/** The CLI for tests: in memory, non-interactive and without colors. */
import type { Command } from 'commander';
import { buildProgram } from '../program.js';
import type { CliDependencies } from '../program.js';
import { createStyle } from '../core/render/style.js';
import type { Terminal } from '../core/terminal.js';

/** A CLI and its captured output. */
export interface TestCli {
  program: Command;
  /** Lines of standard output (`out`) and standard error (`notes`). */
  out: string[];
  notes: string[];
  /** Output of the argument parser itself, such as help. */
  written: string[];
  codes: number[];
}

export function createTestCli(
  parts: Pick<CliDependencies, 'perform'> & { version?: string; asKubectlPlugin?: boolean } = {},
): TestCli {
  const { version = '1.2.3', asKubectlPlugin = false, perform } = parts;
  const style = createStyle({ color: false, unicode: true });
  const out: string[] = [];
  const notes: string[] = [];
  const written: string[] = [];
  const codes: number[] = [];
  const terminal: Terminal = {
    out: (text) => void out.push(text),
    note: (text) => void notes.push(text),
    outStyle: style,
    noteStyle: style,
    interactive: false,
    screen: undefined,
    width: undefined,
  };
  const program = buildProgram({
    version,
    environment: { env: {}, asKubectlPlugin },
    terminal: () => terminal,
    exit: (code) => void codes.push(code),
    ...(perform !== undefined && { perform }),
  });
  captureParserOutput(program, written);
  return { program, out, notes, written, codes };
}

function captureParserOutput(command: Command, written: string[]): void {
  command.configureOutput({
    writeOut: (text) => void written.push(text),
    writeErr: (text) => void written.push(text),
  });
  for (const below of command.commands) captureParserOutput(below, written);
}
