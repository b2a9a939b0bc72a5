import { describe, expect, it } from 'vitest';
import { createStyle } from '../../core/render/style.js';
import { conditionIs, DIGEST, runOf } from '../testing/objects.js';
import { transitionLines } from './transitions.js';
import { findRequiredUserAction } from './waits.js';

const style = createStyle({ color: false, unicode: true });
const task = (status: 'running' | 'failed') =>
  ({ name: 'cost', stage: 'post_plan', enforcementLevel: 'mandatory', status, message: 'too dear' }) as const;

describe('the transition lines of a run', () => {
  it('have one line per change, and none if nothing changed', () => {
    const before = runOf({ phase: 'running', stage: 'planning' });
    const after = runOf({
      phase: 'running',
      stage: 'applying',
      planDigest: DIGEST,
      changesAdd: 1,
      answers: [{ user: 'carol', at: '2026-11-30T10:30:00Z', answer: 'approve' }],
      taskResults: [task('failed')],
      resources: [{ resourceAddress: 'net_vpc.a', action: 'create', applyStatus: 'applying' }],
      triggers: [{ name: 't', target: 'app', status: 'triggered', targetRun: 'app-trg-1' }],
    });
    expect(transitionLines(before, after, style)).toEqual([
      '● running, applying',
      '  plan: 1 to create, 0 to change, 0 to destroy; digest 0123456789ab',
      '  task cost (mandatory, post_plan) failed: too dear',
      '  net_vpc.a create applying',
      '  approved by carol',
      '  trigger t for app triggered, run app-trg-1',
    ]);
    expect(transitionLines(after, after, style)).toEqual([]);
  });

  it('show what the run is waiting for and how it ended', () => {
    const waiting = conditionIs('Progressing', 'False', 'HostSilent', 'since 10:05');
    const silent = runOf({ phase: 'running', stage: 'applying', conditions: [waiting] });
    expect(transitionLines(undefined, silent, style)).toContain('  waiting: HostSilent: since 10:05');
    const ended = runOf({ phase: 'failed', stage: 'applying', reason: 'ApplyFailed', message: 'no\nquota' });
    expect(transitionLines(silent, ended, style)[0]).toMatch(
      /^✖ failed, applying, ApplyFailed: no\S?\s?quota$/,
    );
  });
});

describe('a run waits for a user', () => {
  it.each([
    [
      'when its plan needs approval',
      runOf({
        phase: 'apply_pending',
        planDigest: DIGEST,
        conditions: [conditionIs('Progressing', 'False', 'ApprovalRequired', '')],
      }),
      'tf approve network-1 --digest',
    ],
    [
      'when its engine hangs',
      runOf({
        phase: 'running',
        stage: 'applying',
        conditions: [conditionIs('Progressing', 'False', 'Stuck', '')],
      }),
      'tf kill network-1',
    ],
    [
      'when its workspace is locked',
      runOf({ phase: 'pending', conditions: [conditionIs('Progressing', 'False', 'Locked', 'freeze')] }),
      'tf unlock network',
    ],
    [
      'when a task did not pass',
      runOf({
        phase: 'running',
        stage: 'post_plan_run_tasks',
        taskResults: [task('failed')],
        conditions: [conditionIs('Progressing', 'False', 'RunTaskFailed', 'may be overridden')],
      }),
      'tf override network-1 cost',
    ],
  ])('%s', (_, run, next) => {
    expect(findRequiredUserAction(run)?.next[0]).toContain(next);
  });

  it.each([
    ['it is about to get its permit', runOf({ phase: 'apply_pending', planDigest: DIGEST })],
    ['it is running', runOf({ phase: 'running', stage: 'planning' })],
    [
      'its plan is approved',
      runOf({
        phase: 'apply_pending',
        conditions: [
          conditionIs('Approved', 'True', 'Approved', ''),
          conditionIs('Progressing', 'True', 'Running', ''),
        ],
      }),
    ],
    ['it has finished', runOf({ phase: 'applied', stage: 'completed' })],
    [
      'it is queued behind another run',
      runOf({
        phase: 'pending',
        conditions: [conditionIs('Progressing', 'False', 'Queued', 'behind network-0')],
      }),
    ],
  ])('but not when %s', (_, run) => {
    expect(findRequiredUserAction(run)).toBeUndefined();
  });
});
