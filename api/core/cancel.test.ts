import { expect, it } from 'vitest';
import { parseCancelAnnotation } from './cancel.js';
import { ANNOTATIONS } from './group.js';

it.each([
  ['true', 'cancel'],
  ['terminate', 'terminate'],
  ['temporal-lost', 'temporalLost'],
  ['yes', undefined],
  ['false', undefined],
  ['', undefined],
])('the cancel annotation %j requests %s', (value, expected) => {
  expect(parseCancelAnnotation({ [ANNOTATIONS.cancel]: value })).toBe(expected);
});

it('an object without the annotation requests no cancellation', () => {
  expect(parseCancelAnnotation({})).toBeUndefined();
  expect(parseCancelAnnotation(undefined)).toBeUndefined();
});
