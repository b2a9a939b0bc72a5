import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { findRuleProblems, renderRuleTable } from './rule-table.js';
import { readRules, parseRules, parseThreats } from './rules.js';
import type { ContractRule } from './rules.js';
import { readTestTitles } from './titles.js';

// IDs are computed and far above the real ones, because the citation check also scans this file.
const id = (number: number): string => `D${900 + number}`;
const rule = (number: number, rest: Partial<ContractRule> = {}): ContractRule => ({
  id: id(number),
  name: 'Some',
  section: '1. Some',
  coveredBy: [],
  ...rest,
});

describe('this repository', () => {
  it('has a test for every rule, and a rule for every ID in a test title', { timeout: 60_000 }, () => {
    expect(findRuleProblems(readRules('.'), readTestTitles('.'))).toEqual([]);
  });

  it('still has all known rules', () => {
    const ids = readRules('.').map((one) => one.id);
    const count = (pattern: RegExp): number => ids.filter((one) => pattern.test(one)).length;
    expect(count(/^S\d/)).toBeGreaterThanOrEqual(188);
    expect(count(/^SEC\d/)).toBeGreaterThanOrEqual(17);
    expect(count(/^T\d/)).toBeGreaterThanOrEqual(39);
    expect(count(/^P\d+\./)).toBeGreaterThanOrEqual(13);
    expect(count(/^M\d/)).toBeGreaterThanOrEqual(13);
    expect(count(/^F\d/)).toBeGreaterThanOrEqual(11);
    expect(ids.length).toBeGreaterThanOrEqual(544);
    expect([count(/^P\d+$/), count(/^E\d/), count(/^D\d/)]).toEqual([16, 30, 12]);
  });
});

it('parses rules with their headings, covering rules and Untestable reasons', () => {
  const page = [
    '# Title',
    '## 1. First',
    `- **${id(1)} One line.** Text.`,
    '- no rule',
    '### Part',
    '',
    `- **${id(2)} Kept, by: two.** Text`,
    `  that goes on. → ${id(1)},`,
    `  ${id(3)}`,
    '## 2. Second',
    `- **${id(3)} Open.** Text. _Untestable: needs two moons._`,
  ].join('\n');
  expect(parseRules(page)).toEqual([
    rule(1, { name: 'One line', section: '1. First' }),
    rule(2, { name: 'Kept, by: two', section: '1. First: Part', coveredBy: [id(1), id(3)] }),
    rule(3, { name: 'Open', section: '2. Second', untestable: 'needs two moons' }),
  ]);
});

it('parses threats from table rows', () => {
  expect(
    parseThreats('| #  | Threat |\n| -- | --- |\n| 5  | A way in | closed | [x](y) |').map(
      ({ name }) => name,
    ),
  ).toEqual(['A way in']);
});

it('lists test titles with their describe blocks, and ignores skipped tests', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'drover-titles-'));
  try {
    await writeFile(
      join(folder, 'a.test.ts'),
      `describe('outer', () => {
        it('one', () => {});
        it.each([['x']])('two %s', () => {});
        it.skipIf(true)('three', () => {});
        it.skip('never', () => {});
        describe.skip('left out', () => { it('neither', () => {}); });
      });
      test.each\`a\`('four', () => {});
      it(\`five of \${1 + 1} cases\`, () => {});
      item('no test', () => {});`,
    );
    expect([...readTestTitles(folder)]).toEqual([
      'a.test.ts > outer > one',
      'a.test.ts > outer > two %s',
      'a.test.ts > outer > three',
      'a.test.ts > four',
      'a.test.ts > five of … cases',
    ]);
  } finally {
    await rm(folder, { recursive: true });
  }
});

it('rejects unknown IDs, duplicate or untested rules, and empty reasons', () => {
  const rules = [
    rule(1),
    rule(2),
    rule(3, { untestable: ' ' }),
    rule(4, { untestable: 'needs a machine with two clocks' }),
    rule(5, { coveredBy: [id(1), id(6)] }),
    rule(1),
  ];
  const titles = new Set([
    `a.test.ts > holds [${id(1)}]`,
    `a.test.ts > holds too [${id(4)}] [F1]`,
    `a.test.ts > [${id(7)}] around > holds`,
  ]);
  expect(findRuleProblems(rules, titles)).toEqual([
    `a.test.ts > [${id(7)}] around > holds: there is no rule ${id(7)}`,
    `${id(1)}: is defined twice`,
    `${id(2)}: no test title contains this ID; add a test or mark the rule Untestable`,
    `${id(3)}: " " is too short; explain why the rule cannot be tested`,
    `${id(4)}: is marked Untestable but has a test`,
    `${id(5)}: there is no rule ${id(6)}`,
  ]);
  expect(() => renderRuleTable(rules, titles)).toThrow(/D902: no test title contains this ID/);
});

it('renders the tests and servers of each rule, and marks rules without tests', () => {
  const text = renderRuleTable(
    [
      rule(1, { name: 'On servers' }),
      rule(2, { name: 'Without' }),
      rule(3, { name: 'Open', untestable: 'needs two moons' }),
      rule(4, { name: 'Kept', coveredBy: [id(1)], section: '2. Others' }),
    ],
    new Set([`test/e2e/x.test.ts > does | it [${id(1)}] [F2]`, `api/x.test.ts > [${id(2)}] it > does [x]`]),
  );
  expect(text).toContain(
    '4 rules: 2 have their own tests, 1 of them on real servers; 1 are covered by other',
  );
  expect(text).toContain(`**1 cannot be tested**: ${id(3)}.`);
  expect(text).toContain(
    `| ${id(1)} | On servers | [does \\| it](../../test/e2e/x.test.ts) | API server, Temporal |`,
  );
  expect(text).toContain(`| ${id(2)} | Without | [it › does \\[x\\]](../../api/x.test.ts) | no server |`);
  expect(text).toContain(`| ${id(3)} | Open | **cannot be tested**: needs two moons |  |`);
  expect(text).toContain(`\n\n## 2. Others\n\n| Rule |`);
  expect(text).toContain(`| ${id(4)} | Kept | covered by ${id(1)} |  |`);
});
