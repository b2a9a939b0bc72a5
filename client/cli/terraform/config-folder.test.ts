import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { readConfigurationDir } from './config-folder.js';

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-config-'));
});
afterEach(() => rm(folder, { recursive: true, force: true }));

describe('reading a configuration from a directory', () => {
  it('returns its text files by path, and names what it skips', async () => {
    await mkdir(join(folder, 'modules', 'a'), { recursive: true });
    await mkdir(join(folder, '.terraform'));
    await writeFile(join(folder, 'main.tf'), 'a');
    await writeFile(join(folder, 'modules', 'a', 'b.tf'), 'b');
    await writeFile(join(folder, 'terraform.tfstate'), 'secret');
    await writeFile(join(folder, 'terraform.tfstate.backup'), 'secret');
    await writeFile(join(folder, '.terraform', 'plugin'), 'c');
    await writeFile(join(folder, '.terraform.lock.hcl'), 'd');
    const notes: string[] = [];
    expect(await readConfigurationDir(folder, (note) => notes.push(note))).toEqual({
      '.terraform.lock.hcl': 'd',
      'main.tf': 'a',
      'modules/a/b.tf': 'b',
    });
    expect(notes).toEqual([`skipped in ${folder}: .terraform, terraform.tfstate, terraform.tfstate.backup`]);
  });

  it('leaves out what .terraformignore lists, even a broken link [T23.4]', async () => {
    const kept = { '.terraformignore': 'build/\n!build/kept.tf\nstray', 'build/kept.tf': 'a' };
    await mkdir(join(folder, 'build'));
    for (const [path, text] of Object.entries(kept)) await writeFile(join(folder, path), text);
    await writeFile(join(folder, 'build', 'binary'), Buffer.from([0xff]));
    await symlink('nowhere', join(folder, 'stray'));
    expect(await readConfigurationDir(folder, String)).toEqual(kept);
  });

  it('follows symbolic links to files and directories', async () => {
    await mkdir(join(folder, 'prod'));
    await mkdir(join(folder, 'shared'));
    await writeFile(join(folder, 'shared', 'common.tf'), 'a');
    await symlink('../shared/common.tf', join(folder, 'prod', 'common.tf'));
    await symlink('../shared', join(folder, 'prod', 'module'));
    expect(await readConfigurationDir(join(folder, 'prod'), String)).toEqual({
      'common.tf': 'a',
      'module/common.tf': 'a',
    });
  });

  it.each([
    ['nowhere', /cannot read .*link\.tf/],
    ['.', /link\.tf is a symbolic link to a directory that contains it/],
  ])('rejects a symbolic link to %s', async (target, message) => {
    await symlink(target, join(folder, 'link.tf'));
    await expect(readConfigurationDir(folder, String)).rejects.toThrow(message);
  });

  it.each([
    ['has no configuration files', 'notes.txt', 'x', /contains no configuration/],
    ['is too large', 'main.tf', 'x'.repeat(256 * 1024 + 1), /exceed 256 KiB/],
    ['has a binary file', 'main.tf', Buffer.from([0xff, 0xfe]), /not valid UTF-8 text/],
  ])('rejects a directory that %s', async (_, name, content, message) => {
    await writeFile(join(folder, name), content);
    await expect(readConfigurationDir(folder, String)).rejects.toThrow(message);
  });

  it('rejects a directory that does not exist', async () => {
    await expect(readConfigurationDir(join(folder, 'none'), String)).rejects.toThrow(/cannot read/);
  });
});
