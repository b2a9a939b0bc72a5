import { expect, it } from 'vitest';
import { describeAccidentalFailover, describeAccidentalPromotion } from './promotion.js';
import type { DRPlacementControl } from './types.js';

const control = (failoverCluster: string, ...inGit: string[]) =>
  ({
    metadata: {
      managedFields: [
        {
          manager: 'flux',
          fieldsV1: {
            'f:spec': Object.fromEntries(['drPolicyRef', ...inGit].map((name) => [`f:${name}`, {}])),
          },
        },
      ],
    },
    spec: { action: 'Failover', failoverCluster },
  }) as unknown as DRPlacementControl;

it('refuses a sync that restores only the cluster of a failover [P29.6]', () => {
  const before = control('east');
  expect(describeAccidentalFailover(control('west', 'failoverCluster'), before, 'flux')).toContain(
    'set it to east',
  );
  expect(
    describeAccidentalFailover(control('west', 'failoverCluster', 'action'), before, 'flux'),
  ).toBeUndefined();
  expect(describeAccidentalFailover(control('west'), before, 'kubectl-patch')).toBeUndefined();
});

it.each([
  ['kubectl-replace', 'drover', true],
  ['kubectl-replace', 'kubectl-replace', false],
  ['kubectl-patch', 'drover', false],
])('refuses that %s drops the dryRun of %s: %s [P8.2]', (manager, owner, isRefused) => {
  const spec = { action: 'Failover', failoverCluster: 'west' };
  const managedFields = [{ manager: owner, fieldsV1: { 'f:spec': { 'f:dryRun': {} } } }];
  const before = { metadata: { managedFields }, spec: { ...spec, dryRun: true } };
  expect(describeAccidentalPromotion({ metadata: {}, spec }, before, manager) !== undefined).toBe(isRefused);
});
