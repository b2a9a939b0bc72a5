import { describe, expect, it } from 'vitest';
import type { CallerReview } from '../../../../kube/caller.js';
import { createUserReviewer, type UserAccess } from './callers.js';
import { createLogReviewer } from './users.js';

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
