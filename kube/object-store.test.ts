import { expect, it } from 'vitest';
import { createObjectStore, isNewerResourceVersion } from './object-store.js';
import type { Cacheable, Change } from './object-store.js';

const object = (name: string, resourceVersion: string, uid = `uid-${name}`): Cacheable => ({
  metadata: { namespace: 'shop', name, uid, resourceVersion },
});

function open() {
  const store = createObjectStore<Cacheable>({ apiVersion: 'v1', kind: 'ConfigMap', trim: (raw) => raw });
  const changes: string[] = [];
  store.onChange((change: Change<Cacheable>) => {
    const { name, resourceVersion } = change.object.metadata;
    changes.push(`${change.kind} ${name} ${resourceVersion ?? ''}`);
  });
  const version = (name: string): string | undefined => store.get('shop', name)?.metadata.resourceVersion;
  return { store, changes, version };
}

it('keeps the newest version regardless of arrival order', () => {
  const { store, changes, version } = open();
  store.set(object('a', '9'));
  store.set(object('a', '10'));
  store.set(object('a', '9'));
  expect(version('a')).toBe('10');
  expect(changes).toEqual(['set a 9', 'set a 10']);
});

it('does not restore a deleted object from a late write response', () => {
  const { store, version } = open();
  store.set(object('a', '5'));
  store.remove(object('a', '7'), '7');
  store.set(object('a', '6'));
  expect(version('a')).toBeUndefined();
  store.set(object('a', '8'));
  expect(version('a')).toBe('8');
});

it('reports a deletion when an object with a new UID takes the name', () => {
  const { store, changes } = open();
  store.set(object('a', '5', 'first'));
  store.set(object('a', '6', 'second'));
  expect(changes).toEqual(['set a 5', 'gone a 5', 'set a 6']);
});

it('removes objects missing from a full list, unless they were written after it', () => {
  const { store, changes, version } = open();
  for (const one of [object('a', '5'), object('b', '6'), object('c', '30')]) store.set(one);
  store.keepOnly(new Set(['uid-a']), '20');
  expect(['a', 'b', 'c'].map(version)).toEqual(['5', undefined, '30']);
  expect(changes.at(-1)).toBe('gone b 6');
});

it('accepts older versions after an etcd restore', () => {
  const { store, version } = open();
  store.set(object('a', '50'));
  store.markRolledBack();
  store.set(object('a', '20'));
  store.keepOnly(new Set(['uid-a']), '21');
  expect(version('a')).toBe('20');
  store.set(object('a', '19'));
  expect(version('a')).toBe('20');
});

it('finds changes that a watch missed', () => {
  const { store } = open();
  for (const one of [object('old', '5'), object('same', '6'), object('left', '7'), object('later', '90')])
    store.set(one);
  store.remove(object('dead', '8'), '8');
  const listed = (name: string, resourceVersion: string, uid = `uid-${name}`) => ({
    namespace: 'shop',
    name,
    uid,
    resourceVersion,
  });
  const { missed, removed, isRolledBack } = store.compare(
    [listed('old', '11'), listed('same', '6'), listed('new', '12'), listed('dead', '3')],
    '20',
  );
  expect(missed.map(({ name }) => name)).toEqual(['old', 'new']);
  expect(removed.map(({ metadata }) => metadata.name)).toEqual(['left']);
  expect(isRolledBack).toBe(false);
  expect(store.compare([listed('old', '4')], '20').isRolledBack).toBe(true);
});

it.each([
  ['10', '9', true],
  ['9', '10', false],
  ['10', '10', false],
  [undefined, '1', true],
  ['1', undefined, true],
])('isNewer(%s, %s) is %s', (candidate, known, expected) => {
  expect(isNewerResourceVersion(candidate, known)).toBe(expected);
});
