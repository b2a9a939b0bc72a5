import { readdir, readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { isConfigFile } from '../../../api/terraform/source/config-scan.js';
import { readTextIfExists } from '../../../shared/terraform/operation/folder.js';

/** A match in a comment or a string only causes a needless wait. */
const ABSOLUTE_PATH = /\babspath\s*\(|\bpath\s*\.\s*cwd\b/;

/** Whether the root module or a module that `init` has installed reads its own absolute path (T19.8). */
export async function usesAbsolutePath(folder: string): Promise<boolean> {
  for (const module of await listModuleFolders(folder)) {
    for (const name of (await readdir(module).catch(() => [])).filter(isConfigFile)) {
      if (ABSOLUTE_PATH.test(await readFile(join(module, name), 'utf8').catch(() => ''))) return true;
    }
  }
  return false;
}

async function listModuleFolders(folder: string): Promise<Set<string>> {
  const manifest = await readTextIfExists(join(folder, '.terraform', 'modules', 'modules.json'));
  const { Modules } = JSON.parse(manifest ?? '{}') as { Modules?: { Dir: string }[] | null };
  return new Set([folder, ...(Modules ?? []).map(({ Dir }) => resolve(folder, Dir))]);
}
