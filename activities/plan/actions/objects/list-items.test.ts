import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { KubeObject } from '../../../../kube/object.js';
import { fieldMaskOf } from './field-mask.js';
import { findMergeKeys } from './list-items.js';
import { listWrittenFields } from './requested-fields.js';
import { planRestore } from './restore.js';
import type { RecordedObject } from './written-fields.js';

const owners = [
  {
    fieldsV1: {
      'f:env': { 'k:{"name":"A"}': {} },
      'f:ports': { 'k:{"port":53,"protocol":"TCP"}': {} },
      'f:tags': { 'v:"x"': {} },
    },
  },
];

/** `A=1 B=2` as a list of variables. */
const env = (text: string) => ({
  env: (text.match(/\S+/g) ?? []).map((pair) => ({ name: pair[0], value: pair.slice(2) })),
});

function restore(states: Record<'prior' | 'body' | 'after' | 'current', object>, more = {}): unknown {
  const plan = planRestore({ ...states, mask: fieldMaskOf(states.body, findMergeKeys(owners)), ...more });
  if (plan.kind === 'conflict') return plan.conflicts.map(({ field }) => field);
  return plan.kind === 'change' ? plan.desired : states.current;
}

describe('the undo of a merged list [S3.16]', () => {
  const run = (prior: string, body: string, after: string, current: string, more = {}): unknown =>
    restore({ prior: env(prior), body: env(body), after: env(after), current: env(current) }, more);

  it.each([
    ['keeps a later change of another item', 'A=1 B=1', 'A=2', 'A=2 B=1', 'A=2 B=9', 'A=1 B=9'],
    ['keeps a later item in its place', 'A=1', 'A=2', 'A=2', 'C=9 A=2', 'C=9 A=1'],
    ['keeps a later removal', 'A=1 B=1', 'A=2', 'A=2 B=1', 'A=2', 'A=1'],
    ['keeps a change just before the write', 'A=1 B=1', 'A=2', 'A=2 B=9', 'A=2 B=9', 'A=1 B=9'],
    ['removes an added item', 'A=1', 'B=2', 'A=1 B=2', 'A=9 B=2', 'A=9'],
    ['reverses its own reordering', 'A=1 B=1', 'B=1 A=1', 'B=1 A=1', 'B=1 C=9 A=1', 'A=1 C=9 B=1'],
    ['keeps a later reordering', 'A=1 B=1', 'A=2', 'A=2 B=1', 'B=1 A=2', 'B=1 A=1'],
  ])('%s', (_, prior, body, after, current, expected) => {
    expect(run(prior, body, after, current)).toEqual(env(expected));
  });

  it.each([
    ['a changed field', 'A=1 B=1', 'A=3 B=9', 'A=1 B=9'],
    ['a removed item', 'A=1 B=1', 'B=9', 'A=1 B=9'],
    ['a changed item that it added', 'B=1', 'A=3 B=9', 'B=9'],
  ])('reports %s, and overwrites only that', (_, prior, current, expected) => {
    expect(run(prior, 'A=2', 'A=2 B=1', current)).toContain('env[name=A].value');
    expect(run(prior, 'A=2', 'A=2 B=1', current, { overwrite: true })).toEqual(env(expected));
  });

  it('returns a removed item to its place', () => {
    const body = { env: [{ name: 'B', $patch: 'delete' }] };
    const states = { prior: env('A=1 B=1 C=1'), body, after: env('A=1 C=1'), current: env('A=9 C=1') };
    expect(restore(states)).toEqual(env('A=9 B=1 C=1'));
  });

  it('finds an item whose request omits a key with a default', () => {
    const ports = (tcp: number, udp: number) => ({
      ports: [
        { port: 53, protocol: 'TCP', target: tcp },
        { port: 53, protocol: 'UDP', target: udp },
      ],
    });
    const body = { ports: [{ port: 53, target: 2 }] };
    expect(restore({ prior: ports(1, 1), body, after: ports(2, 1), current: ports(2, 9) })).toEqual(
      ports(1, 9),
    );
  });

  it('removes only its own value from a set', () => {
    const states = {
      prior: {},
      body: { tags: ['x'] },
      after: { tags: ['x'] },
      current: { tags: ['x', 'y'] },
    };
    expect(restore(states)).toEqual({ tags: ['y'] });
  });

  it('compares the whole list if keys repeat, or the patch replaced it', () => {
    expect(run('A=1 A=0', 'A=2', 'A=2', 'A=2 B=9')).toEqual(['env']);
    const body = { env: [{ $patch: 'replace' }, ...env('A=2').env] };
    expect(restore({ prior: env('A=1'), body, after: env('A=2'), current: env('A=2 B=9') })).toEqual(['env']);
  });

  it('restores exactly the prior list if no other client changed it [S3.17]', () => {
    const item = fc.record({ name: fc.constantFrom(...'ABCD'), value: fc.nat(2) }, { noNullPrototype: true });
    const list = fc.uniqueArray(item, { selector: ({ name }) => name }).map((items) => ({ env: items }));
    fc.assert(
      fc.property(list, list, list, (prior, body, after) => {
        expect(restore({ prior, body, after, current: after }, { exact: true })).toEqual(prior);
      }),
    );
  });
});

describe('listWrittenFields', () => {
  const key = { apiVersion: 'example.com/v1', kind: 'App', name: 'web' };
  const app = (fields: object): KubeObject => ({ metadata: { name: 'web' }, ...fields });
  const record = (operation: string, prior: object, intent: object): RecordedObject => ({
    key,
    operation,
    owners,
    object: app(prior),
    intent: app(intent),
  });

  it('lists the requested leaves that differed, with list items by their keys', () => {
    expect(listWrittenFields(record('Apply', env('A=1 B=1'), env('A=2 B=1')), app(env('B=9 A=3')))).toEqual([
      { field: 'env[name=A].value', prior: '1', written: '2', found: '3' },
    ]);
  });

  it('counts a list that a merge patch replaced as one field, and null as a removal', () => {
    const recorded = record('Patch', { ...env('A=1'), paused: true }, { ...env('A=2'), paused: null });
    expect(listWrittenFields(recorded, app(env('A=2')))).toEqual([
      { field: 'env', prior: env('A=1').env, written: env('A=2').env, found: env('A=2').env },
      { field: 'paused', prior: true, written: undefined, found: undefined },
    ]);
  });

  it('prefers the value that the server stored', () => {
    const [recorded, stored] = [record('Apply', { cpu: '500m' }, { cpu: 0.5 }), app({ cpu: '500m' })];
    expect(listWrittenFields(recorded, stored, { key, object: stored })).toEqual([]);
  });
});
