import { expect, it } from 'vitest';
import { isSameRepository, parseGitUrl } from './git-url.js';
import { normalizeWorkdir, WORKDIR_PATTERN } from './workdir.js';

it.each([
  ['git@Git.example.test:team/a.git', { protocol: 'ssh', user: 'git', host: 'git.example.test', port: 22 }],
  ['ssh://git@[::1]:2222/team/a', { protocol: 'ssh', host: '::1', port: 2222, path: 'team/a' }],
  ['https://git.example.test/team/a', { protocol: 'https', port: 443, path: 'team/a' }],
])('parses the git URL %s [T23.1]', (text, expected) => {
  expect(parseGitUrl(text)).toMatchObject(expected);
});

it.each([
  'http://git.example.test/a',
  'https://u:p@git.example.test/a',
  'ssh://u:p@git.example.test/a',
  'ssh://-v/a',
  'git@git.example.test:-a',
  'ext::a',
  'file:///a',
  '/a',
])('rejects the git URL %s [T23.1]', (text) => {
  expect(parseGitUrl(text)).toBeUndefined();
});

it('recognizes a repository by host and path, whatever the protocol [T24.5]', () => {
  const url = 'git@git.example.test:Team/a.git';
  expect(isSameRepository(url, 'https://git.example.test:3000/team/a/')).toBe(true);
  expect(isSameRepository(url, 'https://git.example.test/team/ab')).toBe(false);
  expect(isSameRepository(url, 'https://other.example.test/team/a')).toBe(false);
  expect(isSameRepository('', '')).toBe(false);
});

it('accepts a workdir with . segments, but not with .. [T23.6]', () => {
  const valid = ['./envs/prod', 'envs/./prod/', '.', './', '.infra/..x'];
  expect(valid.filter((each) => WORKDIR_PATTERN.test(each)).map(normalizeWorkdir)).toEqual([
    'envs/prod',
    'envs/prod',
    '',
    '',
    '.infra/..x',
  ]);
  expect(['..', 'a/../b', 'a/..', '/a', 'a//b', ''].filter((each) => WORKDIR_PATTERN.test(each))).toEqual([]);
});
