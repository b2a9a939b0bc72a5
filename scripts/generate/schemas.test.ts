/** The committed schemas, checked with a real validator. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Ajv } from 'ajv';
import { describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { schemaFileOf, toJsonSchema, type CrdWithSchemas } from '../../api/core/schemas/json-schema.js';

interface Manifest {
  apiVersion: string;
  kind: string;
  metadata: { name: string };
  spec: Record<string, unknown>;
}

const listFiles = (dir: string, suffix: string): string[] =>
  readdirSync(dir, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith(suffix));
const readManifests = (dir: string): Manifest[] =>
  listFiles(dir, '.yaml')
    .flatMap((file) => [...parseAllDocuments(readFileSync(join(dir, file), 'utf8'))])
    .map((document) => document.toJS() as Manifest);

// In strict mode an unknown keyword, such as a Kubernetes extension, is an error.
const ajv = new Ajv({
  strictTypes: false,
  formats: { 'date-time': true },
  inlineRefs: false,
  code: { optimize: false },
});
const files = listFiles('deploy/schemas', '.json');
for (const file of files)
  ajv.addSchema(JSON.parse(readFileSync(join('deploy/schemas', file), 'utf8')) as object, file);

const findErrors = (schema: string | object, value: unknown): string =>
  ajv.validate(schema, value) ? '' : ajv.errorsText();

const examples = readManifests('examples');
const plan = examples.find(({ kind, metadata }) => kind === 'DRPlan' && metadata.name === 'failover')!;
const PLAN_SCHEMA = schemaFileOf(plan.apiVersion, plan.kind);

describe('JSON Schemas', () => {
  it('exist for every CRD that Drover ships, and for nothing else', () => {
    const crds = [...readManifests('deploy/crds'), ...readManifests('deploy/operators')].filter(
      ({ kind }) => kind === 'CustomResourceDefinition',
    ) as unknown as CrdWithSchemas[];
    const expected = crds.flatMap(({ spec }) =>
      spec.versions.map(({ name }) => schemaFileOf(`${spec.group}/${name}`, spec.names.kind)),
    );
    expect(files.toSorted()).toEqual(['all.json', ...expected].sort());
  });

  it('accept every example', () => {
    const ours = examples.filter(({ apiVersion, kind }) => files.includes(schemaFileOf(apiVersion, kind)));
    expect(ours.length).toBeGreaterThan(50);
    for (const example of examples)
      expect(findErrors('all.json', example), `${example.kind} ${example.metadata.name}`).toBe('');
  });

  it.each([
    ['a misspelled field', { spec: { ...plan.spec, serviceAcountName: 'x' } }, 'data/spec must NOT have'],
    ['a misspelled metadata field', { metadata: { name: 'x', lables: {} } }, 'data/metadata must NOT have'],
    ['a missing field', { spec: {} }, "required property 'stages'"],
    ['a wrong type', { spec: { stages: 'one' } }, 'data/spec/stages must be array'],
    ['an unknown value', { spec: { ...plan.spec, failurePolicy: 'Maybe' } }, 'allowed values'],
  ])('reject %s', (_, change, message) => {
    for (const schema of [PLAN_SCHEMA, 'all.json'])
      expect(findErrors(schema, { ...plan, ...change })).toContain(message);
  });

  it('reject another kind or version', () => {
    expect(findErrors(PLAN_SCHEMA, { ...plan, kind: 'DRPlans' })).toContain('data/kind');
    expect(findErrors(PLAN_SCHEMA, { ...plan, apiVersion: 'v1' })).toContain('data/apiVersion');
  });

  it('translate the Kubernetes schema extensions', () => {
    const port = toJsonSchema({ 'x-kubernetes-int-or-string': true });
    expect([80, 'http', true].map((value) => ajv.validate(port, value))).toEqual([true, true, false]);
    const open = toJsonSchema({
      type: 'object',
      nullable: true,
      properties: { known: { type: 'string' } },
      'x-kubernetes-preserve-unknown-fields': true,
    });
    const values = [{ other: 1 }, null, { known: 1 }];
    expect(values.map((value) => ajv.validate(open, value))).toEqual([true, true, false]);
  });
});
