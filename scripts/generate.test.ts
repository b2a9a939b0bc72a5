import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { z } from 'zod';
import { generateFiles } from './generate.js';
import { IMAGE_COMPONENTS, RBAC_MANIFESTS } from './generate/components.js';
import { listRepositoryFiles } from './rules/files.js';
import { KINDS } from '../api/kinds.js';
import { kindSchema } from '../api/core/schemas/crd.js';
import { structuralSchema } from '../api/core/schemas/structural.js';
import type { StructuralSchema } from '../api/core/schemas/structural.js';

const IAC = ['workspaces', 'terraformruns', 'runtasks', 'runtriggers', 'notificationtargets'];
const CHART = [
  ...[
    'drworkflows',
    'drplans',
    'drplanexecutions',
    'drpolicies',
    'drreports',
    'drtriggers',
    'drapplications',
  ].map((plural) => `files/crds/dr.bkbcs.tencent.com_${plural}.yaml`),
  ...IAC.map((plural) => `files/crds/iac.drover.dev_${plural}.yaml`),
  'files/oceanbase/crds.yaml',
  ...['overview', 'run', 'capacity'].map((name) => `files/dashboards/drover-${name}.json`),
  'files/alerts.yaml',
  ...[
    'rbac-bridge',
    'rbac-worker',
    'rbac-users',
    'rbac-profiles',
    'webhook-rbac',
    'operators-oceanbase-rbac',
    'webhook-configurations',
    'operators-oceanbase-webhooks',
  ].map((name) => `templates/generated/${name}.yaml`),
];

/** Yields every schema node with its path. */
function* nodes(schema: StructuralSchema, path: string): Generator<[string, StructuralSchema]> {
  yield [path, schema];
  for (const [name, child] of Object.entries(schema.properties ?? {})) yield* nodes(child, `${path}.${name}`);
  if (schema.items !== undefined) yield* nodes(schema.items, `${path}[]`);
  if (schema.additionalProperties !== undefined) yield* nodes(schema.additionalProperties, `${path}{}`);
}

describe.each(KINDS.map((row) => [row.kind, row] as const))('CRD of %s', (kind, row) => {
  const all = [...nodes(kindSchema(row), kind)];

  it('describes every field [S1.7]', () => {
    const undocumented = all.filter(
      ([path, node]) => node.description === undefined && !/(\[\]|\{\}|\.metadata)$/.test(path),
    );
    expect(undocumented.map(([path]) => path)).toEqual([]);
  });

  it('gives each node one type or preserves unknown fields', () => {
    for (const [path, node] of all) {
      const known = typeof node.type === 'string' || node['x-kubernetes-preserve-unknown-fields'] === true;
      expect(known, path).toBe(true);
      // A structural schema may not set `type` inside `anyOf`.
      for (const one of (node.anyOf ?? []) as object[]) expect(one, path).not.toHaveProperty('type');
    }
  });

  it('limits the length of every list [S1.7]', () => {
    const open = all.filter(
      ([path, { type, maxItems }]) =>
        type === 'array' && !path.endsWith('.conditions') && typeof maxItems !== 'number',
    );
    expect(open.map(([path]) => path)).toEqual([]);
  });
});

