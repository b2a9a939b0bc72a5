import { describe, expect, it } from 'vitest';
import { createTestCli } from '../../testing/command-line.js';
import { createStyle } from '../../core/render/style.js';
import { assessUpgrade } from './assess.js';
import type { UpgradeState } from './assess.js';
import { upgradeLines } from './lines.js';
import type { LiveRun } from './live-runs.js';
import { findAffectedObjects } from './new-rules.js';

const run = (name: string, more: Partial<LiveRun> = {}): LiveRun => ({
  namespace: 'shop',
  name,
  phase: 'Running',
  workflowId: `dr/c/shop/${name}/1`,
  build: { deploymentName: 'drover-c', buildId: '0.1.0-aaaaaaaaaaaa', isPinned: false },
  ...more,
});
const pinnedTo = (buildId: string): Partial<LiveRun> => ({
  build: { deploymentName: 'drover-c', buildId, isPinned: true },
});
const running = (version: string, program: 'bridge' | 'worker' = 'worker') => ({
  program,
  where: 'Temporal',
  version,
  build: `${version}-aaaaaaaaaaaa`,
  processes: 1,
});
const situation = (more: Partial<UpgradeState> = {}): UpgradeState => ({
  target: { version: '0.2.0', build: '0.2.0-bbbbbbbbbbbb' },
  kept: [],
  programs: [running('0.1.0', 'bridge'), running('0.1.0')],
  definitions: [{ kind: 'DRPlan', state: 'same', lacks: [], beyond: [] }],
  runs: [],
  affected: [],
  ...more,
});
const style = createStyle({ color: false, unicode: true });
const linesOf = (of: UpgradeState): string[] => upgradeLines(of, assessUpgrade(of), { style, now: 0 });

describe('an upgrade', () => {
  it('is safe with active runs that any build can continue', () => {
    const now = situation({ runs: [run('a'), run('b')] });
    expect(assessUpgrade(now)).toMatchObject({
      from: '0.1.0',
      direction: 'upgrade',
      isSafe: true,
      obstacles: [],
    });
    expect(linesOf(now).at(-1)).toBe('safe now: 2 active runs can continue with 0.2.0');
    expect(linesOf(now)).toContainEqual(expect.stringMatching(/^0\.1\.0-a+ +Running +2$/));
    expect(linesOf(situation()).at(-1)).toBe('safe now: no active runs conflict with 0.2.0');
  });

  it('is not safe while a run is pinned to a build that will have no workers, unless the build is kept', () => {
    const runs = [run('a', pinnedTo('0.1.0-aaaaaaaaaaaa')), run('b', pinnedTo('0.2.0-bbbbbbbbbbbb'))];
    const now = situation({ runs });
    expect(assessUpgrade(now)).toMatchObject({
      isSafe: false,
      obstacles: [{ reason: 'pinned', runs: ['shop/a'] }],
    });
    expect(linesOf(now).at(-1)).toMatch(
      /^not now: 1 run is pinned to build "0\.1\.0-aaaaaaaaaaaa".*shop\/a.*keep that build's workers.*--keep 0\.1\.0-aaaaaaaaaaaa/,
    );
    expect(assessUpgrade(situation({ runs, kept: ['0.1.0-aaaaaaaaaaaa'] })).isSafe).toBe(true);
  });

  it('goes straight from any release to this one', () => {
    const now = situation({ programs: [running('0.1.0')], target: { version: '0.5.0' }, runs: [run('a')] });
    expect(assessUpgrade(now)).toMatchObject({ from: '0.1.0', isSafe: true, obstacles: [] });
  });

  it('is refused if a newer release is running', () => {
    expect(linesOf(situation({ programs: [running('0.3.0')] })).at(-1)).toMatch(
      /^not now: 0\.3\.0 is running, and 0\.2\.0 cannot continue its work.*restore a backup/,
    );
  });

  it('names every object that a new rule affects, and stays safe', () => {
    const plans = ['a', 'b', 'c', 'd', 'e'].map((name) => ({
      kind: 'DRPlan',
      metadata: { namespace: 'shop', name },
    }));
    const affected = findAffectedObjects({ plans, workflows: [], executions: [] }, [
      { id: 'owners', step: 'name an owner', findAffected: (stored) => stored.plans.slice(1) },
      { id: 'unused', step: 'do nothing', findAffected: (stored) => stored.workflows },
    ]);
    expect(linesOf(situation({ affected })).slice(-7)).toEqual([
      '',
      '! the new rule "owners" affects these objects: name an owner',
      '    DRPlan shop/b',
      '    DRPlan shop/c',
      '    DRPlan shop/d',
      '    DRPlan shop/e',
      'safe now: no active runs conflict with 0.2.0',
    ]);
  });

  it('gives advice about CRDs, missing components and stalled runs', () => {
    const notes = (more: Partial<UpgradeState>): string => assessUpgrade(situation(more)).notes.join('\n');
    expect(
      notes({ definitions: [{ kind: 'DRPlan', state: 'older', lacks: ['spec.a'], beyond: [] }] }),
    ).toContain('update the CRDs before');
    expect(notes({ programs: [running('0.1.0')] })).toContain('no bridge has polled Temporal');
    expect(notes({ runs: [run('a', { failing: 'nondeterminism' })] })).toContain('1 run is already stalled');
    expect(notes({ target: { version: '0.1.0' } })).toContain('0.1.0 is already running');
  });
});

describe('drover upgrade', () => {
  it('changes nothing, and explains how to upgrade', async () => {
    const { program } = createTestCli();
    await expect(program.parseAsync(['upgrade'], { from: 'user' })).rejects.toMatchObject({
      message: expect.stringContaining('only checks') as string,
      exitCode: 64,
    });
  });
});
