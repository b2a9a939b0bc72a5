import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { readFolder } from './config-folder.js';

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-config-'));
});
afterEach(() => rm(folder, { recursive: true, force: true }));

describe('a configuration in a folder', () => {
  it('is its text files by path, without states and what is hidden', async () => {
    await mkdir(join(folder, 'modules', 'a'), { recursive: true });
    await mkdir(join(folder, '.terraform'));
    await writeFile(join(folder, 'main.tf'), 'a');
    await writeFile(join(folder, 'modules', 'a', 'b.tf'), 'b');
    await writeFile(join(folder, 'terraform.tfstate'), 'secret');
    await writeFile(join(folder, 'terraform.tfstate.backup'), 'secret');
    await writeFile(join(folder, '.terraform', 'plugin'), 'c');
    expect(await readFolder(folder)).toEqual({ 'main.tf': 'a', 'modules/a/b.tf': 'b' });
  });

  it.each([
    ['holds none', 'notes.txt', 'x', /holds no configuration/],
    ['is too much', 'main.tf', 'x'.repeat(256 * 1024 + 1), /more than 256 KiB/],
    ['is no text', 'main.tf', Buffer.from([0xff, 0xfe]), /no text in UTF-8/],
  ])('%s: it is refused', async (_, name, content, message) => {
    await writeFile(join(folder, name), content);
    await expect(readFolder(folder)).rejects.toThrow(message);
  });

  it('that is not there is refused', async () => {
    await expect(readFolder(join(folder, 'none'))).rejects.toThrow(/cannot be read/);
  });
});
