import { describe, expect, it } from 'vitest';
import { checkConsent } from './consent.js';
import { checkAccept } from './validate/consent.js';

const claim = (name: string) => ({ entry: `DeletesData:shop/${name}`, refusal: `${name} would go` });

describe('checkConsent [S16.9]', () => {
  it('lists every cause that is not accepted, and no other', () => {
    expect(checkConsent(['DeletesData:shop/a'], ['a', 'b', 'c'].map(claim), () => true)).toEqual({
      reason: 'DeletesData',
      message: expect.stringMatching(/^b would go; c would go; this run has changed nothing/),
      unaccepted: ['DeletesData:shop/b', 'DeletesData:shop/c'],
    });
  });

  it('passes what is accepted, and what the run only keeps', () => {
    const risks = [claim('a'), { entry: 'DeletesData:shop/kept' }];
    expect(checkConsent(['DeletesData:shop/a'], risks, () => true)).toBeUndefined();
  });

  it('rejects an entry that matches nothing, unless it could not be checked', () => {
    const check = (isChecked: boolean) =>
      checkConsent(['DeletesData:shop/a', 'DeletesData:shop/typo'], [claim('a')], () => isChecked);
    expect(check(true)?.message).toBe(
      'spec.accept has DeletesData:shop/typo, which matches nothing; it can accept DeletesData:shop/a',
    );
    expect(check(false)).toBeUndefined();
  });
});

it.each([
  ['Execute', 'DeletesData:shop/db', undefined],
  ['Revert', 'TargetGivenUp:db.example.com:6443', undefined],
  ['action', 'NoRollback', undefined],
  ['Execute', 'DeleteData:shop/db', /one of DeletesData:NAMESPACE\/CLAIM, .*did you mean DeletesData/],
  ['Execute', 'DeletesData', /must be DeletesData:NAMESPACE\/CLAIM/],
  ['Execute', 'NoRollback:p/s/w/a', /only to a Revert/],
  ['Revert', 'NoRollback', /must be NoRollback:PLAN/],
  ['action', 'NoRollback:other', /must be NoRollback$/],
])('the entry of an %s: %s [S16.9]', (owner, entry, fault) => {
  expect(checkAccept([entry], 'accept', owner).map(({ path, message }) => [path, message])).toEqual(
    fault === undefined ? [] : [['accept[0]', expect.stringMatching(fault)]],
  );
});
