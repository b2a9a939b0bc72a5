import { expect, it } from 'vitest';
import { findFreshRequestTime, listAppliedFields } from './request-origin.js';
import type { DRPlacementControl } from './types.js';

const owner = (manager: string, operation: string, more = {}) => ({
  manager,
  operation,
  fieldsV1: { 'f:spec': { 'f:action': {} }, ...more },
});
const LAST_APPLIED = {
  'f:metadata': { 'f:annotations': { 'f:kubectl.kubernetes.io/last-applied-configuration': {} } },
};

it.each([
  ['a server-side apply', [owner('kustomize-controller', 'Apply')], ['action']],
  ['a client-side apply', [owner('a-pipeline', 'Update', LAST_APPLIED)], ['action']],
  ['Helm', [owner('helm', 'Update')], ['action']],
  ['a patch', [owner('kubectl-patch', 'Update')], []],
  ['a commit that follows the CLI', [owner('drover', 'Update'), owner('flux', 'Apply')], []],
  ['no manager', [], []],
])('lists the applied fields after %s [P9.6]', (_, managedFields, applied) => {
  expect(listAppliedFields({ metadata: { managedFields } } as DRPlacementControl)).toEqual(applied);
});

it.each([
  ['2027-01-09T11:50:00+00:00', '2027-01-09T11:50:00.000Z'],
  ['2027-01-09T11:44:00Z', undefined],
  ['2027-01-09T12:06:00Z', undefined],
  ['now', undefined],
])('takes the request time %s as %s at noon [P9.7]', (text, fresh) => {
  const control = { metadata: { annotations: { 'dr.bkbcs.tencent.com/requested-at': text } } };
  expect(findFreshRequestTime(control as never, Date.parse('2027-01-09T12:00:00Z'))).toBe(fresh);
});
