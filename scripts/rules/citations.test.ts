import { expect, it } from 'vitest';
import { findBrokenCitations, readCitingFiles } from './citations.js';
import { readRules } from './rules.js';

it('comments and pages cite rules and headings that exist', { timeout: 60_000 }, () => {
  const ids = new Set(readRules('.').map(({ id }) => id));
  expect(findBrokenCitations(readCitingFiles('.'), ids)).toEqual([]);
});

it('reports broken citations in code and in pages', () => {
  // These are built from parts because the test above also scans this file.
  const unknownRule = ['S', '99.1'].join('');
  const here = ['docs/', 'here.md'].join('');
  const gone = ['docs/', 'gone.md'].join('');
  const sign = String.fromCodePoint(0xa7);
  const files = [
    { path: here, text: `# Here\n\n## What is here?\n\nThe rule ${unknownRule}, ${sign}3.` },
    { path: 'good.ts', text: `/** As S1.1 and SEC1 say, and ${here}#what-is-here. */` },
    {
      path: 'bad.ts',
      text: `/** ${unknownRule}, ${unknownRule}; ${gone}, ${here}#what-is-not; plan semantics, ${sign}5 Start. */`,
    },
  ];
  expect(findBrokenCitations(files, new Set(['S1.1', 'SEC1']))).toEqual([
    `${here}: ${unknownRule}`,
    `bad.ts: ${unknownRule}`,
    `bad.ts: ${gone}`,
    `bad.ts: ${here}#what-is-not`,
    `bad.ts: ${sign}5`,
  ]);
});
