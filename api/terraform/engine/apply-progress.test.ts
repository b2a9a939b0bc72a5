import { expect, it } from 'vitest';
import { findInDoubtAfterLoss, createInstanceCollector } from './apply-progress.js';
import type { ResourceMove } from '../operation/result.js';
import { instanceKey } from '../state/state.js';

const move = (
  address: string,
  action: ResourceMove['action'],
  status: ResourceMove['status'],
): ResourceMove => ({ address, action, status });

it('after a lost apply, every change that the last state does not confirm is in doubt [T8.9]', () => {
  const after = createInstanceCollector();
  for (const name of [
    { type: 't', name: 'there' },
    { module: 'module.m["x.y"]', type: 't', name: 'each', index: 'k"1' },
    { type: 't', name: 'counted', index: 0 },
    { type: 't', name: 'kept' },
    { type: 't', name: 'replaced' },
  ])
    after.add({ key: instanceKey(name), isDeposed: false });
  const moves = [
    move('t.there', 'create', 'completed'),
    move('module.m["x.y"].t.each["k\\"1"]', 'create', 'completed'),
    move('t.counted[0]', 'create', 'completed'),
    move('t.counted[1]', 'create', 'completed'),
    move('t.begun', 'create', 'applying'),
    move('t.refused', 'create', 'failed'),
    move('t.kept', 'delete', 'completed'),
    move('t.gone', 'delete', 'completed'),
    move('t.replaced', 'delete', 'completed'),
    move('t.replaced', 'create', 'completed'),
    move('t.changed', 'update', 'completed'),
  ];
  expect(findInDoubtAfterLoss(moves, after).map(({ address, why }) => [address, why])).toEqual([
    ['t.counted[1]', 'notInState'],
    ['t.begun', 'noEnd'],
    ['t.refused', 'notInState'],
    ['t.kept', 'stillInState'],
  ]);
});

it('a replacement is in doubt while the state still has the old object [T8.9]', () => {
  const after = createInstanceCollector();
  after.add({ key: instanceKey({ type: 't', name: 'lost' }), isDeposed: false, id: 'old' });
  after.add({ key: instanceKey({ type: 't', name: 'saved' }), isDeposed: false, id: 'new' });
  const moves = ['t.lost', 't.saved'].flatMap((address) => [
    { ...move(address, 'delete', 'completed'), id: 'old' },
    { ...move(address, 'create', 'completed'), id: 'new' },
  ]);
  expect(findInDoubtAfterLoss(moves, after)).toEqual([
    { address: 't.lost', action: 'create', id: 'new', why: 'notInState' },
  ]);
});