describe('generated files', () => {
  const files = generateFiles();

  it('include the reference pages and CRDs that are small enough for kubectl apply [S1.1] [S1.7]', () => {
    expect([...files.keys()]).toEqual([
      'deploy/crds/dr.bkbcs.tencent.com_drworkflows.yaml',
      'deploy/crds/dr.bkbcs.tencent.com_drplans.yaml',
      'deploy/crds/dr.bkbcs.tencent.com_drplanexecutions.yaml',
      'deploy/crds/dr.bkbcs.tencent.com_drpolicies.yaml',
      'deploy/crds/dr.bkbcs.tencent.com_drreports.yaml',
      'deploy/crds/dr.bkbcs.tencent.com_drtriggers.yaml',
      'deploy/crds/dr.bkbcs.tencent.com_drapplications.yaml',
      ...IAC.map((plural) => `deploy/crds/iac.drover.dev_${plural}.yaml`),
      'docs/reference/fields.md',
      'docs/reference/oceanbase-fields.md',
      'deploy/operators/oceanbase/crds.yaml',
      'deploy/operators/oceanbase/rbac.yaml',
      'docs/reference/settings.md',
      'docs/reference/commands.md',
      'docs/reference/limits.md',
      'docs/reference/reasons.md',
      'docs/reference/warnings.md',
      'docs/reference/placement-steps.md',
      'deploy/webhook/configurations.yaml',
      'docs/reference/metrics.md',
      'deploy/observability/prometheus-rule.yaml',
      'deploy/observability/dashboards/drover-overview.json',
      'deploy/observability/dashboards/drover-run.json',
      'deploy/observability/dashboards/drover-capacity.json',
      'deploy/rbac/bridge.yaml',
      'deploy/rbac/users.yaml',
      'deploy/rbac/worker.yaml',
      ...CHART.map((path) => `deploy/chart/${path}`),
    ]);
    for (const [path, text] of files) {
      if (!path.startsWith('deploy/crds/')) continue;
      expect(files.get(path.replace('deploy/', 'deploy/chart/files/'))).toBe(text);
      expect(text.length).toBeLessThan(200_000);
      expect(parse(text)).toMatchObject({
        kind: 'CustomResourceDefinition',
        spec: { scope: path.includes('drpolicies') ? 'Cluster' : 'Namespaced' },
      });
    }
  });

  it('document the fields of bcs-drplan-controller with their types and defaults', () => {
    const text = files.get('docs/reference/fields.md') ?? '';
    for (const field of [
      'revertExecutionRef',
      'successCodes',
      'overrideChart',
      'executionHistory',
      'dependsOn',
    ]) {
      expect(text).toContain(`\`${field}\``);
    }
    expect(text).toMatch(/\| `timeout` \| duration \| {2}\| 5m\b/);
    expect(text).toContain('| `workdir` | string |');
    expect(text).not.toContain('| `` |');
    expect(text).toMatch(/\| `limit` \| integer \| {2}\| 3 \|/);
  });

  it('link only to headings that exist', () => {
    const text = files.get('docs/reference/fields.md') ?? '';
    const headings = new Set([...text.matchAll(/^#+ (.+)$/gm)].map((match) => match[1]?.toLowerCase()));
    for (const [, target] of text.matchAll(/\]\(#([^)]+)\)/g)) expect(headings).toContain(target);
  });
});

describe('the component reference', () => {
  it('lists the components that the image contains', () => {
    const [, list = ''] =
      /= \[\s*('crd-bridge'[^\]]*)\]/.exec(readFileSync('scripts/layout.ts', 'utf8')) ?? [];
    expect(Object.keys(IMAGE_COMPONENTS)).toEqual(list.match(/[\w-]+/g));
  });

  it('lists every manifest that defines a role', () => {
    // The chart and the Kustomize bases are generated from the others, and plan-namespace.yaml is an example.
    const manifests = listRepositoryFiles('deploy')
      .filter((path) => path.endsWith('.yaml') && !/^(chart|kustomize)\/|plan-namespace/.test(path))
      .map((path) => `deploy/${path}`)
      .filter((path) => /^kind: (Cluster)?Role$/m.test(readFileSync(path, 'utf8')));
    expect(Object.values(RBAC_MANIFESTS).sort()).toEqual(manifests.sort());
  });
});

describe('structuralSchema', () => {
  it('rejects what a structural schema cannot express', () => {
    expect(() => structuralSchema(z.object({ x: z.union([z.string(), z.number()]) }))).toThrow(
      /\.x: several/,
    );
  });

  it('distinguishes int32 from int64 and omits the implicit safe-integer bounds', () => {
    const { properties } = structuralSchema(z.object({ a: z.int().min(0).max(9), b: z.int() }));
    expect(properties?.a).toEqual({ type: 'integer', format: 'int32', minimum: 0, maximum: 9 });
    expect(properties?.b).toEqual({ type: 'integer', format: 'int64' });
  });
});
