import { expect, it } from 'vitest';
import type { KubeObject } from '../../../../kube/object.js';
import { describeRemovedFields, findRemovedFields } from './managed-fields.js';

const OWN = 'drover/p/a/0123456789ab';
const container = (fields: object) => ({ 'k:{"name":"web"}': { '.': {}, 'f:name': {}, ...fields } });
const object = (spec: object, owned: object | undefined): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: {
    name: 'd',
    labels: { a: '1' },
    managedFields: [
      { manager: 'kubectl', operation: 'Update', fieldsV1: { 'f:spec': { 'f:paused': {} } } },
      ...(owned === undefined
        ? []
        : [{ manager: OWN, operation: 'Apply', fieldsV1: owned as Record<string, unknown> }]),
    ],
  },
  spec,
});

it('lists the fields that an apply removed, with their new values', () => {
  const before = object(
    { replicas: 0, containers: [{ name: 'web', env: [{ name: 'A' }], image: 'x' }], keys: ['x', 'y'] },
    {
      'f:metadata': { 'f:labels': { 'f:app.kubernetes.io/name': {} } },
      'f:spec': {
        'f:replicas': {},
        'f:containers': container({ 'f:image': {}, 'f:env': { 'k:{"name":"A"}': { 'f:name': {} } } }),
        'f:keys': { 'v:"x"': {} },
      },
    },
  );
  before.metadata.labels = { 'app.kubernetes.io/name': 'shop' };
  const after = object(
    { replicas: 1, containers: [{ name: 'web', image: 'x' }], keys: ['y'] },
    { 'f:spec': { 'f:containers': container({ 'f:image': {} }) } },
  );
  const taken = findRemovedFields(before, after, OWN);
  expect(taken).toEqual([
    { path: 'metadata.labels["app.kubernetes.io/name"]', now: undefined },
    { path: 'spec.replicas', now: 1 },
    { path: 'spec.containers[name="web"].env', now: undefined },
    { path: 'spec.keys["x"]', now: undefined },
  ]);
  expect(describeRemovedFields(taken)).toContain('spec.replicas (now 1)');
});

it('omits a field that remains because another manager also owns it', () => {
  const before = object({ replicas: 3 }, { 'f:spec': { 'f:replicas': {} } });
  expect(findRemovedFields(before, object({ replicas: 3 }, undefined), OWN)).toEqual([]);
  expect(findRemovedFields(undefined, before, OWN)).toEqual([]);
  expect(findRemovedFields(before, object({}, undefined), 'drover')).toEqual([]);
});

it('omits string values, which may be secret', () => {
  expect(describeRemovedFields([{ path: 'data.password', now: 'hunter2' }])).toBe('data.password');
});
