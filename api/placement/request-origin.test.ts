import { expect, it } from 'vitest';
import { findFreshRequestTime, findMoveOrigins } from './request-origin.js';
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
  ['a server-side apply', [owner('kustomize-controller', 'Apply')], 'Manifest'],
  ['a client-side apply', [owner('a-pipeline', 'Update', LAST_APPLIED)], 'Manifest'],
  ['Helm', [owner('helm', 'Update')], 'Manifest'],
  ['a patch', [owner('kubectl-patch', 'Update')], undefined],
  ['a commit that follows the CLI', [owner('drover', 'Update'), owner('flux', 'Apply')], undefined],
  ['no manager', [], undefined],
])('finds the origin of an action after %s [P9.6]', (_, managedFields, origin) => {
  expect(findMoveOrigins({ metadata: { managedFields } } as DRPlacementControl).action).toBe(origin);
});

const CLUSTER = { 'f:spec': { 'f:preferredCluster': {} } };
const BOTH = { 'f:spec': { 'f:action': {}, 'f:preferredCluster': {} } };

it.each([
  ['a server-side apply with an action', owner('flux', 'Apply', BOTH), {}, 'Manifest'],
  ['a server-side apply without one', owner('flux', 'Apply', CLUSTER), { action: 'Relocate' }, 'Leftover'],
  [
    'a client-side apply with an action',
    owner('argocd-controller', 'Update', CLUSTER),
    { action: 'Relocate' },
    'Manifest',
  ],
  ['a client-side apply without one', owner('argocd-controller', 'Update', CLUSTER), {}, 'Leftover'],
])('finds the origin of a cluster after %s that follows the CLI [P9.6]', (_, git, spec, origin) => {
  const metadata = {
    managedFields: [owner('drover', 'Update'), git],
    annotations: { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify({ spec }) },
  };
  expect(findMoveOrigins({ metadata } as never).preferredCluster).toBe(origin);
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
