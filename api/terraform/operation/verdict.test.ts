import { describe, expect, it } from 'vitest';
import type { InterruptCause, OperationEnd, OperationResult } from './result.js';
import { evaluateApplyResult, evaluatePlanResult } from './verdict.js';

const result = (over: Partial<OperationResult>): OperationResult => ({
  operation: 'x',
  kind: 'apply',
  runner: { hostId: 'h', bootId: 'b', pid: 1, startTime: '1' },
  end: { kind: 'engine', end: { kind: 'exited', code: 0 } },
  step: 'applying',
  diagnostics: [],
  moves: [],
  inDoubt: [],
  inDoubtCount: 0,
  leftProcesses: 0,
  ...over,
});
const exited = (code: number): OperationEnd => ({ kind: 'engine', end: { kind: 'exited', code } });
const killed = (byUs: boolean): OperationEnd => ({
  kind: 'engine',
  end: { kind: 'signalled', signal: 'SIGKILL', byUs },
});
const by = (cause: InterruptCause['by']): InterruptCause => ({ by: cause, at: '2026-01-01T00:00:00Z' });
const facts = { lineage: 'l', serial: 3, engineVersion: '1.11.4', bytes: 9 };
const whole = { kind: 'whole', digest: 'd', facts } as const;
const error = (summary: string) => ({ severity: 'error', summary, file: 'main.tf', line: 2 }) as const;

describe('the verdict of an apply follows from its result [T8.7]', () => {
  it.each([
    ['exit 0', { state: whole }, { phase: 'applied' }],
    ['exit 0 of an empty plan, without a state', { state: { kind: 'none' } }, { phase: 'applied' }],
    [
      'exit 1',
      { end: exited(1), diagnostics: [error('Boom')] },
      { phase: 'failed', reason: 'ApplyFailed', message: 'main.tf:2: Boom' },
    ],
    [
      'exit 1 after a change',
      { end: exited(1), serialGrew: true },
      { phase: 'failed', reason: 'ApplyFailed', isPartial: true },
    ],
    [
      'exit 1, stale',
      { end: exited(1), diagnostics: [error('Saved plan is stale')] },
      { phase: 'failed', reason: 'StalePlan', hasNoEffect: true },
    ],
    [
      'exit 1, planned against a different state',
      { end: exited(1), diagnostics: [error('Saved plan does not match the given state')] },
      { phase: 'failed', reason: 'StalePlan', hasNoEffect: true },
    ],
    [
      'exit 1, interrupted by request',
      { end: exited(1), interrupted: by('request'), serialGrew: true },
      { phase: 'cancelled', isPartial: true },
    ],
    [
      'exit 1, interrupted by applyTimeout',
      { end: exited(1), interrupted: by('timeout') },
      { phase: 'failed', reason: 'ApplyTimeout' },
    ],
    [
      'exit 1, interrupted externally',
      { end: exited(1), interrupted: by('outside') },
      { phase: 'failed', reason: 'Interrupted' },
    ],
    ['exit 0 despite an interrupt', { interrupted: by('request'), state: whole }, { phase: 'applied' }],
    [
      'exit 0 with an incomplete state',
      { state: { kind: 'torn', problem: 'it is empty' } },
      {
        phase: 'apply_unknown',
        reason: 'StateIncomplete',
        message: 'the engine left an incomplete state: it is empty',
      },
    ],
    [
      'exit 1 with a created resource missing from the state',
      { end: exited(1), inDoubt: [{ address: 't.a', action: 'create', why: 'notInState' }], inDoubtCount: 1 },
      { phase: 'apply_unknown', reason: 'StateIncomplete', message: expect.stringContaining('create t.a') },
    ],
    [
      'a signal',
      { end: killed(true), interrupted: by('request') },
      { phase: 'apply_unknown', reason: 'EngineKilled' },
    ],
    ['an engine crash', { end: exited(11) }, { phase: 'apply_unknown', reason: 'EngineKilled' }],
    [
      'runner lost, with a spawning marker',
      { end: { kind: 'runnerLost', spawning: true } },
      { phase: 'apply_unknown', reason: 'RunnerLost' },
    ],
    [
      'runner lost, directory not accessible',
      { end: { kind: 'runnerLost', spawning: 'unseen' } },
      { phase: 'apply_unknown', reason: 'RunnerLost' },
    ],
    [
      'runner lost, without a spawning marker',
      { end: { kind: 'runnerLost', spawning: false } },
      { phase: 'failed', reason: 'NotStarted', hasNoEffect: true },
    ],
    [
      'rejected before it started',
      { end: { kind: 'refused', reason: 'StaleState', message: 'm' } },
      { phase: 'failed', reason: 'StaleState', message: 'm', hasNoEffect: true },
    ],
    [
      'cancelled before it started',
      { end: { kind: 'refused', reason: 'Cancelled', message: 'm' }, interrupted: by('revoked') },
      { phase: 'cancelled', hasNoEffect: true },
    ],
  ] as [string, Partial<OperationResult>, object][])('%s', (_, found, verdict) => {
    expect(evaluateApplyResult(result(found))).toMatchObject(verdict);
  });

  it('the worst of several matching cases wins', () => {
    const found = { state: { kind: 'torn', problem: 'x' }, interrupted: by('request') } as const;
    expect(evaluateApplyResult(result({ ...found, end: exited(1) }))).toMatchObject({
      reason: 'StateIncomplete',
    });
    expect(evaluateApplyResult(result({ ...found, end: killed(false) }))).toMatchObject({
      reason: 'EngineKilled',
    });
  });
});

