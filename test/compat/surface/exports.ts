import { readFileSync } from 'node:fs';
import * as operator from 'drover/operator';
import { parseTypeScript, type SyntaxNode } from '../../../scripts/syntax.js';
import { readJson } from '../releases.js';

/** The entry points of the package, and the values and types that `drover/operator` exports. */
export function listExports(): string[] {
  const entryPoints = Object.keys(readJson<{ exports: object }>('package.json').exports);
  return [
    ...entryPoints.map((path) => `export ${path.replace('.', 'drover')}`),
    ...Object.keys(operator).map((name) => `export drover/operator value ${name}`),
    ...listExportedNames('components/task-flow/kit/index.ts').map(
      (name) => `export drover/operator name ${name}`,
    ),
  ];
}

/** Types do not exist at run time, so their names come from the syntax tree. */
function listExportedNames(file: string): string[] {
  const statements = parseTypeScript(readFileSync(file, 'utf8')).body as SyntaxNode[];
  return statements
    .filter(({ type }) => type === 'ExportNamedDeclaration')
    .flatMap(({ specifiers, declaration }) => [
      ...(specifiers as { exported: { name: string } }[]).map(({ exported }) => exported.name),
      ...[(declaration as { id?: { name: string } } | null)?.id?.name ?? []].flat(),
    ]);
}
