import { readdirSync } from 'node:fs';
import { join, relative } from 'node:path';

const IGNORED = new Set(['node_modules', 'dist', '.git', '.drover', 'coverage']);
/** The output of `npm run site`. Folders with this name are skipped only at the top level. */
const SITE_OUTPUT = 'site';

/** Lists the repository's files, relative to `root` and with forward slashes. */
export function listRepositoryFiles(root: string): string[] {
  const filesIn = (folder: string): string[] =>
    readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
      if (IGNORED.has(entry.name)) return [];
      const path = join(folder, entry.name);
      if (relative(root, path) === SITE_OUTPUT) return [];
      if (entry.isDirectory()) return filesIn(path);
      return entry.isFile() ? [relative(root, path).replaceAll('\\', '/')] : [];
    });
  return filesIn(root);
}
