import { describe, expect, it } from 'vitest';
import type { CallerReview } from '../../../../kube/caller.js';
import { createUserReviewer, type UserAccess } from './callers.js';
import { createLogReviewer, requireWorkspaceUser } from './users.js';

const ACCESS: UserAccess = { verb: 'get', resource: 'terraformruns', namespace: 'iac', name: 'network-1' };
const ALLOWED: CallerReview = { kind: 'allowed', user: 'ann' };
const FORBIDDEN: CallerReview = { kind: 'refused', status: 403, message: 'forbidden' };
const REJECTED: CallerReview = { kind: 'refused', status: 401, message: 'rejected' };

/** Reviews a token for which the API server gives one answer with the server's audience, and another without it. */
async function reviewToken(answers: { withAudience: CallerReview; without?: CallerReview }) {
  const audiences: (string | undefined)[] = [];
  const review = (_token: string, { audience }: { audience?: string }): Promise<CallerReview> => {
    audiences.push(audience);
    return Promise.resolve(audience === undefined ? answers.without! : answers.withAudience);
  };
  const result = await createLogReviewer({
    reviewUser: createUserReviewer(review),
    ...(answers.without !== undefined && { reviewApiUser: createUserReviewer(review, 'apiServer') }),
  })('token', ACCESS);
  return { result, audiences };
}

describe('the review of a log reader', () => {
  it('rejects an API token by default, and names the setting [O10.12]', async () => {
    expect(await reviewToken({ withAudience: REJECTED })).toEqual({
      result: { ...REJECTED, message: expect.stringMatching(/^rejected; .*--log-api-tokens$/) as string },
      audiences: ['drover-server'],
    });
  });

  it.each([ALLOWED, FORBIDDEN, REJECTED])(
    'is repeated without an audience if API tokens are accepted: %j [O10.12]',
    async (without) => {
      expect(await reviewToken({ withAudience: REJECTED, without })).toEqual({
        result: without,
        audiences: ['drover-server', undefined],
      });
    },
  );

  it.each([ALLOWED, FORBIDDEN])('is not repeated for an authenticated user: %j', async (withAudience) => {
    expect(await reviewToken({ withAudience, without: ALLOWED })).toEqual({
      result: withAudience,
      audiences: ['drover-server'],
    });
  });
});

it.each([
  ['the current workspace', 'new', '2026-01-01T00:00:00Z', { namespace: 'iac', name: 'network' }],
  ['a former one', 'old', '2026-01-01T00:00:00Z', { namespace: 'iac', name: '' }],
  ['one of an earlier namespace', 'old', '2026-03-01T00:00:00Z', { namespace: '', name: '' }],
  ['one whose namespace is of unknown age', 'old', undefined, { namespace: '', name: '' }],
])(
  'asks for the permission that the state of %s needs [T9.7]',
  async (_, workspace, namespaceCreated, scope) => {
    const asked: UserAccess[] = [];
    const store = {
      namesakes: { newest: () => Promise.resolve('new') },
      slots: { slot: () => Promise.resolve({ namespaceCreated }) },
      versions: { list: () => Promise.resolve([{ at: '2026-02-01T00:00:00Z' }]) },
    };
    const reviewUser = (_token: string, access: UserAccess): Promise<CallerReview> => {
      asked.push(access);
      return Promise.resolve(FORBIDDEN);
    };
    const row = { object: { namespace: 'iac', name: 'network' }, turn: 0, lastVersion: 1 };
    const call = { caller: { purpose: 'person', token: 't' }, workspace, row } as const;
    await expect(requireWorkspaceUser({ reviewUser, store } as never, call, { verb: 'get' })).rejects.toThrow(
      'forbidden',
    );
    expect(asked).toMatchObject([scope]);
  },
);
