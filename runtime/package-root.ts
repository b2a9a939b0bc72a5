import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

/**
 * Finds the package's root directory by searching upward from this module. This locates data files (CRDs, Go modules,
 * workflow bundles) whether the code runs from source, from `dist/` or from a bundle.
 *
 * @throws Error if no parent directory has a package.json
 */
export function packageRoot(from: string = dirname(fileURLToPath(import.meta.url))): string {
  for (let folder = from; ; folder = dirname(folder)) {
    if (existsSync(join(folder, 'package.json'))) return folder;
    if (dirname(folder) === folder) throw new Error(`no package.json found above ${from}`);
  }
}
