import { expect, test } from 'vitest';
import { nextReplicaChange } from './locality.js';

function listChanges(
  locality: string,
  primaryZone: string,
  wanted: Parameters<typeof nextReplicaChange>[1],
): string[] {
  const change = nextReplicaChange({ locality, primaryZone }, wanted);
  if (change === undefined) return [];
  return [
    ...Object.values(change),
    ...listChanges(change.locality ?? locality, change.primaryZone ?? primaryZone, wanted),
  ];
}

test('[F7.15] adds zones one by one, then moves the leaders, then removes zones', () => {
  expect(listChanges('FULL{1}@a', 'a', { locality: 'F@b,F@c', primaryZone: 'c;b' })).toEqual([
    'FULL{1}@a,FULL{1}@b',
    'FULL{1}@a,FULL{1}@b,FULL{1}@c',
    'c;b',
    'FULL{1}@b,FULL{1}@c',
  ]);
});

test.each(['RANDOM', 'b,a', 'a, b'])(
  '[F7.15] the primary zone %s and a reformatted locality are no change',
  (zone) => {
    const wanted = { locality: 'FULL{1}@a,FULL{1}@b,READONLY{1}@c', primaryZone: 'a,b' };
    expect(listChanges('FULL{1}@b, FULL{1}@a, READONLY{ALL_SERVER}@c', zone, wanted)).toEqual([]);
  },
);

test.each([
  ['RANDOM', { locality: 'FULL{1}@a,FULL{1}@b' }],
  ['a,b;c', { locality: 'FULL{1}@a,FULL{1}@b', primaryZone: 'a,b' }],
  ['a,b,c', { primaryZone: 'a,b' }],
])('[F7.15] the first step in removing a zone while the primary zone is %s', (primaryZone, change) => {
  const wanted = { locality: 'F@a,F@b', primaryZone: 'a,b' };
  expect(nextReplicaChange({ locality: 'F@a, F@b, F@c', primaryZone }, wanted)).toEqual(change);
});
