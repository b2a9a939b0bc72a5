import { describe, expect, it } from 'vitest';
import { applyClusternetJsonPatch, applyClusternetMergePatch } from './json-patch.js';

describe('mergePatch', () => {
  it('merges maps, replaces lists and removes keys set to null', () => {
    expect(
      applyClusternetMergePatch({ a: { b: 1, c: 2 }, l: [1, 2] }, { a: { b: null, d: 3 }, l: [9] }),
    ).toEqual({
      a: { c: 2, d: 3 },
      l: [9],
    });
  });

  it('does not modify its input', () => {
    const input = { a: { b: 1 } };
    applyClusternetMergePatch(input, { a: { b: 2 } });
    expect(input).toEqual({ a: { b: 1 } });
  });
});

describe('applyClusternetJsonPatch', () => {
  const document = { spec: { replicas: 1, list: ['a', 'b'] }, 'a/b': 1 };

  it('adds, replaces, removes, moves and copies', () => {
    const result = applyClusternetJsonPatch(document, [
      { op: 'replace', path: '/spec/replicas', value: 3 },
      { op: 'add', path: '/spec/list/1', value: 'x' },
      { op: 'add', path: '/spec/list/-', value: 'z' },
      { op: 'remove', path: '/spec/list/0' },
      { op: 'copy', from: '/spec/replicas', path: '/copy' },
      { op: 'move', from: '/a~1b', path: '/moved' },
    ]);
    expect(result).toEqual({ spec: { replicas: 3, list: ['x', 'b', 'z'] }, copy: 3, moved: 1 });
    expect(document.spec.replicas).toBe(1);
  });

  it('silently changes nothing when a path is missing, as Clusternet does', () => {
    const operations = [
      { op: 'replace', path: '/spec/replicas', value: 9 },
      { op: 'replace', path: '/no/such', value: 1 },
    ];
    expect(applyClusternetJsonPatch(document, operations)).toEqual(document);
    for (const path of ['/spec/no', '/no/such']) {
      expect(applyClusternetJsonPatch(document, [{ op: 'remove', path }])).toEqual(document);
    }
    expect(applyClusternetJsonPatch(document, [{ op: 'replace', path: '/spec/list/7', value: 'x' }])).toEqual(
      document,
    );
    expect(applyClusternetJsonPatch(document, [{ op: 'test', path: '/no/such', value: 1 }])).toEqual(
      document,
    );
  });

  it('copies a missing key as null, ignores a move from one, and tolerates a path without a leading slash', () => {
    const from = '/spec/no';
    expect(applyClusternetJsonPatch(document, [{ op: 'copy', from, path: '/copy' }])).toMatchObject({
      copy: null,
    });
    expect(applyClusternetJsonPatch(document, [{ op: 'move', from, path: '/moved' }])).toEqual(document);
    expect(applyClusternetJsonPatch(document, [{ op: 'remove', path: 'spec' }])).toEqual(document);
    expect(applyClusternetJsonPatch(document, [{ op: 'add', path: 'data/x', value: 1 }])).toMatchObject({
      x: 1,
    });
  });

  it('adds a missing object key on replace, as Clusternet does', () => {
    expect(
      applyClusternetJsonPatch(document, [{ op: 'replace', path: '/spec/new', value: 1 }]),
    ).toMatchObject({
      spec: { replicas: 1, new: 1 },
    });
  });

  it('rejects an invalid list index', () => {
    expect(() => applyClusternetJsonPatch(document, [{ op: 'remove', path: '/spec/list/7' }])).toThrow(
      'index 7 is out of range for a list of 2',
    );
    expect(() => applyClusternetJsonPatch(document, [{ op: 'add', path: '/spec/list/x', value: 1 }])).toThrow(
      'index x is out of range',
    );
  });

  it('replaces the whole document at the empty path', () => {
    expect(applyClusternetJsonPatch(document, [{ op: 'replace', path: '', value: { a: 1 } }])).toEqual({
      a: 1,
    });
  });

  it('rejects a failed test and an unknown operation', () => {
    expect(() =>
      applyClusternetJsonPatch(document, [{ op: 'test', path: '/spec/replicas', value: 2 }]),
    ).toThrow('test failed');
    expect(() => applyClusternetJsonPatch(document, [{ op: 'swap', path: '/a' }])).toThrow(
      'unknown JSON patch operation "swap"',
    );
  });
});
