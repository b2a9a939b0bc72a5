import { expect, it } from 'vitest';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import type { RawRequest } from '../../../kube/transport.js';
import type { AuthorizationMode } from '../../core/admission/review.js';
import { createPlanAuthorizer } from './authorizer.js';

const plan = { namespace: 'shop', name: 'switch' };

/** A fake API server that records access reviews and allows the given verbs. */
function server(allowed: readonly string[], mode: AuthorizationMode = 'Enforce') {
  const reviews: unknown[] = [];
  const kube = {
    raw: ({ body }: RawRequest) => {
      const { spec } = body as { spec: { resourceAttributes: { verb: string } } };
      reviews.push(spec);
      return Promise.resolve({ status: { allowed: allowed.includes(spec.resourceAttributes.verb) } });
    },
  } as unknown as KubeClient;
  return { asked: reviews, authority: createPlanAuthorizer(kube, mode) };
}

it('sends all known user attributes in the access review', async () => {
  const { asked: reviews, authority } = server(['execute']);
  const alice = { user: 'alice', uid: 'u', groups: ['ops', ' ', ''], extra: { scopes: ['a'] } };
  expect(await authority.onPlan(alice, ['execute'], plan)).toBeUndefined();
  expect(reviews).toEqual([
    {
      user: 'alice',
      uid: 'u',
      groups: ['ops'],
      extra: { scopes: ['a'] },
      resourceAttributes: {
        group: 'dr.bkbcs.tencent.com',
        resource: 'drplans',
        verb: 'execute',
        namespace: 'shop',
        name: 'switch',
      },
    },
  ]);
});

it('names the missing permission and how to grant it', async () => {
  const { authority } = server([]);
  expect(await authority.onPlan({ user: 'bob' }, ['revert', 'drill'], plan)).toMatchObject({
    reason: 'NotAuthorized',
    message: expect.stringContaining(
      'user "bob" may not revert or drill plan "shop/switch"; an administrator can grant the verb "revert" or "drill" on drplans.dr.bkbcs.tencent.com/switch',
    ),
  });
});

it.each(['use', 'impersonate'])('lets a user with the verb %s use a service account', async (verb) => {
  const account = { namespace: 'shop', name: 'acts' };
  expect(await server([verb]).authority.useAccount({ user: 'a' }, account, 'switch')).toBeUndefined();
  expect(await server(['get']).authority.useAccount({ user: 'a' }, account, 'switch')).toMatchObject({
    reason: 'NotAuthorized',
  });
});

it.each(['', ' ', '\n'])('denies the blank username %j, regardless of its groups [SEC1]', async (user) => {
  const { asked: reviews, authority } = server(['execute']);
  const subject = { user, groups: ['system:masters'] };
  expect(await authority.onPlan(subject, ['execute'], plan)).toMatchObject({ reason: 'NotAuthorized' });
  expect(reviews).toEqual([]);
});

it('fails closed when the API server does not respond', async () => {
  const error = new KubeError('down', { code: 0, reason: 'Unreachable' });
  const kube = { raw: () => Promise.reject(error) } as unknown as KubeClient;
  const authority = createPlanAuthorizer(kube, 'Enforce');
  await expect(authority.onPlan({ user: 'alice' }, ['execute'], plan)).rejects.toBe(error);
});
