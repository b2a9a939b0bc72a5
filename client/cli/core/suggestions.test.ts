import type { Command } from 'commander';
import { describe, expect, it } from 'vitest';
import { createTestCli } from '../testing/command-line.js';
import { onlyReads, READING_VERBS, suggestCommands } from './suggestions.js';

const listGroups = (command: Command): Command[] =>
  command.commands.length === 0 ? [] : [command, ...command.commands.flatMap(listGroups)];

/** The word itself, and the word with one letter left out, doubled, swapped or replaced. */
const listTypos = (word: string): string[] => [
  word,
  ...word.split('').flatMap((letter, at) => {
    const [head, tail] = [word.slice(0, at), word.slice(at + 1)];
    const replaced = ['e', 's', 't', 'x'].map((other) => head + other + tail);
    return [
      head + tail,
      head + letter + letter + tail,
      head + tail.slice(0, 1) + letter + tail.slice(1),
      ...replaced,
    ];
  }),
];

async function readError(line: string): Promise<string> {
  const { program, written } = createTestCli();
  await expect(program.parseAsync(line.split(' '), { from: 'user' })).rejects.toThrow(/unknown/);
  return written.join('');
}

describe('suggestions', () => {
  it('never correct a reading verb, or a typo of one, to a command that changes something [O12.6]', () => {
    const typos = [...new Set([...READING_VERBS].flatMap(listTypos))];
    const unsafe = listGroups(createTestCli().program).flatMap((group) => {
      const changing = new Set(
        group.commands.filter((command) => !onlyReads(command)).map((command) => command.name()),
      );
      return typos
        .filter((typo) => !changing.has(typo))
        .flatMap((typo) =>
          suggestCommands(group, typo).flatMap((name) =>
            changing.has(name) ? `${group.name()} ${typo}: ${name}` : [],
          ),
        );
    });
    expect(unsafe).toEqual([]);
  }, 120_000);

  it.each([
    ['placement gett', 'Did you mean get?'],
    ['placement tet', 'Did you mean get?'],
    ['placement gte', 'Did you mean get?'],
    ['placement failovr', 'Did you mean failover?'],
    ['aprove', 'Did you mean approve?'],
    ['tf state diffs', 'Did you mean diff?'],
    ['placement status', 'Run "drover placement --help"'],
    ['tf state ls', 'Run "drover tf state --help"'],
    ['flow result', 'Run "drover flow --help"'],
    ['get --namspace=shop', 'Did you mean --namespace?'],
  ])('answer "%s" with: %s [O12.6]', async (line, hint) => {
    expect(await readError(line)).toContain(hint);
  });

  it.each(['import --wide', 'cancel x --for', 'tf run x --describe'])(
    'offer no flag that writes for "%s" [O12.6]',
    async (line) => {
      expect(await readError(line)).not.toMatch(/--write|--force|--destroy/);
    },
  );
});
