import { expect, it } from 'vitest';
import type { KubeClient } from '../kube/client.js';
import { createCodecAuthorizer } from './codec.js';

/** A fake API server that authenticates every token as `user` and allows every access review. */
function server(user: object | undefined) {
  const reviews: { kind: string; spec: Record<string, unknown> }[] = [];
  const create = (object: { kind: string; spec: Record<string, unknown> }) => {
    reviews.push(object);
    return Promise.resolve({
      status: object.kind === 'TokenReview' ? { authenticated: true, user } : { allowed: true },
    });
  };
  return { reviews, authorize: createCodecAuthorizer({ create } as unknown as KubeClient) };
}

it.each([
  undefined,
  {},
  { username: '', groups: ['system:masters'] },
  { username: ' \t', groups: ['system:masters'] },
])('rejects a token that authenticates as %j, which has no username', async (user) => {
  const { authorize, reviews } = server(user);
  expect(await authorize({ token: 'x', namespace: undefined })).toMatchObject({ status: 401 });
  expect(reviews).toHaveLength(1);
});

it('sends the username and the non-blank groups in the access review', async () => {
  const { authorize, reviews } = server({ username: 'ann', groups: ['sre', ' '] });
  expect(await authorize({ token: 'x', namespace: undefined })).toBeUndefined();
  expect(reviews[1]?.spec).toMatchObject({ user: 'ann', groups: ['sre'] });
  expect(await authorize({ token: undefined, namespace: undefined })).toMatchObject({ status: 401 });
});
