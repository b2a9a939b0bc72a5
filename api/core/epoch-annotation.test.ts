import { expect, it } from 'vitest';
import { parseEpochAnnotation, withAnnotatedEpoch } from './epoch-annotation.js';
import { ANNOTATIONS } from './group.js';

const uid = '0123abcd-0000';
const epoch = { epoch: 2, workflowId: 'x/c/shop/app/0123abcd/2', firstRunId: 'run', namespaceId: 'n' };
const annotations = withAnnotatedEpoch({}, epoch);

it('an epoch round-trips through the annotation', () => {
  expect(parseEpochAnnotation({ uid, annotations })).toEqual(epoch);
});

it('a restored copy has no epoch', () => {
  expect(parseEpochAnnotation({ uid: 'ffffffff-0000', annotations })).toBeUndefined();
});

it.each(['', '{', '[]', JSON.stringify({ ...epoch, epoch: 3 }), JSON.stringify({ ...epoch, firstRunId: 1 })])(
  '%j is not a valid epoch',
  (text) => {
    expect(parseEpochAnnotation({ uid, annotations: { [ANNOTATIONS.workflow]: text } })).toBeUndefined();
  },
);
