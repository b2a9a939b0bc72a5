import { readFileSync } from 'node:fs';
import * as operator from 'drover/operator';
import * as client from '../../../client/api/index.js';
import { parseTypeScript, type SyntaxNode } from '../../../scripts/syntax.js';
import { readJson } from '../releases.js';

const CLIENT_TYPES = 'client/api/types.ts';

/** The entry points of the package, and the values and types that they export. */
export function listExports(): string[] {
  const entryPoints = Object.keys(readJson<{ exports: object }>('package.json').exports);
  return [
    ...entryPoints.map((path) => `export ${path.replace('.', 'drover')}`),
    ...Object.keys(operator).map((name) => `export drover/operator value ${name}`),
    ...listExportedNames('components/task-flow/kit/index.ts').map(
      (name) => `export drover/operator name ${name}`,
    ),
    ...Object.keys(client).map((name) => `export drover/client value ${name}`),
    ...['client/api/index.ts', CLIENT_TYPES]
      .flatMap(listExportedNames)
      .map((name) => `export drover/client name ${name}`),
    ...listInterfaceMembers(CLIENT_TYPES).map((name) => `export drover/client member ${name}`),
  ];
}

const readExports = (file: string): SyntaxNode[] =>
  (parseTypeScript(readFileSync(file, 'utf8')).body as SyntaxNode[]).filter(
    ({ type }) => type === 'ExportNamedDeclaration',
  );

interface Interface {
  type: string;
  id: { name: string };
  body: { body: { key: { name: string } }[] };
}

/** The methods, options and fields of the exported interfaces. */
function listInterfaceMembers(file: string): string[] {
  return readExports(file)
    .map(({ declaration }) => declaration as Interface | null)
    .flatMap((node) =>
      node?.type === 'TSInterfaceDeclaration'
        ? node.body.body.map(({ key }) => `${node.id.name}.${key.name}`)
        : [],
    );
}

/** Types do not exist at run time, so their names come from the syntax tree. */
function listExportedNames(file: string): string[] {
  return readExports(file).flatMap(({ specifiers, declaration }) => [
    ...(specifiers as { exported: { name: string } }[]).map(({ exported }) => exported.name),
    ...[(declaration as { id?: { name: string } } | null)?.id?.name ?? []].flat(),
  ]);
}
