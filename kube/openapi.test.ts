import { expect, it } from 'vitest';
import { KubeError } from './error.js';
import { createOpenApi } from './openapi.js';

const INDEX = {
  paths: {
    'api/v1': { serverRelativeURL: '/openapi/v3/api/v1?hash=1' },
    'apis/apps/v1': { serverRelativeURL: '/openapi/v3/apis/apps/v1?hash=1' },
  },
};

function createFakeServer(responses: Record<string, unknown>) {
  const requests: string[] = [];
  const openApi = createOpenApi(
    {
      raw: <T>({ path }: { path: string }) => {
        requests.push(path);
        const answer = responses[path];
        return answer instanceof Error ? Promise.reject(answer) : Promise.resolve(answer as T);
      },
    },
    (schemas, apiVersion) => `${apiVersion}: ${Object.keys(schemas).join()}`,
  );
  return { openApi, asked: requests };
}

it('fetches a document once for concurrent and later callers', async () => {
  const { openApi, asked: requests } = createFakeServer({
    '/openapi/v3': INDEX,
    '/openapi/v3/api/v1?hash=1': { components: { schemas: { Pod: {}, Node: {} } } },
  });
  expect(await Promise.all([openApi.of('v1'), openApi.of('v1')])).toEqual(['v1: Pod,Node', 'v1: Pod,Node']);
  expect(await openApi.of('v1')).toBe('v1: Pod,Node');
  expect(await openApi.of('example.org/v1')).toBeUndefined();
  expect(requests).toEqual(['/openapi/v3', '/openapi/v3/api/v1?hash=1']);
});

it('retries after a failure, and returns undefined if the server has no OpenAPI v3', async () => {
  const refused = new KubeError('forbidden', { code: 403, reason: 'Forbidden' });
  const responses: Record<string, unknown> = {
    '/openapi/v3': INDEX,
    '/openapi/v3/apis/apps/v1?hash=1': refused,
  };
  const { openApi } = createFakeServer(responses);
  await expect(openApi.of('apps/v1')).rejects.toBe(refused);
  responses['/openapi/v3/apis/apps/v1?hash=1'] = { components: { schemas: { Deployment: {} } } };
  expect(await openApi.of('apps/v1')).toBe('apps/v1: Deployment');
  const older = createFakeServer({ '/openapi/v3': new KubeError('none', { code: 404, reason: 'NotFound' }) });
  expect(await older.openApi.of('v1')).toBeUndefined();
});
