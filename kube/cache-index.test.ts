import { expect, it } from 'vitest';
import { createCacheIndex, createCacheSubset } from './cache-index.js';
import { createObjectStore, type Cacheable } from './object-store.js';

const createStore = () => createObjectStore({ apiVersion: 'v1', kind: 'Thing', trim: (object) => object });
const thing = (name, version, finalizers, uid = name) => ({
  metadata: { name, namespace: 'a', uid, resourceVersion: String(version), finalizers },
});
const versions = (objects: Cacheable[]) =>
  objects.map(({ metadata }) => `${metadata.name}@${metadata.resourceVersion}`);

it('finds objects by each of their keys, through changes, replacements and deletions', () => {
  const store = createStore();
  store.set(thing('early', 1, ['x', 'y']));
  const find = createCacheIndex(store, ({ metadata }) => metadata.finalizers);
  store.set(thing('late', 2, ['y', 'y']));
  expect(versions(find('y'))).toEqual(['early@1', 'late@2']);

  store.set(thing('early', 3, ['y']));
  expect(find('x')).toEqual([]);
  expect(versions(find('y')).sort()).toEqual(['early@3', 'late@2']);

  store.set(thing('late', 4, ['z'], 'another-uid'));
  store.remove(thing('early', 5, []), '5');
  expect(find('y')).toEqual([]);
  expect(versions(find('z'))).toEqual(['late@4']);
});

it('has a change before the handlers that subscribe later', () => {
  const store = createStore();
  const list = createCacheSubset(store, ({ metadata }) => metadata.finalizers.length > 0);
  const seen = [];
  store.onChange(() => seen.push(versions(list())));
  store.set(thing('one', 1, ['x']));
  store.set(thing('one', 2, []));
  expect(seen).toEqual([['one@1'], []]);
});
