import { expect, it } from 'vitest';
import { findAffectedObjects } from './new-rules.js';

const write = (operation, apiVersion, kind, more = {}) => ({
  name: 'write',
  type: 'KubernetesResource',
  resource: {
    operation,
    manifest: `apiVersion: ${apiVersion}\nkind: ${kind}\nmetadata: { name: a }`,
    ...more,
  },
});
const terraform = { name: 'site', type: 'Terraform', terraform: { workspaceRef: { name: 'site' } } };
const post = { name: 'promote', type: 'HTTP', http: { method: 'POST', url: 'https://db.example.com' } };
const selector = { matchLabels: { app: 'db' } };

it.each([
  [[write('Apply', 'v1', 'ConfigMap'), post], ['missing-undo']],
  [[post, write('Apply', 'v1', 'ConfigMap')], []],
  [[terraform], ['terraform-destroys']],
  [[{ ...post, rollback: terraform }], ['terraform-destroys']],
  [[write('Delete', 'v1', 'Namespace')], ['kept-claims']],
  [[write('Delete', 'postgresql.cnpg.io/v1', 'Cluster')], ['kept-claims']],
  [[write('Delete', 'v1', 'PersistentVolumeClaim', { selector })], ['kept-claims']],
  [[write('Delete', 'v1', 'PersistentVolumeClaim')], []],
  [[write('Delete', 'v1', 'ConfigMap')], []],
  [[write('Patch', 'apps/v1', 'Deployment')], ['merged-lists']],
  [[write('Patch', 'apps/v1', 'Deployment', { patchType: 'merge' })], []],
  [[write('Patch', 'apps/v1', 'Deployment', { subresource: 'scale' })], []],
])('case %# is affected by the expected rules', (actions, ids) => {
  const metadata = { name: 'move', namespace: 'shop' };
  const stages = [{ name: 'move', workflows: [{ workflowRef: { name: 'move' } }] }];
  const stored = { plans: [{ metadata, spec: { stages } }], workflows: [{ metadata, spec: { actions } }] };
  expect(findAffectedObjects({ ...stored, executions: [] }).map(({ id }) => id)).toEqual(ids);
});

it.each([
  [{ when: 'runMode == "emergency"' }, {}, { mistakes: 2 }],
  [{}, { name: 'ap', value: 'a' }, { mistakes: 1 }],
  [{ when: 'mode == "delete"' }, {}, { 'missing-mode': 1 }],
  [
    {},
    { valueFrom: { manifestRef: { apiVersion: 'v1', kind: 'Pod', jsonPath: '.kind' } } },
    { 'several-matches': 1 },
  ],
  [{}, {}, {}],
])('names the objects with mistake %# [S17.1]', (action: object, param: object, counts: object) => {
  const metadata = { name: 'move', namespace: 'shop' };
  const stages = [{ name: 'move', workflows: [{ workflowRef: { name: 'move' } }] }];
  const plans = [{ metadata, spec: { stages, globalParams: [{ name: 'app', ...param }] } }];
  const workflows = [
    { metadata, spec: { parameters: [{ name: 'app' }], actions: [{ ...post, ...action }] } },
  ];
  const affected = findAffectedObjects({ plans, workflows, executions: [] });
  expect(Object.fromEntries(affected.map(({ id, objects }) => [id, objects.length]))).toEqual(counts);
});
