import { describe, expect, it } from 'vitest';
import type { TfRunUpdate } from '../../../workflows/terraform/contract/updates.js';
import { mergeTfRunStatus, shrinkTfRunStatus } from './merge-run.js';

const at = { now: '2026-11-01T00:00:00Z', generation: 1 };
const progress = (
  phase: string,
  stage: string,
  more: Partial<TfRunUpdate['progress']> = {},
): TfRunUpdate => ({
  progress: { phase, stage, ...more },
});
const conditions = (...updates: TfRunUpdate[]): Record<string, string> => {
  const status = updates.reduce<ReturnType<typeof mergeTfRunStatus> | undefined>(
    (before, update) => mergeTfRunStatus(before, update, at),
    undefined,
  );
  return Object.fromEntries(
    (status?.conditions ?? []).map(({ type, status: value, reason }) => [type, `${value} ${reason}`]),
  );
};

describe('conditions of a run [T4.2]', () => {
  it('follow it through waiting, planning and finishing', () => {
    expect(conditions(progress('running', 'planning'))).toEqual({
      Finished: 'False Planning',
      Progressing: 'True Planning',
    });
    const waiting = { reason: 'Locked', message: 'by a person', since: at.now };
    expect(conditions(progress('pending', 'pending', { waiting }))).toMatchObject({
      Progressing: 'False Locked',
    });
    expect(conditions(progress('failed', 'planning', { reason: 'PlanFailed', message: 'x' }))).toEqual({
      Finished: 'True PlanFailed',
      Progressing: 'False Finished',
      Succeeded: 'False PlanFailed',
    });
    expect(conditions(progress('applied', 'completed'))).toMatchObject({ Succeeded: 'True Applied' });
  });

  it('show a pending approval and its outcome', () => {
    const plan = {
      plan: { changesAdd: 1, changesChange: 0, changesDestroy: 0, planDigest: 'a'.repeat(64) },
    };
    const pending = progress('apply_pending', 'apply_pending');
    expect(conditions(plan, pending).Approved).toBe('False ApprovalPending');
    const answers = { answers: [{ user: 'alice', at: at.now, answer: 'approve' as const }] };
    const applying = progress('running', 'applying');
    expect(conditions(plan, pending, answers, applying).Approved).toBe('True Approved');
    expect(conditions(plan, applying).Approved).toBe('True AutoApply');
    expect(
      conditions(plan, pending, progress('cancelled', 'apply_pending', { reason: 'Rejected' })).Approved,
    ).toBe('False Rejected');
  });

  it("show whether the apply's state is saved", () => {
    expect(conditions({ stateSaved: false }).StateSaved).toBe('False Saving');
    expect(conditions({ stateSaved: false }, { stateSaved: true }).StateSaved).toBe('True Saved');
  });
});

it('an update replaces only the sections that it contains, and truncates oversized values [T4.2]', () => {
  const rows = Array.from({ length: 203 }, (_, n) => ({
    ...({ resourceAddress: `r.${n}`, action: 'create', applyStatus: 'pending' } as const),
  }));
  const first = mergeTfRunStatus(
    undefined,
    { resources: { rows, leftOut: 4 }, outputs: { a: '"x"', b: 'y'.repeat(2000) } },
    at,
  );
  expect([first.resources?.length, first.resourcesLeftOut, first.outputs]).toEqual([200, 7, { a: '"x"' }]);
  const next = mergeTfRunStatus(first, progress('running', 'nowhere', { message: 'm'.repeat(5000) }), at);
  expect([next.resources?.length, next.stage, next.message?.length]).toEqual([200, undefined, 4096]);
  const small = shrinkTfRunStatus({
    ...next,
    taskResults: [
      { name: 't', stage: 'pre_plan', enforcementLevel: 'advisory', status: 'failed', message: 'long' },
    ],
  });
  expect([small.resources, small.resourcesLeftOut, small.outputs]).toEqual([undefined, 207, undefined]);
  expect(JSON.parse(JSON.stringify(small.taskResults))).toEqual([
    { name: 't', stage: 'pre_plan', enforcementLevel: 'advisory', status: 'failed' },
  ]);
});

describe('the stage history of a run [T4.6]', () => {
  const historyOf = (stages: string[]) =>
    stages.reduce<ReturnType<typeof mergeTfRunStatus>>(
      (status, stage, index) => mergeTfRunStatus(status, progress('running', stage), { now: `t${index}` }),
      {},
    ).stageHistory;

  it('has one entry for each change of stage', () => {
    expect(historyOf(['pending', 'init', 'init', 'no-such-stage', 'planning', 'init'])).toEqual([
      { stage: 'init', startTime: 't1' },
      { stage: 'planning', startTime: 't4' },
      { stage: 'init', startTime: 't5' },
    ]);
  });

  it('keeps the newest 50 entries', () => {
    const history = historyOf(
      Array.from({ length: 60 }, (_, index) => (index % 2 === 0 ? 'init' : 'planning')),
    );
    expect([history?.length, history?.at(-1)?.startTime]).toEqual([50, 't59']);
  });

  it('invents no start for the stage of a run that an earlier release began', () => {
    expect(
      mergeTfRunStatus({ stage: 'applying' }, progress('running', 'applying'), at).stageHistory,
    ).toBeUndefined();
  });
});
