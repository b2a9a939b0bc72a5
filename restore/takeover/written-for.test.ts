import { expect, it } from 'vitest';
import { ANNOTATIONS } from '../../api/core/group.js';
import type { DRPlan } from '../../api/plan/types.js';
import { createCatalog } from './catalog.js';
import { createRestorer } from './restorer.js';
import { markPlans } from './written-for.js';

it.each([
  ['000001-aaaaaaaa', undefined, 'aaaaaaaa'],
  ['000002-aaaaaaaa-0f0f0f', undefined, 'aaaaaaaa'],
  ['000002-aaaaaaaa-0f0f0f', 'cccccccc', 'cccccccc'],
  ['000002-aaaaaaaa-0f0f0f', 'bbbbbbbb', ''],
  ['000002-aaaaaaaa-0f0f0f', '', 'aaaaaaaa'],
  ['000001-bbbbbbbb', undefined, ''],
])('gives a plan of claim %s that names %s the cluster %s [S10.15]', async (claim, earlier, expected) => {
  const stored = { metadata: { name: 'p', annotations: { [ANNOTATIONS.writtenFor]: earlier } } };
  const source = {
    store: { read: () => Promise.resolve(stored) },
    cache: new Map(),
    onProgress: () => undefined,
  };
  const catalog = createCatalog(source, [`${claim}/drplans/id.1.a-b`], { isFixed: true });
  const patches: unknown[] = [];
  const kube = { patch: (_: unknown, patch: unknown) => Promise.resolve(patches.push(patch)) };
  const restorer = createRestorer(kube, source.onProgress, () => Promise.resolve());
  await markPlans(restorer, await catalog.readAll<DRPlan>(catalog.all('drplans')), 'bbbbbbbb');
  expect(patches).toEqual([{ metadata: { annotations: { [ANNOTATIONS.writtenFor]: expected } } }]);
});
