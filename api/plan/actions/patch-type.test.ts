import { expect, it } from 'vitest';
import { resolvePatchType } from './patch-type.js';

it.each([
  [{}, 'v1', 'strategic'],
  [{}, 'networking.k8s.io/v1', 'strategic'],
  [{}, 'gateway.networking.k8s.io/v1', 'merge'],
  [{ subresource: 'scale' }, 'apps/v1', 'merge'],
  [{ patchType: 'merge' }, 'apps/v1', 'merge'],
])('a Patch with %j of %s is a %s patch [S3.51]', (resource, apiVersion, expected) => {
  expect(resolvePatchType(resource, apiVersion)).toBe(expected);
});
