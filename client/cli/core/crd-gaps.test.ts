import { expect, it } from 'vitest';
import { KINDS } from '../../../api/kinds.js';
import type { RawRequest } from '../../../kube/transport.js';
import { readCrdGaps } from './crd-gaps.js';

it("looks up the CRDs of each API group in that group's OpenAPI document", async () => {
  const requestedPaths: string[] = [];
  const raw = <T>({ path }: RawRequest): Promise<T> => {
    requestedPaths.push(path);
    const paths = { 'apis/iac.drover.dev/v1alpha1': { serverRelativeURL: '/openapi/v3/iac' } };
    const answer = path === '/openapi/v3' ? { paths } : { components: { schemas: {} } };
    return Promise.resolve(answer as T);
  };
  const gaps = await readCrdGaps({ raw });
  expect(gaps.map(({ kind }) => kind)).toEqual(KINDS.map(({ kind }) => kind));
  expect(gaps.every(({ state }) => state === 'missing')).toBe(true);
  expect(requestedPaths).toContain('/openapi/v3/iac');
});
