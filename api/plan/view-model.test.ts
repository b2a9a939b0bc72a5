import { describe, expect, it } from 'vitest';
import { ANNOTATIONS } from '../core/group.js';
import type { DRTrigger } from './schema/trigger.js';
import {
  at,
  recoveredRun,
  sampleAction,
  sampleApproval,
  sampleCondition,
  sampleExecution,
  sampleStage,
  waitingRun,
} from './testing/sample-runs.js';
import type { DRPlan, DRPlanExecution, DRPlanStatus } from './types.js';
import { buildExecutionView, buildPlanView, buildTriggerView } from './view-model.js';
import { findConditionsNeedingAttention } from './view/conditions.js';

const operationsOf = (execution: DRPlanExecution): string[] =>
  buildExecutionView(execution).operations.map(({ id }) => id);

describe('the view of an execution', () => {
  it('lists the steps as a tree with the dependencies of the stages [O10.7]', () => {
    const { steps, tone, clock } = buildExecutionView(recoveredRun());
    expect(tone).toBe('success');
    expect(clock).toMatchObject({ target: '15m', measured: '8m12s', state: 'Met' });
    expect(steps.find(({ name }) => name === 'promote')).toMatchObject({
      id: '1/0/1',
      parent: '1/0',
      retries: 2,
      start: at(230),
      end: at(262),
    });
    expect(steps.filter(({ level }) => level === 'stage').map(({ dependsOn }) => dependsOn)).toEqual([
      [],
      ['0'],
      ['0'],
      ['0', '1', '2'],
      ['3'],
    ]);
  });

  it('chains stages that run in list order, and marks what was undone [O10.7]', () => {
    const stageStatuses = ['a', 'b'].map((name) =>
      sampleStage(name, [sampleAction(name, 0, 1, { effect: 'Done' })]),
    );
    const { steps } = buildExecutionView(
      sampleExecution({ phase: 'Failed', stageStatuses, undone: ['1/0/0'] }),
    );
    expect(steps.find(({ id }) => id === '1')?.dependsOn).toEqual(['0']);
    expect(steps.flatMap(({ effect }) => effect ?? [])).toEqual(['Done', 'Undone']);
  });

  it('offers the answers to a waiting failure, for the round that it shows [O10.7] [O1.5]', () => {
    const view = buildExecutionView(waitingRun());
    expect(view).toMatchObject({
      tone: 'waiting',
      waits: [{ kind: 'Failure', step: '0/0', since: at(240) }],
    });
    expect(view.problems).toMatchObject([{ step: '0/0/0', reason: 'Timeout' }]);
    expect(view.operations.map(({ id }) => id)).toEqual(['retry', 'skip', 'abort', 'pause', 'cancel']);
    expect(view.operations[1]).toMatchObject({
      verbs: ['override'],
      inputs: [{ name: 'reason', isRequired: true }],
      write: { name: 'dr.bkbcs.tencent.com/skip', value: '{"at":"0/0","round":2}' },
    });
  });

  it('offers what ends each other kind of wait [O10.7]', () => {
    const approval = { ...sampleApproval(), digest: 'd' };
    const proposal = {
      phase: 'Pending',
      approval,
      conditions: [sampleCondition('Approved', 'Unknown', 'AwaitingApproval')],
    };
    const pause = {
      id: '1',
      verb: 'pause',
      user: 'u',
      verified: true,
      time: at(1),
      result: 'Applied' as const,
    };
    expect(operationsOf(sampleExecution(proposal))).toEqual(['approve', 'reject', 'cancel']);
    expect(operationsOf(sampleExecution({ phase: 'Running', interventions: [pause] }))).toEqual([
      'resume',
      'cancel',
    ]);
    expect(operationsOf(sampleExecution({ phase: 'Running', holdUntil: at(60) }))).toEqual([
      'clean-up',
      'cancel',
    ]);
    expect(operationsOf(sampleExecution({ phase: 'Running', cancelRequest: {} }))).toEqual([]);
  });

  it('offers a revert only while there is something to undo [O10.7]', () => {
    const run = recoveredRun();
    const withStatus = (status: object): DRPlanExecution => ({
      ...run,
      status: { ...run.status, ...status },
    });
    const drill = (is: 'True' | 'False') =>
      withStatus({
        drillCoverage: { ran: 8, dryRun: 0, skipped: 0 },
        conditions: [sampleCondition('CleanedUp', is, '')],
      });
    expect(
      [run, withStatus({ revertedBy: { name: 'r' } }), drill('True'), drill('False')].map(operationsOf),
    ).toEqual([['revert'], [], [], ['revert']]);
  });

  it('warns about a successful run that hides a failure [O10.7]', () => {
    const tolerated = sampleAction('drain', 0, 1, { phase: 'Skipped', reason: 'ToleratedInEmergency' });
    const view = buildExecutionView(
      sampleExecution({ phase: 'Succeeded', stageStatuses: [sampleStage('a', [tolerated])] }),
    );
    expect(view).toMatchObject({ tone: 'warning', problems: [{ subject: 'Action "drain" was skipped' }] });
  });

  it('shows an execution that has no status yet [O10.7]', () => {
    expect(buildExecutionView({ ...recoveredRun(), status: undefined })).toMatchObject({
      phase: 'Pending',
      tone: 'idle',
      steps: [],
    });
  });
});

