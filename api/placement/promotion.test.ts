import { expect, it } from 'vitest';
import { describeAccidentalMove } from './promotion.js';

const owner = (manager: string, operation: string, ...fields: string[]) => ({
  manager,
  operation,
  fieldsV1: { 'f:spec': Object.fromEntries(fields.map((name) => [`f:${name}`, {}])) },
});

it.each([
  ['a sync without an action', owner('flux', 'Apply', 'drPolicyRef', 'failoverCluster'), true],
  ['a sync with one', owner('flux', 'Apply', 'drPolicyRef', 'failoverCluster', 'action'), false],
  ['a patch', owner('kubectl-patch', 'Update', 'failoverCluster'), false],
  ['the console that has created it', owner('Mozilla', 'Update', 'drPolicyRef', 'failoverCluster'), false],
])('judges a new cluster of a failover from %s [P29.6]', (_, writer, isRefused) => {
  const before = { metadata: {}, spec: { action: 'Failover', failoverCluster: 'east' } };
  const control = {
    metadata: { managedFields: [writer] },
    spec: { ...before.spec, failoverCluster: 'west' },
  };
  expect(describeAccidentalMove(control, before, writer.manager)).toEqual(
    isRefused ? expect.stringContaining('set it to east') : undefined,
  );
});

it.each([
  ['kubectl-replace', 'drover', true],
  ['kubectl-replace', 'kubectl-replace', false],
  ['kubectl-patch', 'drover', false],
])('refuses that %s drops the dryRun of %s: %s [P8.2]', (manager, starter, isRefused) => {
  const spec = { action: 'Failover', failoverCluster: 'west' };
  const managedFields = [owner(starter, 'Update', 'dryRun')];
  const before = { metadata: { managedFields }, spec: { ...spec, dryRun: true } };
  expect(describeAccidentalMove({ metadata: {}, spec }, before, manager) !== undefined).toBe(isRefused);
});
