import { describe, expect, it } from 'vitest';
import { checkArchive, DOWNLOAD_RULES, type ArchiveEntry } from './archive.js';
import { MAX_DOWNLOAD_BYTES, MAX_DOWNLOAD_ENTRIES } from '../bounds.js';

const file = (path: string, size = 1): ArchiveEntry => ({ path, kind: 'file', size });
const folder = (path: string): ArchiveEntry => ({ path, kind: 'folder', size: 0 });
const symlink = (path: string, target: string): ArchiveEntry => ({ path, kind: 'symlink', size: 0, target });
const hardlink = (path: string, target: string): ArchiveEntry => ({
  path,
  kind: 'hardlink',
  size: 0,
  target,
});

describe('an archive is rejected [T5.2]', () => {
  it.each([
    ['with an absolute path', [file('/etc/passwd')], 'is an absolute path'],
    ['with a Windows path', [file('C:\\x')], 'is an absolute path'],
    ['with a path that escapes it', [file('a/../../b')], 'escapes the archive with ".."'],
    ['with a NUL in a name', [file('a\0b')], 'has a NUL'],
    ['with a device', [{ path: 'd', kind: 'other', size: 0 }], 'is a device, a pipe or a socket'],
    ['with a link to an absolute path', [symlink('a', '/etc')], 'which is outside'],
    ['with a link that escapes it', [symlink('a/b', '../..')], 'escapes the archive or forms a loop'],
    [
      'with links that escape it in combination',
      [folder('a'), symlink('a/up', '..'), symlink('a/c', 'up/..')],
      'escapes the archive or forms a loop',
    ],
    ['with a link loop', [symlink('a', 'b'), symlink('b', 'a')], 'forms a loop'],
    ['with a file under a link', [symlink('a', 'b'), file('a/x')], 'would be written through the link "a"'],
    [
      'with a file under a link that is listed later',
      [file('a/x'), symlink('a', 'b')],
      'would be written through the link "a"',
    ],
    ['with a file at the same path as a link', [symlink('a', 'b'), file('a')], 'appears twice'],
    ['with a dangling hard link', [hardlink('a', 'b')], 'which is not a file in the archive'],
    ['with a hard link that escapes it', [hardlink('a', '../b')], 'which is not a file in the archive'],
    [
      'with too many entries',
      Array.from({ length: MAX_DOWNLOAD_ENTRIES + 1 }, (_, i) => file(String(i))),
      'it has 10001 entries',
    ],
    ['with too many bytes', [file('a', MAX_DOWNLOAD_BYTES), file('b')], 'total more than 52428800 bytes'],
  ] as [string, ArchiveEntry[], string][])('%s', (_, entries, message) => {
    expect(checkArchive(entries, DOWNLOAD_RULES)).toEqual({
      reason: 'InvalidArchive',
      message: expect.stringContaining(message),
    });
  });
});

it('keeps allowed entries in order and normalizes their paths', () => {
  const entries = [
    folder('./'),
    folder('./mod/'),
    file('./mod//main.tf'),
    symlink('mod/same.tf', 'main.tf'),
    hardlink('b', 'mod/main.tf'),
    folder('mod'),
  ];
  const content = checkArchive(entries);
  if ('reason' in content) throw new Error(content.message);
  expect(content.entries.map(({ path, position }) => [path, position])).toEqual([
    ['mod', 1],
    ['mod/main.tf', 2],
    ['mod/same.tf', 3],
    ['b', 4],
    ['mod', 5],
  ]);
});

it("omits the engine's own files, which would control where the state is stored", () => {
  const names = [
    '.terraform/terraform.tfstate',
    'x/.terraform',
    'terraform.tfstate',
    'terraform.tfstate.backup',
    'terraform.tfstate.d/a',
    'errored.tfstate',
    '.terraform.tfstate.lock.info',
  ];
  const kept = ['.terraform.lock.hcl', 'a.tfstate', 'terraform.tfvars'];
  const content = checkArchive([...names, ...kept].map((name) => file(name)));
  expect(content).toMatchObject({ leftOut: names });
  expect('entries' in content && content.entries.map(({ path }) => path)).toEqual(kept);
});
