import { describe, expect, it } from 'vitest';
import { diffStates } from './state-diff.js';

const state = (instances: object[], outputs: object = {}): string =>
  JSON.stringify({
    version: 4,
    serial: 1,
    outputs,
    resources: [
      { module: 'module.m["a b"]', mode: 'managed', type: 'net_vpc', name: 'x', instances },
      { mode: 'data', type: 'net_zone', name: 'z', instances: [{ attributes: { id: '1' } }] },
    ],
  });

describe('the diff of two states', () => {
  it('lists changed resources, attributes and outputs without their values', () => {
    const before = state(
      [
        { index_key: 'a', attributes: { id: '1', password: 'old-secret' } },
        { index_key: 'b', attributes: { id: '2' } },
      ],
      { url: { value: 'u1' }, gone: { value: 1 } },
    );
    const after = state(
      [
        { index_key: 'a', attributes: { id: '1', password: 'new-secret' } },
        { index_key: 0, attributes: {} },
      ],
      { url: { value: 'u2' } },
    );
    const changes = diffStates(before, after);
    expect(changes).toEqual([
      { kind: 'changed', address: 'module.m["a b"].net_vpc.x["a"]', attributes: ['password'] },
      { kind: 'removed', address: 'module.m["a b"].net_vpc.x["b"]' },
      { kind: 'added', address: 'module.m["a b"].net_vpc.x[0]' },
      { kind: 'removed', address: 'output.gone' },
      { kind: 'changed', address: 'output.url', attributes: ['value'] },
    ]);
    expect(JSON.stringify(changes)).not.toContain('secret');
  });

  it('accepts an empty first state, distinguishes deposed objects, and is empty for equal states', () => {
    const one = state([
      { attributes: {}, deposed: 'd1' },
      { attributes: {}, status: 'tainted' },
    ]);
    expect(diffStates('', one)?.map(({ address }) => address)).toEqual([
      'data.net_zone.z',
      'module.m["a b"].net_vpc.x',
      'module.m["a b"].net_vpc.x (deposed d1)',
    ]);
    expect(diffStates(one, one)).toEqual([]);
  });

  it.each(['[]', '{"version":3}', 'torn'])('is undefined for an unreadable state: %s', (text) => {
    expect(diffStates(text, state([]))).toBeUndefined();
  });
});
