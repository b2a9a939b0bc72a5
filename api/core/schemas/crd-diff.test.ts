import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { DR_KINDS } from '../../plan/kinds.js';
import { diffCrds, missingStatusFields } from './crd-diff.js';

interface Definition {
  spec: {
    group: string;
    names: { kind: string };
    versions: { name: string; schema: { openAPIV3Schema: Record<string, unknown> } }[];
  };
}

/** Returns the schemas of the CRDs in `deploy/crds`, as an API server publishes them. */
function publishedSchemas(): Record<string, Record<string, unknown>> {
  const folder = 'deploy/crds';
  return Object.fromEntries(
    readdirSync(folder)
      .filter((name) => name.endsWith('.yaml'))
      .map((name) => {
        const { spec } = parse(readFileSync(join(folder, name), 'utf8')) as Definition;
        const [version] = spec.versions;
        const { kind } = spec.names;
        const gvk = { group: spec.group, version: version?.name, kind };
        return [kind, { ...version?.schema.openAPIV3Schema, 'x-kubernetes-group-version-kind': [gvk] }];
      }),
  );
}

/** Returns the subschema at a path of field names. */
function schemaAt(schema: unknown, ...path: string[]): Record<string, unknown> {
  return path.reduce<Record<string, unknown>>(
    (node, name) => (node.properties as Record<string, Record<string, unknown>>)[name] ?? {},
    schema as Record<string, unknown>,
  );
}
const fieldsAt = (schema: unknown, ...path: string[]): Record<string, unknown> =>
  schemaAt(schema, ...path).properties as Record<string, unknown>;
const gapOf = (kind: string, schemas: Record<string, unknown>) =>
  diffCrds(DR_KINDS, schemas).find((gap) => gap.kind === kind);

describe('installed CRDs', () => {
  it('match this release when they come from deploy/crds', () => {
    expect(diffCrds(DR_KINDS, publishedSchemas())).toEqual(
      DR_KINDS.map(({ kind }) => ({ kind, state: 'same', lacks: [], beyond: [] })),
    );
  });

  it('are older when they lack a field, a field of a list item or an enum value', () => {
    const schemas = publishedSchemas();
    const execution = schemas.DRPlanExecution;
    delete fieldsAt(execution, 'status', 'temporal').sealKey;
    delete fieldsAt(execution, 'spec').requestedAt;
    delete (
      (schemaAt(execution, 'status', 'stageStatuses').items as { properties: object }).properties as {
        phase?: unknown;
      }
    ).phase;
    const operation = schemaAt(execution, 'spec', 'operationType');
    operation.enum = (operation.enum as string[]).filter((value) => value !== 'Revert');
    const gap = gapOf('DRPlanExecution', schemas);
    expect(gap).toMatchObject({ state: 'older', beyond: [] });
    expect(gap?.lacks.sort()).toEqual([
      'spec.operationType=Revert',
      'spec.requestedAt',
      'status.stageStatuses[].phase',
      'status.temporal.sealKey',
    ]);
    expect(gap && missingStatusFields(gap)).toEqual([
      'status.stageStatuses[].phase',
      'status.temporal.sealKey',
    ]);
  });

  it('are newer when they have extra fields, and neither older nor newer when they also lack some', () => {
    const schemas = publishedSchemas();
    fieldsAt(schemas.DRPlan, 'spec').colour = { type: 'string' };
    expect(gapOf('DRPlan', schemas)).toEqual({
      kind: 'DRPlan',
      state: 'newer',
      lacks: [],
      beyond: ['spec.colour'],
    });
    delete fieldsAt(schemas.DRPlan, 'spec').stages;
    expect(gapOf('DRPlan', schemas)).toMatchObject({ state: 'other', lacks: ['spec.stages'] });
  });

  it('are reported by the root of a missing subtree, or as missing altogether', () => {
    const schemas = publishedSchemas();
    delete fieldsAt(schemas.DRPlan).status;
    expect(gapOf('DRPlan', schemas)).toMatchObject({ state: 'older', lacks: ['status'] });
    delete schemas.DRPlan;
    expect(gapOf('DRPlan', schemas)).toMatchObject({ state: 'missing' });
  });
});
