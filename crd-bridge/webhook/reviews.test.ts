import { expect, it } from 'vitest';
import { ANNOTATIONS } from '../../api/core/group.js';
import { allowedResponse } from '../core/admission/review.js';
import type { ReviewRequest, ReviewResponse } from '../core/admission/review.js';
import { createAdmissionRules } from './reviews.js';

const TRACEPARENT = '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01';
const PATH = `/metadata/annotations/${ANNOTATIONS.traceparent.replace('/', '~1')}`;

/** Returns the patch of the mutating webhook, given the controller's response. */
async function patchOf(
  response: ReviewResponse,
  request: Partial<ReviewRequest> = {},
  traceparent: string | undefined = TRACEPARENT,
): Promise<unknown> {
  const controllers = [
    { cache: { kind: 'Kind' }, review: () => ({ validate: allowedResponse, stamp: () => response }) },
  ];
  const tracing = { current: () => (traceparent === undefined ? undefined : { traceparent }) };
  const given = await createAdmissionRules(controllers as never, tracing)('/stamp', {
    uid: 'u',
    kind: 'Kind',
    operation: 'CREATE',
    user: 'ann',
    namespace: 'ns',
    object: { metadata: { name: 'e' } },
    ...request,
  });
  return given?.allowed === true ? given.patch : 'refused';
}

it('adds the traceparent annotation to an object that is created within a trace', async () => {
  const own = { op: 'add', path: PATH, value: TRACEPARENT };
  const first = { op: 'add' as const, path: '/metadata/annotations', value: {} };
  expect(await patchOf(allowedResponse())).toEqual([first, own]);
  expect(await patchOf({ ...allowedResponse(), patch: [first] } as ReviewResponse)).toEqual([first, own]);
  const object = { metadata: { name: 'e', annotations: { a: 'b' } } };
  expect(await patchOf(allowedResponse(), { object })).toEqual([own]);
});

it('adds no traceparent on an update, on a rejection or outside a trace', async () => {
  expect(await patchOf(allowedResponse(), { operation: 'UPDATE' })).toBeUndefined();
  const refusal = { allowed: false, code: 403, reason: 'R', message: 'm', causes: [], warnings: [] } as const;
  expect(await patchOf({ ...refusal, causes: [], warnings: [] })).toBe('refused');
  const controllers = [
    {
      cache: { kind: 'Kind' },
      review: () => ({ validate: allowedResponse, stamp: () => allowedResponse() }),
    },
  ];
  const request = {
    uid: 'u',
    kind: 'Kind',
    operation: 'CREATE',
    user: 'a',
    namespace: 'n',
    object: { metadata: { name: 'e' } },
  };
  expect(await createAdmissionRules(controllers as never)('/stamp', request)).toEqual(allowedResponse());
});
