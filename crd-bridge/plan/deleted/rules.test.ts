import { describe, expect, it } from 'vitest';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { nameCopyOf } from '../../../api/plan/runs/copy-name.js';
import { createRunGraph } from '../../../api/plan/runs/graph.js';
import { decideKeep } from './rules.js';

/** Copies of the runs of a hook, oldest first. */
function decideAll(runs: { mode?: string; status?: object }[]): string[] {
  const copies = runs.map(({ mode, status }, index) => {
    const source = { name: 'hook', uid: String(index).padStart(8, '0') };
    const annotations = { [ANNOTATIONS.keptFor]: JSON.stringify([source]) };
    return {
      metadata: { namespace: 'shop', name: nameCopyOf(source), uid: `copy-${index}`, annotations },
      spec: { planRef: 'release', operationType: 'Execute', mode },
      status: { phase: 'Succeeded', startTime: new Date(index * 60_000).toISOString(), ...status },
      stub: { hasEffects: true, origin: source.uid },
    };
  });
  const view = { graph: createRunGraph(copies), plan: () => undefined };
  return copies.map((copy) => decideKeep(view, copy));
}

const times = <T>(count: number, value: T): T[] => Array.from({ length: count }, () => value);

describe('the copies of deleted runs [S5.68]', () => {
  it('are limited to the install and the ten newest upgrades', () => {
    expect(decideAll([{}, ...times(13, { mode: 'Upgrade' })])).toEqual([
      'keep',
      ...times(3, 'overLimit'),
      ...times(10, 'keep'),
    ]);
  });

  it('are limited for a hook that always fails', () => {
    expect(decideAll(times(12, { status: { phase: 'Failed' } }))).toEqual([
      'keep',
      'overLimit',
      ...times(10, 'keep'),
    ]);
  });

  it('end with a revert, a failback or a later run of the whole plan', () => {
    const by = { name: 'other', uid: 'other' };
    expect(decideAll([{}, {}, { status: { revertedBy: by } }, { status: { reversedBy: by } }])).toEqual([
      'ended',
      'keep',
      'ended',
      'ended',
    ]);
  });
});
