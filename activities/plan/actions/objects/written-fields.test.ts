import { expect, it } from 'vitest';
import { intendedResult } from './written-fields.js';

const configMap = (data: object, metadata = {}) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'route', ...metadata },
  data,
});

it('counts a field that an unobserved Apply no longer names as removed, unless the object still has it', () => {
  const fieldsV1 = { 'f:data': { 'f:site': {}, 'f:dropped': {}, 'f:shared': {} } };
  const before = { site: 'a', dropped: 'old', shared: 'old', foreign: 'old' };
  const prior = {
    operation: 'Apply',
    object: configMap(before, { managedFields: [{ operation: 'Apply', fieldsV1 }] }),
    intent: configMap({ site: 'b' }),
  };
  const current = configMap({ site: 'edited', shared: 'old', foreign: 'edited' });
  expect(intendedResult(prior, current).data).toEqual({ site: 'b', shared: 'old', foreign: 'old' });
});
