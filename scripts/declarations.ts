/** Writes the `.d.ts` files of the package's exports to `dist/types`. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { packageRoot } from '../runtime/package-root.js';
import { LIBRARY_ENTRIES } from './bundle/programs.js';
import { requireDependencies } from './layout/packages.js';

const root = packageRoot();
const folder = join(root, 'dist', 'types');
/** `from '…'` and `import('…')`, as the compiler writes them. */
const SPECIFIER = /(?:^(?:import|export) .* from |\bimport\()['"]([^'"]+)['"]/gm;

rmSync(folder, { recursive: true, force: true });
execFileSync(join(root, 'node_modules', '.bin', 'tsc'), ['-p', 'tsconfig.declarations.json'], {
  cwd: root,
  stdio: 'inherit',
});

// The compiler declares every module that the implementation imports. Only those that the public types refer to are kept.
const kept = new Set<string>();
const packages = new Set<string>();
function keep(module: string): void {
  const file = module.replace(/\.js$/, '.d.ts');
  if (kept.has(file)) return;
  kept.add(file);
  for (const [, specifier = ''] of readFileSync(file, 'utf8').matchAll(SPECIFIER)) {
    if (specifier.startsWith('.')) keep(join(dirname(file), specifier));
    else packages.add(specifier);
  }
}
for (const entry of Object.values(LIBRARY_ENTRIES)) keep(join(folder, entry));
requireDependencies(root, [...packages], 'the exported types');
for (const entry of readdirSync(folder, { withFileTypes: true, recursive: true })) {
  const file = join(entry.parentPath, entry.name);
  if (entry.isFile() && !kept.has(file)) rmSync(file);
}
