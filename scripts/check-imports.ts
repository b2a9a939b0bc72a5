/** `npm run imports`: prints the imports between folders, and fails on a forbidden import or an import cycle. */
import {
  findImportViolations,
  listRuleFolders,
  moduleFolderOf,
  readImports,
  readImportRules,
} from './import-graph.js';
import type { ImportGraph } from './import-graph.js';

const root = process.cwd();
const tables = await readImportRules(root);
const imports = readImports(root, listRuleFolders(tables));
const { forbidden, cycles } = findImportViolations(imports, tables);
process.stdout.write(`${formatImportGraph(imports)}\n`);
process.stdout.write(`${forbidden.length} forbidden imports\n`);
for (const forbiddenImport of forbidden) process.stdout.write(`  ${forbiddenImport}\n`);
process.stdout.write(`${cycles.length} import cycles\n`);
for (const cycle of cycles) process.stdout.write(`  ${cycle.join(', ')}\n`);
process.exitCode = forbidden.length + cycles.length > 0 ? 1 : 0;

/** Returns one line per folder: its number of files, the folders that they import, and how often. */
function formatImportGraph(all: ImportGraph): string {
  const parts = new Map<string, { files: number; to: Map<string, number> }>();
  for (const [file, found] of all) {
    const name = moduleFolderOf(file);
    const part = parts.get(name) ?? { files: 0, to: new Map<string, number>() };
    parts.set(name, part);
    part.files += 1;
    for (const to of found.map(moduleFolderOf)) if (to !== name) part.to.set(to, (part.to.get(to) ?? 0) + 1);
  }
  const width = Math.max(...[...parts.keys()].map((name) => name.length));
  const lines = [...parts]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, { files, to }]) => {
      const targets = [...to]
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .map(([target, count]) => `${target} (${count})`);
      return `${name.padEnd(width)}  ${String(files).padStart(3)} files  → ${targets.join(', ') || 'nothing'}`;
    });
  return lines.join('\n');
}
