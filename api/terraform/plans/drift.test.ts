import { expect, it } from 'vitest';
import { findDrift, type FoundDrift } from './drift.js';
import { createPlanReader } from './json.js';

/** Finds the drift in a plan whose resources have these JSON values before and after the refresh. */
function driftOf(...changes: [before: string, after: string][]): Promise<FoundDrift> {
  const entries = changes.map(
    ([before, after], n) => `{"address":"t.é${n}","change":{"before":${before},"after":${after}}}`,
  );
  const json = Buffer.from(`{"format_version":"1.2","resource_drift":[${entries.join(',')}]}`);
  const reader = createPlanReader(String);
  reader.push(json);
  const reading = reader.end();
  if (!('plan' in reading)) throw new Error(reading.message);
  return findDrift(reading.refreshed, {
    readText: ({ start, end }) => Promise.resolve(json.toString('utf8', start, end)),
    redact: String,
  });
}

it.each([
  ['{"m":[{"labels":null,"name":"a"}]}', '{"m":[{"labels":{},"name":"a"}]}', 0],
  ['{"a":null,"b":null,"c":[]}', '{"a":"","b":[],"c":null}', 0],
  [String.raw`{"a":"\"","b":null}`, String.raw`{"a":"\"","b":""}`, 0],
  ['{"a":1}', '{"a":1}', 0],
  ['{"tags":{}}', '{"tags":{"new":""}}', 1],
  ['{"a":"x"}', '{"a":""}', 1],
  ['{"a":null}', '{"a":false}', 1],
  ['{"a":[]}', '{"a":[""]}', 1],
  ['{"policy":"{}"}', '{"policy":"[]"}', 1],
  [String.raw`{"a":"\"{}"}`, String.raw`{"a":"\"null"}`, 1],
  ['{"a":9007199254740992}', '{"a":9007199254740993}', 1],
  ['{"id":"deleted"}', 'null', 1],
])('a change from %s to %s counts as %d drifted resources [T13.3]', async (before, after, count) => {
  expect((await driftOf([before, after])).driftedCount).toBe(count);
});

it('the fingerprint changes with any value, also of a resource that is not listed [T13.3]', async () => {
  const others = Array.from({ length: 60 }, (): [string, string] => ['{"a":0}', '{"a":1}']);
  const [red, again, green] = await Promise.all(
    ['{"a":"red","b":null}', '{"a":"red","b":{}}', '{"a":"green","b":null}'].map((after) =>
      driftOf(...others, ['{"a":"blue","b":null}', after]),
    ),
  );
  expect([red?.drifted.length, red?.driftedCount]).toEqual([50, 61]);
  expect(again?.fingerprint).toBe(red?.fingerprint);
  expect(green?.fingerprint).not.toBe(red?.fingerprint);
});
