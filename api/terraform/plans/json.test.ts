import { describe, expect, it } from 'vitest';
import { createPlanReader, type PlanReading } from './json.js';

function read(plan: object | string, chunk = 1 << 20): PlanReading {
  const all = Buffer.from(typeof plan === 'string' ? plan : JSON.stringify(plan));
  const reader = createPlanReader(String);
  for (let at = 0; at < all.length; at += chunk) if (!reader.push(all.subarray(at, at + chunk))) break;
  return reader.end();
}

const change = (address: string, ...actions: string[]): object => ({
  address,
  mode: 'managed',
  type: 't',
  name: address.split('.').at(-1),
  change: { actions, before: { address: 'not this one' }, after: { actions: ['create'] } },
});

describe('the plan JSON reader [T4.4, T6.1]', () => {
  it('lists and counts changes, with a replacement as one add and one destroy [T4.4] [T6.1]', () => {
    const reading = read({
      format_version: '1.2',
      resource_changes: [
        change('t.a', 'create'),
        change('t.b', 'update'),
        change('t.c', 'delete'),
        change('t.d', 'delete', 'create'),
        { ...change('module.m.t.e', 'create', 'delete'), module_address: 'module.m' },
        change('t.f', 'no-op'),
        change('t.g', 'forget'),
        { ...change('data.t.h', 'read'), mode: 'data' },
      ],
      output_changes: { o: { actions: ['update'] }, same: { actions: ['no-op'] } },
      resource_drift: [change('t.a', 'update')],
    });
    expect(reading).toEqual({
      plan: {
        add: 3,
        change: 1,
        destroy: 3,
        resources: [
          { address: 't.c', type: 't', name: 'c', action: 'delete' },
          { address: 't.d', type: 't', name: 'd', action: 'replace' },
          { address: 'module.m.t.e', type: 't', name: 'e', module: 'module.m', action: 'replace' },
          { address: 't.b', type: 't', name: 'b', action: 'update' },
          { address: 't.a', type: 't', name: 'a', action: 'create' },
        ],
        resourceCount: 5,
        imports: 0,
        moves: 0,
        forgets: 1,
        stateChanges: [{ address: 't.g', action: 'forget' }],
        outputs: ['o'],
      },
      refreshed: [expect.objectContaining({ address: 't.a' })],
    });
  });

  it('returns the same result regardless of chunk size and key order', () => {
    const plan =
      '{"resource_changes":[{"change":{"actions":["create"]},"address":"t[\\"\\u00e9\\"].a","mode":"managed"}],"format_version":"1.0"}';
    const whole = read(plan);
    expect(whole).toMatchObject({ plan: { add: 1, resources: [{ address: 't["é"].a' }] } });
    for (let size = 1; size < 7; size += 1) expect(read(plan, size)).toEqual(whole);
  });

  it('keeps 200 rows but counts all changes [T1.6]', () => {
    const many = Array.from({ length: 300 }, (_, i) => change(`t.r${i}`, 'create'));
    const reading = read({ format_version: '1.2', resource_changes: many });
    if (!('plan' in reading)) throw new Error(reading.message);
    expect([reading.plan.resources.length, reading.plan.resourceCount, reading.plan.add]).toEqual([
      200, 300, 300,
    ]);
  });

  it('counts an import or a move in addition to the change of the same resource [T30.4]', () => {
    const reading = read({
      format_version: '1.2',
      resource_changes: [
        { ...change('t.new', 'update'), previous_address: 't.old' },
        { ...change('t.found'), change: { actions: ['no-op'], importing: { id: 'x' } } },
        change('t.kept', 'create', 'forget'),
      ],
      output_changes: Object.fromEntries(
        Array.from({ length: 201 }, (_, i) => [`o${i}`, { actions: ['create'] }]),
      ),
    });
    expect(reading).toMatchObject({
      plan: {
        ...{ add: 1, change: 1, imports: 1, moves: 1, forgets: 1, outputCount: 201 },
        stateChanges: [
          { address: 't.kept', action: 'forget' },
          { address: 't.found', action: 'import' },
          { address: 't.new', action: 'move', from: 't.old' },
        ],
      },
    });
  });

  it.each([
    ['a later major version', { format_version: '2.0', resource_changes: [] }, 'its format_version is "2.0"'],
    ['an earlier major version', { format_version: '0.2' }, 'its format_version is "0.2"'],
    ['no version', {}, 'its format_version is missing'],
    ['truncated JSON', '{"format_version":"1.2"', 'it is not valid JSON: it is truncated'],
    ['empty input', '', 'it is not valid JSON: it is empty'],
  ])('rejects %s [T6.1]', (_, plan, message) => {
    expect(read(plan)).toEqual({ reason: 'UnknownPlanFormat', message: expect.stringContaining(message) });
  });
});
