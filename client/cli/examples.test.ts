/** Parses every example in the help texts and the manual with the CLI itself. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CommanderError } from 'commander';
import { parseAllDocuments } from 'yaml';
import { describe, expect, it } from 'vitest';
import type { DRPlan } from '../../api/plan/types.js';
import { separateKubectlArguments } from './core/arguments.js';
import { createTestCli } from './testing/command-line.js';
import type { TestCli } from './testing/command-line.js';

/** Builds a CLI that records commands instead of running them. */
function build(): TestCli & { performed: string[] } {
  const performed: string[] = [];
  const line = createTestCli({
    perform: (command) => {
      performed.push(command.name());
      return Promise.resolve();
    },
  });
  return { ...line, performed };
}

/** Returns the help text of a command. */
async function readHelp(path: readonly string[]): Promise<string> {
  const { program, written } = build();
  await program.parseAsync([...path, '--help'], { from: 'user' }).catch((error: unknown) => {
    if (!(error instanceof CommanderError)) throw error;
  });
  return written.join('');
}

/** Extracts the shell lines that call the CLI, joining continuation lines. */
function extractCommandLines(text: string): string[] {
  return text
    .replaceAll(/\\\n\s*/g, '')
    .split('\n')
    .map((line) => /^\s*(?:npx )?(?:drover|kubectl dr) (.*?)(?: \| .*)?$/.exec(line)?.[1])
    .filter((line) => line !== undefined);
}

/** Splits a line into arguments as a shell does: handles quotes, and drops comments and redirections. */
function splitArguments(line: string): string[] {
  const words = [...line.matchAll(/"([^"]*)"|'([^']*)'|(\S+)/g)].map(
    ([, double, single, plain]) => double ?? single ?? plain ?? '',
  );
  const end = words.findIndex((word) => /^[#<>]/.test(word));
  return end === -1 ? words : words.slice(0, end);
}

const pages = [
  'README.md',
  ...readdirSync('docs', { recursive: true, encoding: 'utf8' }).map((name) => join('docs', name)),
].filter((name) => name.endsWith('.md'));
const shellBlocks = (page: string): string =>
  [...readFileSync(page, 'utf8').matchAll(/```(?:sh|shell|bash)\n([^]*?)```/g)]
    .map(([, text]) => text)
    .join('\n');

const listCommandPaths = (command: TestCli['program'], path: readonly string[] = []): string[][] =>
  command.commands.flatMap((below) => {
    const here = [...path, below.name()];
    return [here, ...listCommandPaths(below, here)];
  });
const commandPaths = listCommandPaths(build().program);
const examples: [string, string][] = [];
for (const path of [[], ...commandPaths]) {
  const [, shown = ''] = (await readHelp(path)).split('Examples:');
  examples.push(
    ...extractCommandLines(shown).map((line): [string, string] => [`help of ${path.join(' ')}`, line]),
  );
}
for (const page of pages) {
  examples.push(...extractCommandLines(shellBlocks(page)).map((line): [string, string] => [page, line]));
}

const switchover = parseAllDocuments(readFileSync('examples/switchover/20-plan.yaml', 'utf8'))
  .map((document) => document.toJS() as DRPlan | null)
  .find((object) => object?.kind === 'DRPlan');

describe('CLI examples', () => {
  it('are found in the help texts and the manual', () => {
    expect(examples.length).toBeGreaterThan(60);
  });

  it.each(examples)('in %s parse as a valid command: drover %s', async (_, line) => {
    const { program, written, performed } = build();
    const words = splitArguments(line);
    await program
      .parseAsync(separateKubectlArguments(program, words), { from: 'user' })
      .catch((error: unknown) => {
        throw new Error(`drover ${words.join(' ')}: ${String(error)}; ${written.join('')}`);
      });
    expect(performed).toHaveLength(1);
    for (const file of words.filter((word) => word.startsWith('examples/') || word.startsWith('deploy/')))
      expect(existsSync(file), file).toBe(true);
    if (!words.includes('shop-switchover')) return;
    const declared = (switchover?.spec.globalParams ?? []).map(({ name }) => name);
    const given = words.flatMap((word, at) => (words[at - 1] === '-p' ? [word.split('=')[0]] : []));
    for (const name of given) expect(declared).toContain(name);
  });
});
