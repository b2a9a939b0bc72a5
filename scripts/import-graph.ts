/** Builds the import graph and checks it against the rules in `import-boundaries.js`. */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, normalize, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { childNodesOf, isSyntaxNode, parseTypeScript } from './syntax.js';
import type { SyntaxNode } from './syntax.js';

/** Each file, by its path from the root, with the paths that it imports, including type imports. */
export type ImportGraph = ReadonlyMap<string, readonly string[]>;

/** The exports of `import-boundaries.js`. */
export interface ImportRules {
  /** For each folder, the paths outside it that it may import. */
  ALLOWED_IMPORTS: Record<string, string[]>;
  /** Returns why a file may not import another, or undefined if it may. */
  explainForbiddenImport: (from: string, to: string) => string | undefined;
}

export interface ImportViolations {
  /** The forbidden imports, as `from → to`. */
  forbidden: string[];
  /** The files of each import cycle. */
  cycles: string[][];
}

/** Loads the same rules that the linter uses. */
export async function readImportRules(root: string): Promise<ImportRules> {
  return (await import(pathToFileURL(join(root, 'import-boundaries.js')).href)) as ImportRules;
}

/** Returns the top-level folders that the rules cover. */
export const listRuleFolders = ({ ALLOWED_IMPORTS }: ImportRules): string[] => [
  ...new Set(Object.keys(ALLOWED_IMPORTS).map((topFolder) => topFolder.split('/')[0] ?? '')),
];

/** Reads the imports of all source files under these folders, excluding tests and test helpers. */
export function readImports(root: string, folders: readonly string[]): ImportGraph {
  const files = folders.flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
      .map((path) => join(folder, path).split(sep).join('/'))
      .filter((path) => path.endsWith('.ts') && !/\.test\.ts$|\/testing\//.test(path)),
  );
  return new Map(
    files.map((file) => {
      const found = findImportSpecifiers(parseTypeScript(readFileSync(join(root, file), 'utf8')))
        .filter((source) => source.startsWith('.'))
        .map((source) => normalize(join(dirname(file), source)).replace(/\.js$/, '.ts'));
      return [file, [...new Set(found)]];
    }),
  );
}

/** Finds forbidden imports and import cycles. */
export function findImportViolations(imports: ImportGraph, rules: ImportRules): ImportViolations {
  return {
    forbidden: [...imports].flatMap(([file, found]) => findForbiddenImports(file, found, rules)),
    cycles: findCycles(imports),
  };
}

/**
 * Returns the folder that a file is grouped under: its top-level folder plus one subfolder, or two in `client` and
 * `components`.
 */
export function moduleFolderOf(file: string): string {
  const [topFolder = '', ...rest] = file.split('/');
  const depth = ['client', 'components'].includes(topFolder) ? 2 : 1;
  return [topFolder, ...rest.slice(0, -1).slice(0, depth)].join('/');
}

/** Collects the specifiers of `import`, `export … from` and `import()`, including type imports. */
function findImportSpecifiers(node: SyntaxNode): string[] {
  const own = isSyntaxNode(node.source) && typeof node.source.value === 'string' ? [node.source.value] : [];
  return [...own, ...childNodesOf(node).flatMap(findImportSpecifiers)];
}

const findForbiddenImports = (file: string, found: readonly string[], rules: ImportRules): string[] =>
  found.filter((to) => rules.explainForbiddenImport(file, to) !== undefined).map((to) => `${file} → ${to}`);

/** Finds import cycles with Tarjan's algorithm: strongly connected components with more than one file. */
function findCycles(imports: ImportGraph): string[][] {
  const order = new Map<string, number>();
  const lowest = new Map<string, number>();
  const open: string[] = [];
  const cycles: string[][] = [];
  const visit = (file: string): number => {
    const place = order.size;
    order.set(file, place);
    open.push(file);
    let low = place;
    for (const next of imports.get(file) ?? []) {
      if (!imports.has(next)) continue;
      if (!order.has(next)) low = Math.min(low, visit(next));
      else if (open.includes(next)) low = Math.min(low, lowest.get(next) ?? order.get(next) ?? low);
    }
    lowest.set(file, low);
    if (low === place) {
      const cycle = open.splice(open.indexOf(file));
      if (cycle.length > 1) cycles.push(cycle.sort());
    }
    return low;
  };
  for (const file of imports.keys()) if (!order.has(file)) visit(file);
  return cycles;
}
