import { expect, it } from 'vitest';
import { compileGlobs } from './glob.js';
import { parseIgnoreFile } from './terraformignore.js';

it.each([
  [['envs/prod'], 'envs/prod/main.tf', true],
  [['./envs/prod/'], 'envs/prod/main.tf', true],
  [['envs/prod'], 'envs/production/main.tf', false],
  [['*.tf'], 'main.tf', true],
  [['*.tf'], 'envs/main.tf', false],
  [['**/*.tf'], 'main.tf', true],
  [['modules/**/*.tf'], 'modules/a/b/x.tf', true],
  [['vendor/net/**'], 'vendor/net', true],
  [['envs/pro?/[a-m]ain.tf'], 'envs/prod/main.tf', true],
  [['[!m]ain.tf'], 'main.tf', false],
  [['a\\*b'], 'a*b', true],
  [['a\\*b'], 'axb', false],
  [['envs', '!**/*.md'], 'envs/README.md', false],
  [['!**/*.md', 'envs'], 'envs/README.md', true],
  [[`${'*a'.repeat(60)}b`], 'a'.repeat(250), false],
])('the path filter %j matches %s: %s [T24.3]', (patterns, path, expected) => {
  expect(compileGlobs(patterns)(path)).toBe(expected);
});

it.each([
  ['*.log', 'a/b/x.log', true],
  ['/notes', 'notes/a.md', true],
  ['/notes', 'envs/notes/a.md', false],
  ['build/', 'envs/build/x', true],
  ['build/', 'envs/build', false],
  ['a/b', 'x/a/b', false],
  ['# main.tf\n\n!\r\n', 'main.tf', false],
  ['\\#notes\r\n', '#notes', true],
  ['*\n!envs/prod/', 'envs/prod/main.tf', false],
  ['*\n!envs/prod/', 'envs/test/main.tf', true],
])('the ignore file %j ignores %s: %s [T23.4]', (text, path, expected) => {
  expect(parseIgnoreFile(text)(path)).toBe(expected);
});
