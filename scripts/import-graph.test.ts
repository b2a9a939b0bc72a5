import { expect, it } from 'vitest';
import { findImportViolations, listRuleFolders, readImports, readImportRules } from './import-graph.js';

it('finds forbidden imports and import cycles', async () => {
  const imports = new Map([
    ['api/core/a.ts', ['api/core/b.ts', 'api/plan/c.ts']],
    ['api/core/b.ts', ['api/core/d.ts']],
    ['api/core/d.ts', ['api/core/a.ts']],
    ['api/plan/c.ts', ['api/core/b.ts']],
    ['kube/k.ts', ['api/core/a.ts', 'api/plan/c.ts']],
  ]);
  expect(findImportViolations(imports, await readImportRules(process.cwd()))).toEqual({
    forbidden: ['api/core/a.ts → api/plan/c.ts', 'kube/k.ts → api/plan/c.ts'],
    cycles: [['api/core/a.ts', 'api/core/b.ts', 'api/core/d.ts', 'api/plan/c.ts']],
  });
});

it('finds no violations in this repository', async () => {
  const tables = await readImportRules(process.cwd());
  const imports = readImports(process.cwd(), listRuleFolders(tables));
  expect(imports.size).toBeGreaterThan(300);
  expect(findImportViolations(imports, tables)).toEqual({ forbidden: [], cycles: [] });
});
