import { describe, expect, it } from 'vitest';
import { findInDoubtCreations, shortenAddress } from '../../../api/terraform/plans/facts.js';
import type { PlanFacts, PlannedResource } from '../../../api/terraform/plans/facts.js';
import { applyMovesToRows, buildPlannedRows, finalizeResourceRows } from './resources.js';

const resource = (address: string, action: PlannedResource['action']): PlannedResource => ({
  address,
  action,
  type: 't',
  name: 'n',
});
const facts = (resources: PlannedResource[], resourceCount = resources.length): PlanFacts => ({
  hasChanges: true,
  add: 0,
  change: 0,
  destroy: 0,
  outputs: [],
  drifted: [],
  driftedCount: 0,
  resources,
  resourceCount,
});
const rows = buildPlannedRows(
  facts([resource('a', 'create'), resource('b', 'replace'), resource('c', 'delete')], 5),
);
const statuses = (of: typeof rows): string[] => of.rows.map(({ applyStatus }) => applyStatus);

describe('resource rows', () => {
  it('list the planned resources and count the omitted ones [T4.4]', () => {
    expect(rows.leftOut).toBe(2);
    expect(statuses(rows)).toEqual(['pending', 'pending', 'pending']);
  });

  it('are updated individually, never in bulk [T4.4]', () => {
    const moved = applyMovesToRows(rows, [
      { address: 'a', action: 'create', status: 'applying' },
      { address: 'b', action: 'delete', status: 'completed' },
      { address: 'x', action: 'create', status: 'completed' },
    ]);
    expect(statuses(moved)).toEqual(['applying', 'applying', 'pending']);
  });

  it('complete a replacement only after both its create and its delete [T4.4]', () => {
    const both = [
      { address: 'b', action: 'create', status: 'completed' },
      { address: 'b', action: 'delete', status: 'completed' },
    ] as const;
    expect(statuses(applyMovesToRows(rows, both))).toEqual(['pending', 'completed', 'pending']);
    const failed = [both[0], { ...both[1], status: 'failed' as const }];
    expect(statuses(applyMovesToRows(rows, failed))).toEqual(['pending', 'failed', 'pending']);
  });

  it('are unknown for changes that are unfinished or in doubt [T8.9]', () => {
    const moved = applyMovesToRows(rows, [
      { address: 'a', action: 'create', status: 'applying' },
      { address: 'c', action: 'delete', status: 'completed' },
    ]);
    expect(statuses(finalizeResourceRows(moved, [{ address: 'c' }]))).toEqual([
      'unknown',
      'pending',
      'unknown',
    ]);
  });
});

it('200 rows with the longest addresses stay distinct and are small enough to be reported 400 times [T1.6] [T4.4]', () => {
  const long = (n: number): string => `module.${'m'.repeat(1000)}.t.n["${String(n).padStart(3, '0')}"]`;
  const all = Array.from({ length: 200 }, (_, n) => resource(shortenAddress(long(n)), 'create'));
  const { rows: shown } = buildPlannedRows(facts(all));
  expect(new Set(shown.map(({ resourceAddress }) => resourceAddress)).size).toBe(200);
  expect(400 * JSON.stringify(shown).length).toBeLessThan(30 * 1024 ** 2);
  const moved = applyMovesToRows({ rows: shown, leftOut: 0 }, [
    { address: shortenAddress(long(7)), action: 'create', status: 'completed' },
  ]);
  expect(moved.rows.filter(({ applyStatus }) => applyStatus === 'completed')).toHaveLength(1);
});

it('assumes that a plan with omitted rows creates the in-doubt resources that it does not list [T8.9]', () => {
  const plan = [resource('a', 'create'), resource('b', 'delete'), resource('c', 'replace')];
  expect(findInDoubtCreations(facts(plan), ['a', 'b', 'c', 'd'])).toEqual(['a', 'c']);
  expect(findInDoubtCreations(facts(plan, 300), ['b', 'd'])).toEqual(['d']);
});
