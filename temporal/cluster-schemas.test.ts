import { expect, it } from 'vitest';
import type { Shape } from '../api/core/schemas/shape.js';
import type { DRWorkflow } from '../api/plan/types.js';
import { KubeError } from '../kube/error.js';
import { validateAgainstClusterSchemas } from './cluster-schemas.js';

const manifest = (apiVersion: string) =>
  `{apiVersion: ${apiVersion}, kind: Thing, metadata: {name: a}, typo: 1}`;
const workflow: DRWorkflow = {
  metadata: { name: 'w' },
  spec: {
    actions: ['known/v1', 'slow/v1', 'refused/v1'].map((apiVersion, index) => ({
      name: `a${index}`,
      type: 'KubernetesResource',
      resource: { operation: 'Apply', manifest: manifest(apiVersion) },
    })),
  },
};
const things = new Map<string, Shape>([['Thing', { type: 'map', fields: new Map() }]]);

it('validates against the CRDs that load in time, and skips those that are slow or forbidden', async () => {
  const of = (apiVersion: string): Promise<Map<string, Shape>> => {
    if (apiVersion === 'known/v1') return Promise.resolve(things);
    if (apiVersion === 'slow/v1') return new Promise(() => undefined);
    return Promise.reject(new KubeError('forbidden', { code: 403, reason: 'Forbidden' }));
  };
  const found = await validateAgainstClusterSchemas(workflow, { of }, 20);
  expect(found.map(({ path, reason }) => `${path} ${reason}`)).toEqual([
    'spec.actions[0].resource.manifest UnknownField',
  ]);
});