describe('only the exit code decides whether a plan has changes [T6.1]', () => {
  const plan = {
    hasChanges: true,
    add: 0,
    change: 0,
    destroy: 0,
    resources: [],
    resourceCount: 0,
    outputs: ['o'],
    drifted: [],
    driftedCount: 0,
  };
  it.each([
    ['exit 2 with only output changes', { end: exited(2), plan }, { phase: 'planned', hasChanges: true }],
    [
      'exit 0',
      { end: exited(0), plan: { ...plan, hasChanges: false } },
      { phase: 'planned', hasChanges: false },
    ],
    [
      'exit 1',
      { end: exited(1), diagnostics: [error('Boom')] },
      { phase: 'failed', reason: 'PlanFailed', message: 'plan: main.tf:2: Boom' },
    ],
    [
      'exit 1 from init',
      { end: exited(1), step: 'init' },
      { phase: 'failed', reason: 'InitFailed', message: 'init: exit code 1' },
    ],
    [
      'timed out',
      { end: killed(true), interrupted: by('timeout') },
      { phase: 'failed', reason: 'PlanTimeout' },
    ],
    ['cancelled', { end: exited(1), interrupted: by('request') }, { phase: 'cancelled' }],
    [
      'cancelled, although it completed',
      { end: exited(2), interrupted: by('request') },
      { phase: 'cancelled' },
    ],
    [
      'interrupted externally',
      { end: exited(1), interrupted: by('outside') },
      { phase: 'failed', reason: 'Interrupted' },
    ],
    [
      'killed externally',
      { end: killed(false) },
      { phase: 'failed', reason: 'PlanFailed', message: 'plan: terminated by SIGKILL' },
    ],
    [
      'rejected',
      { end: { kind: 'refused', reason: 'BackendConflict', message: 'm' } },
      { phase: 'failed', reason: 'BackendConflict' },
    ],
    ['runner lost', { end: { kind: 'runnerLost', spawning: false } }, { phase: 'lost' }],
  ] as [string, Partial<OperationResult>, object][])('%s', (_, found, verdict) => {
    expect(evaluatePlanResult(result({ kind: 'plan', step: 'planning', ...found }))).toMatchObject(verdict);
  });
});
