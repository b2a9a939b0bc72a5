import { expect, it } from 'vitest';
import { planDigest, type PlanDigestParts } from './digest.js';

const parts: PlanDigestParts = {
  run: 'r',
  planFile: 'p',
  archive: 'a',
  variables: 'v',
  lockFile: 'f',
  engine: { name: 'terraform', version: '1.11.4', digest: 'e' },
  lineage: 'l',
  serial: 3,
  targets: ['t.a'],
  replace: [],
  isDestroy: false,
};

it('the plan digest is the hash of the canonical JSON of its parts [T6.3]', () => {
  expect(planDigest(parts)).toBe('3337409e2d5da9ac10c5861d2921f2e431371562ba06e1dd84fe0bec2181be40');
});

it.each([
  { run: 'x' },
  { planFile: 'x' },
  { archive: 'x' },
  { variables: 'x' },
  { lockFile: 'x' },
  { lockFile: undefined },
  { directory: 'x' },
  { engine: { ...parts.engine, digest: 'x' } },
  { engine: { ...parts.engine, version: 'x' } },
  { lineage: 'x' },
  { serial: 4 },
  { targets: [] },
  { replace: ['t.a'] },
  { isDestroy: true },
] satisfies Partial<PlanDigestParts>[])('changing %o changes the plan digest [T6.3]', (change) => {
  expect(planDigest({ ...parts, ...change })).not.toBe(planDigest(parts));
});

it('unknown properties do not change the plan digest', () => {
  expect(planDigest({ ...parts, comment: 'x' } as PlanDigestParts)).toBe(planDigest(parts));
});
