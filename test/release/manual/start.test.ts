import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { findShellBlocks, findYamlBlocks } from '../../../scripts/manual/blocks.js';
import { followPages } from './follow.js';

followPages('start');

it('the Chinese first hour has the commands and files of the English one', () => {
  const blocksOf = (page: string) => {
    const markdown = readFileSync(page, 'utf8');
    return [...findShellBlocks(page, markdown).map(({ text }) => text), ...findYamlBlocks(markdown)];
  };
  expect(blocksOf('docs/zh/first-hour.md')).toEqual(blocksOf('docs/start/first-hour.md'));
});
