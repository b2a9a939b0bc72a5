import { describe, expect, it } from 'vitest';
import { ANNOTATIONS } from '../core/group.js';
import { samplePlan, sampleWaitingExecution } from '../testing/sample-objects.js';
import { cellsOf, operationIds } from '../testing/view-checks.js';
import type { DRTrigger } from './schema/trigger.js';
import {
  at,
  largeRun,
  recoveredRun,
  sampleAction,
  sampleApproval,
  sampleCondition,
  sampleExecution,
  sampleStage,
  waitingRun,
} from './testing/sample-runs.js';
import type { DRPlan, DRPlanExecution, DRPlanStatus } from './types.js';
import { buildExecutionView, buildPlanView, buildReportView, buildTriggerView } from './view-model.js';
import { isDecision } from './view/audit.js';
import { findConditionsNeedingAttention } from './view/conditions.js';

const WHILE_RUNNING = ['continue-emergency', 'skip-pending', 'skip-running'];
const operationsOf = (execution: DRPlanExecution): string[] => operationIds(buildExecutionView(execution));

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
    expect(view.operations.map(({ id }) => id)).toEqual([
      'retry',
      'retry-with-params',
      'skip',
      'abort',
      'pause',
      'cancel',
      ...WHILE_RUNNING,
    ]);
    expect(view.operations[2]).toMatchObject({
      step: '0/0',
      inputs: [{ name: 'reason', isRequired: true }],
      write: { annotations: { 'dr.bkbcs.tencent.com/skip': '{"at":"0/0/0","round":2}' } },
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
      ...WHILE_RUNNING,
    ]);
    expect(operationsOf(sampleExecution({ phase: 'Running', holdUntil: at(60) }))).toEqual([
      'clean-up',
      'cancel',
      ...WHILE_RUNNING,
    ]);
    expect(operationsOf(sampleExecution({ phase: 'Running', cancelRequest: {} }))).toEqual([
      'force-cancel',
      'continue-emergency',
    ]);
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
    ).toEqual([['revert', 'check-revert'], [], [], ['revert', 'check-revert']]);
  });

  it('warns about a successful run that hides a failure [O10.7]', () => {
    const tolerated = sampleAction('drain', 0, 1, { phase: 'Skipped', reason: 'ToleratedInEmergency' });
    const view = buildExecutionView(
      sampleExecution({ phase: 'Succeeded', stageStatuses: [sampleStage('a', [tolerated])] }),
    );
    expect(view).toMatchObject({ tone: 'warning', problems: [{ subject: 'Action "drain" was skipped' }] });
  });

  it('takes the critical path from status, or follows it to the newest action [O10.7]', () => {
    const run = sampleWaitingExecution();
    expect(buildExecutionView(run).criticalPath).toEqual(['0/0/0', '0/0/1', '1/0/0', '1/0/1']);
    const running = sampleAction('warm-cache', 71, 0, { phase: 'Running', completionTime: undefined });
    run.status?.stageStatuses?.splice(2, 1, sampleStage('cache', [running], { phase: 'Running' }));
    expect(buildExecutionView(run).criticalPath).toEqual(['0/0/0', '0/0/1', '2/0/0']);
    const criticalPath = [undefined, '1/0/1'].map((position) => ({
      at: position,
      startTime: at(0),
      duration: '1s',
    }));
    expect(buildExecutionView(sampleExecution({ objectives: { criticalPath } })).criticalPath).toEqual([
      '1/0/1',
    ]);
    expect(buildExecutionView(largeRun(() => '')).criticalPath).toHaveLength(2000);
  });

  it('lists parameters and their changes, but no secret value [O10.7]', () => {
    const run = recoveredRun();
    run.spec.params?.push({ name: 'apiToken', value: 'canary' });
    const view = buildExecutionView(run);
    expect(cellsOf(view, 'parameters')).toEqual([
      ['endpoint', 'db-1', 'the execution'],
      ['apiToken', '[redacted]', 'the execution'],
      ['endpoint', 'db-2', 'retry of 1/0 by operator'],
    ]);
    expect(JSON.stringify(view)).not.toContain('canary');
  });

  it('names the requests that have no result yet [O10.7] [O1.5]', () => {
    const run = recoveredRun();
    const records = ['1', '2'].map((id) => ({
      id,
      verb: 'pause',
      text: '',
      user: `u${id}`,
      groups: [],
      at: at(1),
    }));
    run.metadata.annotations = { 'dr.bkbcs.tencent.com/requests': JSON.stringify(records) };
    expect(buildExecutionView(run).facts).toContainEqual({ label: 'Open requests', value: 'pause by u2' });
  });

  it('names the actions that the preflight did not try [O10.7] [O4.9]', () => {
    const untriedActions = [{ at: '0/0/1', action: 'call', message: 'the request is not sent' }];
    const preflight = { actions: 3, accepted: 0, warnings: 0, problems: 0, untried: 3, untriedActions };
    expect(buildExecutionView(sampleExecution({ preflight })).tables?.at(-1)).toMatchObject({
      id: 'untried',
      rows: [{ cells: ['call', '0/0/1', 'the request is not sent'] }],
      note: 'The status does not name 2 actions.',
    });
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

  it('counts neither a refused request nor one that changed nothing as a decision [O1.9]', () => {
    const pause = { verb: 'pause', verified: true, result: 'Applied' as const };
    expect(
      [
        { ...pause, message: 'no further action starts' },
        { ...pause, message: 'the run was already paused' },
        { ...pause, verb: 'resume', message: 'the run was not paused' },
        { ...pause, result: 'Refused' as const },
      ].map(isDecision),
    ).toEqual([true, false, false, false]);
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

  it('shows the stages, the checks and the drills of a plan against its RTO [O10.7]', () => {
    const view = buildPlanView(samplePlan());
    expect(view.steps.find(({ name }) => name === 'traffic')).toMatchObject({
      tone: 'idle',
      dependsOn: ['1', '2'],
    });
    expect(cellsOf(view, 'checks')?.[0]).toEqual(['PlanValid', 'Passed', 'Yes', 'the plan is valid']);
    expect(view.durations?.target).toBe('15m');
    expect(view.durations?.runs.map(({ tone }) => tone)).toEqual([
      'success',
      'success',
      'warning',
      'failure',
      'success',
    ]);
    expect(buildPlanView(plan({})).tables).toMatchObject([
      { rows: [], note: expect.stringContaining('spec.readiness') },
    ]);
  });

  it('links a report to its plan and its execution [O10.7]', () => {
    const file = { gzip: 'x', signature: 'x' };
    const spec = {
      planRef: 'p',
      executionName: 'e',
      runMode: 'Drill',
      phase: 'Failed',
      keyId: 'k',
      json: file,
      html: file,
    };
    expect(buildReportView({ metadata: { name: 'r' }, spec })).toMatchObject({
      tone: 'failure',
      links: [{ name: 'p' }, { name: 'e' }],
    });
  });

  it('warns of each firing alert that has no proposal', () => {
    const since = '2026-01-01T00:00:00Z';
    const firingAlerts = [
      { labels: 'alertname="SiteDown"', since },
      { labels: 'alertname="Lag"', since, proposal: 'shop-1' },
    ];
    const trigger = { metadata: { name: 't' }, spec: { planRef: 'shop' }, status: { firingAlerts } };
    expect(buildTriggerView(trigger).problems).toMatchObject([
      { tone: 'warning', reason: 'AlarmNotProposed', message: 'alertname="SiteDown"', since },
    ]);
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