describe('the audit trail', () => {
  it('merges requests, the cancel and approvals in time order [O1.9] [O10.7]', () => {
    const run = recoveredRun();
    const asked = sampleAction('gate', 30, 41, { outputs: { approval: sampleApproval('second') } });
    run.status = {
      ...run.status,
      stageStatuses: [sampleStage('a', [asked])],
      cancelRequest: { requestedBy: 'third', time: at(100) },
    };
    expect(buildExecutionView(run).audit.map(({ verb, user, step }) => [verb, user, step])).toEqual([
      ['approve', 'approver', undefined],
      ['approve', 'second', '0/0/0'],
      ['cancel', 'third', undefined],
      ['retry', 'operator', '1/0'],
    ]);
  });

  it('verifies the user of a cancel only if admission recorded the same user [O1.9]', () => {
    const isVerified = (stamp: string, trustsStamps: boolean): boolean | undefined => {
      const run = sampleExecution({ cancelRequest: { requestedBy: 'operator', via: 'Annotation' } });
      run.metadata.annotations = { [ANNOTATIONS.cancelRequestedBy]: stamp };
      return buildExecutionView(run, { trustsStamps }).audit[0]?.verified;
    };
    expect([isVerified('operator', true), isVerified('operator', false), isVerified('other', true)]).toEqual([
      true,
      false,
      false,
    ]);
  });
});

describe('the views of plans and triggers', () => {
  const plan = (status: DRPlanStatus): DRPlan => ({
    metadata: { name: 'shop' },
    spec: { stages: [] },
    status,
  });
  const readiness = {
    checks: [
      { name: 'DrillRecent', status: 'False' as const, required: false, message: 'no drill' },
      { name: 'ActionsAccepted', status: 'False' as const, required: true, message: '1 problem' },
    ],
    findings: [
      { at: '0/0/0', action: 'scale', level: 'Problem' as const, reason: 'Forbidden', message: 'no' },
    ],
  };

  it('lists the findings of a plan that is not ready, but not those from before its run [O10.7]', () => {
    const view = buildPlanView(plan({ phase: 'Ready', readiness }));
    expect(view.tone).toBe('failure');
    expect(view.problems.map(({ subject }) => subject)).toEqual([
      'Action "scale" would fail',
      'Check DrillRecent failed',
    ]);
    expect(buildPlanView(plan({ phase: 'Executed', readiness }))).toMatchObject({
      reason: 'PlanExecuted',
      problems: [],
    });
  });

  it('distinguishes a suspended trigger from a broken one [O10.7]', () => {
    const toneOf = (reason: string): string => {
      const status = { conditions: [sampleCondition('Active', 'False', reason)] };
      const trigger: DRTrigger = {
        metadata: { name: 't' },
        spec: { planRef: 'shop', runMode: 'Drill' },
        status,
      };
      return buildTriggerView(trigger).tone;
    };
    expect(['Suspended', 'PlanNotFound'].map(toneOf)).toEqual(['idle', 'failure']);
  });
});

it.each(['Approved', 'CleanedUp', 'ObjectiveMet', 'RecoveryReady', 'ReportStored', 'Active'])(
  'the condition %s needs attention when it is False, and not when it is True or Unknown [O11.4]',
  (type) => {
    const conditions = (['True', 'False', 'Unknown'] as const).map((status) =>
      sampleCondition(type, status, 'Any'),
    );
    expect(findConditionsNeedingAttention(conditions, true).map(({ status }) => status)).toEqual(['False']);
  },
);
