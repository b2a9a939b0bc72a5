import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { KeyringError } from './keyring.js';
import type { KeySource } from './keyring.js';

/** Reads a keyring from a directory with one file per entry, such as a mounted Secret. Ignores hidden files. */
export function createDirectoryKeySource(path: string): KeySource {
  return async () => {
    const names = await readdir(path).catch((error: unknown) => {
      throw new KeyringError(`cannot read the encryption key directory "${path}": ${String(error)}`, {
        cause: error,
      });
    });
    const visible = names.filter((name) => !name.startsWith('.'));
    return Object.fromEntries(
      await Promise.all(visible.map(async (name) => [name, await readFile(join(path, name), 'utf8')])),
    ) as Record<string, string>;
  };
}
