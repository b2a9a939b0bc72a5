import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { createTestCli } from '../../testing/command-line.js';
import { createStyle } from '../../core/render/style.js';
import { assessUpgrade } from './assess.js';
import type { UpgradeState } from './assess.js';
import { upgradeLines } from './lines.js';
import type { LiveRun } from './live-runs.js';
import { BREAKING_CHANGES, breakingChangesAfter } from './steps.js';

const run = (name: string, more: Partial<LiveRun> = {}): LiveRun => ({
  namespace: 'shop',
  name,
  phase: 'Running',
  workflowId: `dr/c/shop/${name}/1`,
  isSealed: true,
  release: '0.1.0',
  inputEncoding: 'json/plain',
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

  it('is not safe across two minor versions at once', () => {
    const { obstacles } = assessUpgrade(
      situation({ programs: [running('0.1.0')], target: { version: '0.3.0' } }),
    );
    expect(obstacles).toMatchObject([
      { reason: 'skipped', what: expect.stringContaining('0.1.0') as string },
    ]);
    expect(assessUpgrade(situation({ programs: [running('0.1.7')] })).isSafe).toBe(true);
  });

  it('gives advice about CRDs and mixed versions', () => {
    const notes = (more: Partial<UpgradeState>): string => assessUpgrade(situation(more)).notes.join('\n');
    expect(
      notes({ definitions: [{ kind: 'DRPlan', state: 'older', lacks: ['spec.a'], beyond: [] }] }),
    ).toContain('update the CRDs before');
    expect(
      notes({ definitions: [{ kind: 'DRPlan', state: 'newer', lacks: [], beyond: ['spec.b'] }] }),
    ).toContain('keep the current CRDs');
    expect(notes({ programs: [running('0.1.0'), running('0.1.4', 'bridge')] })).toContain(
      'multiple versions are running: 0.1.0, 0.1.4',
    );
    expect(notes({ programs: [running('0.1.0')] })).toContain('no bridge has polled Temporal');
    expect(notes({ runs: [run('a', { failing: 'nondeterminism' })] })).toContain('1 run is already stalled');
    expect(notes({ target: { version: '0.1.0' } })).toContain('0.1.0 is already running');
  });
});

describe('a downgrade', () => {
  const checkDowngrade = (runs: LiveRun[], to = '0.0.9') =>
    assessUpgrade(situation({ target: { version: to }, runs }));

  it('is blocked only by the one-way changes that an active run depends on', () => {
    const reasons = (runs: LiveRun[]): string[] => checkDowngrade(runs).obstacles.map(({ reason }) => reason);
    expect(reasons([run('a')])).toEqual(['seals', 'queues', 'envelope']);
    expect(reasons([run('a', { inputEncoding: 'binary/zlib' })])).toContain('compression');
    expect(reasons([run('a', { isSealed: false })])).toEqual(['queues', 'envelope']);
    const { release: _, ...old } = run('old', { isSealed: false });
    expect(reasons([old])).toEqual([]);
    const { workflowId: __, ...waiting } = run('waiting');
    expect(reasons([waiting])).toEqual([]);
    expect(checkDowngrade([run('a')])).toMatchObject({ direction: 'downgrade', isSafe: false });
    expect(checkDowngrade([])).toMatchObject({ direction: 'downgrade', isSafe: true });
  });

  it('is safe if there is no one-way change between the versions', () => {
    expect(breakingChangesAfter('0.4.0')).toEqual([]);
    expect(
      assessUpgrade(
        situation({ programs: [running('0.1.1')], target: { version: '0.1.0' }, runs: [run('a')] }),
      ),
    ).toMatchObject({ direction: 'downgrade', isSafe: true });
  });

  it('to 0.1.0 is blocked only by runs that use the fields of 0.2.0 [S8.21]', () => {
    const runs = [run('plain'), { ...run('polls'), revision: 2 }];
    const { obstacles } = assessUpgrade(
      situation({ programs: [running('0.2.0')], target: { version: '0.1.0' }, runs }),
    );
    expect(obstacles).toMatchObject([{ reason: 'runbooks', runs: [expect.stringContaining('polls')] }]);
  });

  it('to 0.2.0 is blocked by every run that a worker of 0.3.0 can execute', () => {
    const runs = [run('any'), run('old', pinnedTo('0.2.0-bbbbbbbbbbbb'))];
    expect(assessUpgrade(situation({ programs: [running('0.3.0')], runs }))).toMatchObject({
      isSafe: false,
      obstacles: [{ reason: 'ordering', runs: ['shop/any'] }],
    });
  });

  it("has every one-way change documented in its release's changelog and in the manual", () => {
    const manual = readFileSync('docs/dev/contracts/plans/6-temporal-and-limits.md', 'utf8');
    const sections = readFileSync('CHANGELOG.md', 'utf8').split(/^## /m);
    for (const { id, since } of BREAKING_CHANGES) {
      expect(
        sections.find((section) => section.startsWith(since)),
        since,
      ).toContain(`\`${id}\``);
      expect(manual).toContain(`\`${id}\``);
    }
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

  it.each([
    ['abc', /not a valid version.*MAJOR\.MINOR\.PATCH/],
    ['99.0.0', /does not know the changes in 99\.0\.0.*run the check with the 99\.0\.0 CLI/],
  ])('rejects --to %s', async (to, message) => {
    const { program } = createTestCli();
    const error = await program.parseAsync(['upgrade', '--check', '--to', to], { from: 'user' }).then(
      () => undefined,
      (reason: unknown) => reason as Error & { hints: string[] },
    );
    expect(`${error?.message} ${error?.hints.join(' ')}`).toMatch(message);
  });
});
