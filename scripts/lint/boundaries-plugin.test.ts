import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';

interface Report {
  node: { value: string };
  message: string;
}

/** A rule as the linter calls it: created per file, with a visitor for each node type. */
interface Rule {
  create: (context: {
    filename: string;
    report: (found: Report) => void;
  }) => Record<string, ((node: Record<string, unknown>) => void) | undefined>;
}

const root = process.cwd();
const plugin = (await import(pathToFileURL(join(root, 'scripts/lint/boundaries-plugin.js')).href)) as {
  default: { rules: Record<'folders' | 'specifiers', Rule> };
};

function lint(
  rule: 'folders' | 'specifiers',
  file: string,
  source: string,
  type = 'ImportDeclaration',
  kind = 'value',
) {
  const found: string[] = [];
  const visitors = plugin.default.rules[rule].create({
    filename: join(root, file),
    report: ({ message }) => void found.push(message),
  });
  visitors[type]?.({ type, source: { type: 'Literal', value: source }, importKind: kind });
  return found;
}

it('rejects every form of import that the boundary tables do not allow', () => {
  const message = 'kube/ may import only kube/, api/core.';
  for (const type of [
    'ImportDeclaration',
    'ExportAllDeclaration',
    'ExportNamedDeclaration',
    'ImportExpression',
    'TSImportType',
  ]) {
    expect(lint('folders', 'kube/a.ts', '../runtime/b.js', type)).toEqual([message]);
  }
  expect(lint('folders', 'kube/a.ts', '../runtime/b.js', 'ImportDeclaration', 'type')).toEqual([message]);
  expect(lint('folders', 'kube/a.ts', '../api/core/b.js')).toEqual([]);
  expect(lint('folders', 'kube/a.ts', 'undici')).toEqual([]);
  expect(lint('folders', 'test/a.ts', '../crd-bridge/b.js')).toEqual([]);
});

it.each([
  ['api/core/a.ts', '../plan/b.js'],
  ['activities/core/a.ts', '../../api/plan/b.js'],
  ['activities/core/a.ts', '../../runtime/terraform/b.js'],
  ['client/cli/core/work/a.ts', '../../../../api/migration/b.js'],
  ['crd-bridge/core/a.ts', '../../workflows/plan/contract.js'],
  ['crd-bridge/webhook/a.ts', '../../api/placement/b.js'],
])('forbids shared code in %s to import the system file %s', (file, source) => {
  expect(lint('folders', file, source)).toEqual([expect.stringContaining('shared by all systems')]);
});

it.each([
  ['activities/terraform/a.ts', '../../components/terraform/runner/b.js'],
  ['scripts/a.ts', '../demo/b.js'],
  ['api/core/a.ts', '../../runtime/poll.js'],
])('forbids %s to import the higher layer of %s', (file, source) => {
  expect(lint('folders', file, source)).toEqual([expect.stringContaining('lower layer')]);
});

it('allows a test of shared code to import a system', () => {
  expect(lint('folders', 'api/core/a.test.ts', '../plan/b.js')).toEqual([]);
});

it('lets workflow code import only what runs in the sandbox, types included', () => {
  const message = ['Workflow code may import only what runs in the sandbox: see import-boundaries.js.'];
  expect(lint('specifiers', 'workflows/plan/a.ts', 'zod')).toEqual(message);
  expect(lint('specifiers', 'workflows/plan/a.ts', 'node:fs', 'ImportDeclaration', 'type')).toEqual(message);
  expect(lint('specifiers', 'workflows/plan/a.ts', '../../api/core/canonical.js')).toEqual(message);
  expect(lint('specifiers', 'workflows/plan/a.ts', '../../api/core/json.js')).toEqual([]);
  expect(lint('specifiers', 'workflows/plan/a.ts', '@temporalio/workflow')).toEqual([]);
  expect(lint('specifiers', 'workflows/plan/seals/sealed.ts', 'node:crypto')).toEqual([]);
  expect(lint('specifiers', 'workflows/plan/a.test.ts', 'vitest')).toEqual([]);
});

it("keeps command implementations out of the CLI's static imports", () => {
  const file = 'client/cli/core/commands/get.ts';
  expect(lint('specifiers', file, '../work/get.js')).toEqual([
    'Import the implementation from work/ inside the action. A static import slows every CLI invocation.',
  ]);
  expect(lint('specifiers', file, '../work/get.js', 'ImportDeclaration', 'type')).toEqual([]);
  expect(lint('specifiers', file, '../work/get.js', 'ImportExpression')).toEqual([]);
  expect(lint('specifiers', file, 'commander')).toEqual([]);
});

it('keeps the console from Temporal, and its pages from its server and from schemas [O10.4]', () => {
  const [server, page] = ['components/console/server/main.ts', 'components/console/web/app.tsx'];
  expect(lint('specifiers', server, '@temporalio/client')).toHaveLength(1);
  expect(lint('folders', server, '../../../temporal/runs.js')).toHaveLength(1);
  expect(lint('folders', page, '../server/http.js')).toHaveLength(1);
  expect(lint('folders', page, '../../../api/plan/schema/plan.js')).toHaveLength(1);
  expect(lint('folders', page, '../protocol.js')).toEqual([]);
});
