import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { WALKS } from '../../test/release/manual/walks.js';
import { listMarkdownPages } from '../site/entries.js';
import { findShellBlocks, findUncoveredBlocks } from './blocks.js';

const PAGES = ['README.md', ...listMarkdownPages('.', 'docs'), ...listMarkdownPages('.', 'examples')];

describe('shell blocks in the manual', () => {
  it('are each run by a test or have a no-run reason', () => {
    const blocks = PAGES.flatMap((page) => findShellBlocks(page, readFileSync(page, 'utf8')));
    expect(blocks.length).toBeGreaterThan(60);
    expect(findUncoveredBlocks(blocks, WALKS)).toEqual([]);
    for (const { page, line, reason } of blocks)
      if (reason !== undefined) expect(reason.length, `${page}:${line}`).toBeGreaterThan(20);
  });
});

describe('shellBlocks', () => {
  it('finds blocks, including those in lists, and their no-run reasons', () => {
    const page = [
      '```sh\none\ntwo\n```',
      '<!-- no-run: it takes\nan hour -->\n\n```sh\nthree\n```',
      '1. In a list:\n\n   ```sh\n   four \\\n     five\n   ```',
      '```yaml\nkind: none\n```',
      '```text\nfive\n```',
    ].join('\n\n');
    expect(findShellBlocks('here.md', page)).toEqual([
      { page: 'here.md', line: 2, text: 'one\ntwo\n' },
      { page: 'here.md', line: 10, text: 'three\n', reason: 'it takes an hour' },
      { page: 'here.md', line: 16, text: 'four \\\n  five\n' },
    ]);
  });

  it('reports a block without a step, a step without a block, and a test that does not read the page', () => {
    const blocks = findShellBlocks('here.md', '```sh\none\n```\n\n```sh\ntwo\n```\n');
    const step = (begins: string, more = {}) => ({ page: 'here.md', steps: [{ begins, ...more }] });
    expect(findUncoveredBlocks(blocks, [step('one')])).toEqual(['here.md:6: no step runs "two"']);
    expect(findUncoveredBlocks(blocks, [step('one'), step('two'), step('three')])).toEqual([
      'here.md: has no block "three"',
    ]);
    expect(findUncoveredBlocks(blocks, [step('two'), step('one')])).toHaveLength(2);
    expect(findUncoveredBlocks(blocks, [step('one'), step('two', { by: 'package.json' })])).toEqual([
      'here.md: "two" is not run by package.json',
    ]);
  });
});
