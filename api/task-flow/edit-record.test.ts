import { expect, test } from 'vitest';
import { z } from 'zod';
import { defineResource } from './define-resource.js';
import { createRequestCheck, reviewEdits, updateEditRecord } from './edit-record.js';
import { defineKind } from './kind.js';

const Thing = defineKind({
  group: 'example.com',
  version: 'v1',
  kind: 'Thing',
  description: '',
  spec: z.object({
    name: z.string(),
    disk: z.object({ size: z.int(), type: z.string().optional() }),
    pools: z.array(z.object({ zone: z.string(), tier: z.string().optional() })),
  }),
  statuses: ['running'],
});
const RULES = {
  'spec.name': 'refused',
  'spec.disk': 'atCreation',
  'spec.disk.size': 'applied',
  'spec.pools': 'applied',
  'spec.pools[zone].tier': { rule: 'atCreation', advice: 'add a pool' },
  'metadata.annotations.mode': {
    rule: 'atCreation',
    matches: ({ facts }: { facts: unknown }) => facts as boolean | undefined,
  },
} as const;
const define = (edits: object) =>
  defineResource(Thing, {
    initial: 'running',
    idle: ['running'],
    observe: () => Promise.resolve({ facts: undefined }),
    select: () => 'running',
    flows: [],
    edits: edits as typeof RULES,
  });
const definition = define(RULES);
const spec = { name: 'a', disk: { size: 1 }, pools: [{ zone: 'z1', tier: 'hot' }] };
const objectOf = (change: object, edits?: object, mode?: string) => ({
  metadata: { name: 'thing', annotations: mode === undefined ? undefined : { 'example.com/mode': mode } },
  spec: { ...spec, ...change },
  status: { status: 'running', edits },
});
const created = updateEditRecord(definition, objectOf({}, {}), undefined);
const pathsOf = (lines: string[] = []) => lines.map((line) => line.split(' ')[0]);

test('[F1.11] the rules must cover the spec, and nothing else', () => {
  expect(() =>
    define({ 'spec.disk': 'applied', 'spec.pools[].zone': 'refused', 'spec.colour': 'applied' }),
  ).toThrow(
    /no rule for spec.name[^]*no rule for spec.pools\[\].tier[^]*identifies an item[^]*spec.colour, but/,
  );
});

test.each([
  [{ disk: { size: 2, type: '' } }, [], []],
  [{ pools: [{ zone: 'z0', tier: 'cold' }, ...spec.pools] }, [], []],
  [{ disk: { size: 1, type: 'ssd' } }, [], ['spec.disk']],
  [{ pools: [{ zone: 'z1' }] }, [], ['spec.pools[z1].tier']],
  [{ name: 'b' }, ['spec.name'], []],
])(
  '[F1.11] the edit %j is refused for %j and ignored for %j, and can be reverted',
  (change, refused, ignored) => {
    const [old, edited] = [objectOf({}, created), objectOf(change, created)];
    const { refusals, warnings } = reviewEdits(definition, edited, old);
    expect([refusals, warnings].map((all) => all.map(({ path }) => path))).toEqual([refused, ignored]);
    const record = updateEditRecord(definition, edited, undefined);
    expect(pathsOf(record.ignored)).toEqual([...refused, ...ignored]);
    expect(reviewEdits(definition, old, objectOf(change, record))).toEqual({ refusals: [], warnings: [] });
    expect(updateEditRecord(definition, objectOf({}, record), undefined)).toEqual(created);
  },
);

test('[F1.11] an edit from before the record is found by its facts, and counts as requested once it changes', () => {
  const record = updateEditRecord(definition, objectOf({}, undefined, 'old'), false);
  expect(pathsOf(record.ignored)).toEqual(['metadata.annotations.mode']);
  expect(updateEditRecord(definition, objectOf({}, record, 'old'), undefined)).toEqual(record);
  const isRequested = (edits: object | undefined, mode: string) =>
    createRequestCheck(definition, objectOf({}, edits, mode))('metadata.annotations.mode');
  expect([isRequested(undefined, 'old'), isRequested(record, 'old'), isRequested(record, 'new')]).toEqual([
    false,
    false,
    true,
  ]);
  expect(updateEditRecord(definition, objectOf({}, record), true).ignored).toBeUndefined();
});
