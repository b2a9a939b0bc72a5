import { expect, it } from 'vitest';
import { findTriggerCycles } from './cycles.js';
import type { TriggerEdge } from './cycles.js';

let minute = 0;
const edge = (uid: string, source: string, target: string, more: Partial<TriggerEdge['metadata']> = {}) => {
  minute += 1;
  return {
    metadata: {
      name: uid,
      namespace: 'ns',
      uid,
      creationTimestamp: `2026-11-01T00:${String(minute).padStart(2, '0')}:00Z`,
      ...more,
    },
    spec: { source: { name: source }, target: { name: target } },
  } satisfies TriggerEdge;
};

it('reports the cycle on the trigger that closes it, and keeps the older triggers [T12.2]', () => {
  const all = [edge('1', 'a', 'b'), edge('2', 'b', 'c'), edge('3', 'c', 'a'), edge('4', 'c', 'd')];
  expect([...findTriggerCycles(all.toReversed())]).toEqual([['3', ['ns/c', 'ns/a', 'ns/b', 'ns/c']]]);
});

it('breaks a tie by UID when two triggers created at the same time form a cycle [T12.2]', () => {
  const creationTimestamp = '2026-11-01T00:00:00Z';
  const all = [edge('y', 'b', 'a', { creationTimestamp }), edge('x', 'a', 'b', { creationTimestamp })];
  expect([...findTriggerCycles(all).keys()]).toEqual(['y']);
});

it('a self-trigger is a cycle, but the same name in another namespace is not [T12.2]', () => {
  expect([...findTriggerCycles([edge('1', 'a', 'a')]).values()]).toEqual([['ns/a', 'ns/a']]);
  const foreign = edge('2', 'a', 'a');
  const other = { ...foreign, spec: { ...foreign.spec, source: { name: 'a', namespace: 'base' } } };
  expect(findTriggerCycles([other]).size).toBe(0);
});

it('ignores a trigger that closes a cycle when checking later triggers [T12.2]', () => {
  const all = [edge('1', 'a', 'b'), edge('2', 'b', 'a'), edge('3', 'c', 'b'), edge('4', 'a', 'c')];
  expect([...findTriggerCycles(all).keys()]).toEqual(['2']);
});
