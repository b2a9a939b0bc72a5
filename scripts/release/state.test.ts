import { describe, expect, it } from 'vitest';
import { extractReleaseNotes, findReleaseProblems, type TreeState } from './state.js';

const CHANGELOG = `# Changelog

## 1.2.3 (2026-01-31)

New things.

### Of the chart

More.

## 1.2.2 (2026-01-01)

Old things.
`;
const ready: TreeState = {
  version: '1.2.3',
  tag: 'v1.2.3',
  stated: { 'Chart.yaml': '1.2.3' },
  changelog: CHANGELOG,
  histories: ['1.2.2', '1.2.3'],
  uncommitted: [],
};

describe('a working tree', () => {
  it('is ready for release when all versions match', () => {
    expect(findReleaseProblems(ready)).toEqual([]);
  });

  it.each<[string, Partial<TreeState>, string]>([
    ['a malformed version', { version: '1.2' }, 'version 1.2 is not a semantic version'],
    ['build metadata', { version: '1.2.3+4' }, 'version 1.2.3+4 is not a semantic version'],
    ['leading zeros', { version: '01.2.3' }, 'version 01.2.3 is not a semantic version'],
    [
      'a different version in another file',
      { stated: { 'Chart.yaml': '1.2.2' } },
      'Chart.yaml: 1.2.2, but package.json',
    ],
    ['no version in another file', { stated: { 'Chart.yaml': undefined } }, 'Chart.yaml: nothing'],
    ['a mismatched tag', { tag: 'v1.2.4' }, 'the tag must be v1.2.3'],
    [
      'a changelog for another release',
      { changelog: '## 1.2.2 (2026-01-01)\n' },
      'newest section is for 1.2.2',
    ],
    ['an empty changelog', { changelog: '' }, 'newest section is for no release'],
    ['no date', { changelog: '## 1.2.3 (not released)\n' }, 'has "not released" instead of a date'],
    ['no histories', { histories: ['1.2.2'] }, 'test/compat/releases/1.2.3: not recorded'],
    ['uncommitted files', { uncommitted: ['a.ts'] }, 'not committed: a.ts'],
  ])('with %s is not ready', (_, change, problem) => {
    expect(findReleaseProblems({ ...ready, ...change }).join('\n')).toContain(problem);
  });

  it('for a release candidate needs no date', () => {
    const version = '1.2.3-rc.1';
    const candidate = { ...ready, version, tag: `v${version}`, stated: { 'Chart.yaml': version } };
    expect(findReleaseProblems({ ...candidate, changelog: '## 1.2.3 (not released)\n' })).toEqual([]);
  });
});

describe('release notes', () => {
  it('are the changelog section of the release, including its subheadings', () => {
    expect(extractReleaseNotes(CHANGELOG, '1.2.3')).toBe('New things.\n\n### Of the chart\n\nMore.');
    expect(extractReleaseNotes(CHANGELOG, '1.2.2-rc.4')).toBe('Old things.');
    expect(extractReleaseNotes(CHANGELOG, '9.9.9')).toBe('');
  });
});
