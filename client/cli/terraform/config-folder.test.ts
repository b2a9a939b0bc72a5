import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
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
  it('returns its text files by path, without state files or hidden files', async () => {
    await mkdir(join(folder, 'modules', 'a'), { recursive: true });
    await mkdir(join(folder, '.terraform'));
    await writeFile(join(folder, 'main.tf'), 'a');
    await writeFile(join(folder, 'modules', 'a', 'b.tf'), 'b');
    await writeFile(join(folder, 'terraform.tfstate'), 'secret');
    await writeFile(join(folder, 'terraform.tfstate.backup'), 'secret');
    await writeFile(join(folder, '.terraform', 'plugin'), 'c');
    expect(await readConfigurationDir(folder)).toEqual({ 'main.tf': 'a', 'modules/a/b.tf': 'b' });
  });

  it.each([
    ['has no configuration files', 'notes.txt', 'x', /contains no configuration/],
    ['is too large', 'main.tf', 'x'.repeat(256 * 1024 + 1), /exceed 256 KiB/],
    ['has a binary file', 'main.tf', Buffer.from([0xff, 0xfe]), /not valid UTF-8 text/],
  ])('rejects a directory that %s', async (_, name, content, message) => {
    await writeFile(join(folder, name), content);
    await expect(readConfigurationDir(folder)).rejects.toThrow(message);
  });

  it('rejects a directory that does not exist', async () => {
    await expect(readConfigurationDir(join(folder, 'none'))).rejects.toThrow(/cannot read/);
  });
});
