import { describe, expect, it } from 'vitest';
import { ANNOTATIONS } from '../../core/group.js';
import { conditionSince, samplePlan, sampleWaitingExecution } from '../../testing/sample-objects.js';
import {
  annotationValueOf,
  operationIds,
  operationOf,
  permissionsOf,
  writtenBy,
} from '../../testing/view-checks.js';
import { parseApprovalAnnotation } from '../actions/approval-answers.js';
import { parseSteerArguments } from '../steering/request.js';
import {
  recoveredRun,
  sampleAction,
  sampleApproval,
  sampleExecution,
  sampleStage,
} from '../testing/sample-runs.js';
import type { ActionStatus, DRPlanSpec, DRPlanStatus } from '../types.js';
import { validateNewExecutionSpec } from '../validate/execution.js';
import { buildExecutionView, buildPlanView } from '../view-model.js';

const PATCH = 'patch drplanexecutions/shop-x7k2p';

const viewWith = (action: Partial<ActionStatus>) =>
  buildExecutionView(
    sampleExecution({
      phase: 'Running',
      stageStatuses: [sampleStage('a', [sampleAction('one', 0, 1, action)], { phase: 'Running' })],
    }),
  );

describe('the operations of an execution', () => {
  const view = buildExecutionView(sampleWaitingExecution());

  it('need patch, and override for a skip or other parameters [O10.7] [O1.3]', () => {
    expect(['retry', 'retry-with-params', 'skip', 'cancel'].map((id) => permissionsOf(view, id))).toEqual(
      ['steer', 'override', 'override', 'cancel'].map((verb) => [PATCH, `${verb} drplans/shop`]),
    );
  });

  it('accept the verb drill on a fenced drill, and no verb from a requester who cancels [O10.7] [O1.3]', () => {
    const drill = sampleWaitingExecution();
    drill.status = { ...drill.status, drillCoverage: { ran: 1, dryRun: 0, skipped: 0 } };
    const own = buildExecutionView(drill, { user: 'requester' });
    expect(permissionsOf(own, 'skip')).toEqual([PATCH, 'override|drill drplans/shop']);
    expect(permissionsOf(own, 'cancel')).toEqual([PATCH]);
    expect(permissionsOf(buildExecutionView(drill, { user: 'other' }), 'cancel')).toHaveLength(2);
  });

  it('write requests that admission can parse, and never a plain retry for missing parameters [O10.7] [O1.2]', () => {
    const inputs = { reason: ' {"at": "9/9"} ', params: { endpoint: 'db-2' } };
    expect(parseSteerArguments('retry', annotationValueOf(view, 'retry-with-params', inputs))).toEqual({
      ok: true,
      args: { at: '1/0/1', round: 0, reason: '{"at": "9/9"}', params: { endpoint: 'db-2' } },
    });
    expect(annotationValueOf(view, 'retry', { params: inputs.params })).toBe('{"at":"1/0/1","round":0}');
    expect(
      parseSteerArguments('retry', annotationValueOf(view, 'retry-with-params', { reason: 'x' })).ok,
    ).toBe(false);
  });

  it('force other parameters only after the user has acknowledged a possible effect [O10.7] [O2.3]', () => {
    const inDoubt = viewWith({ phase: 'Failed', effect: 'Unknown' });
    expect(operationOf(inDoubt, 'retry-with-params').inputs.at(-1)).toMatchObject({
      type: 'acknowledgements',
    });
    expect(annotationValueOf(inDoubt, 'retry-with-params')).not.toContain('force');
    expect(annotationValueOf(inDoubt, 'retry-with-params', { acknowledgements: ['force'] })).toContain(
      '"force":true',
    );
  });

  it('answer an approval at its position, whatever the comment looks like [O10.7]', () => {
    const asking = viewWith({ type: 'Approval', phase: 'Running', outputs: { approval: sampleApproval() } });
    expect(asking.steps.map(({ tone }) => tone)).toEqual(['waiting', 'waiting', 'waiting']);
    expect(
      parseApprovalAnnotation(annotationValueOf(asking, 'approve', { comment: '1/1/1 is fine' })),
    ).toEqual({
      at: '0/0/0',
      round: 0,
      comment: '1/1/1 is fine',
    });
  });

  it('skip a running Wait without a round, and only cancel a preview [O10.7] [O2.4]', () => {
    const waiting = viewWith({ type: 'Wait', phase: 'Running' });
    expect(annotationValueOf(waiting, 'skip', { reason: 'up' })).toBe('{"at":"0/0/0","reason":"up"}');
    const preview = sampleExecution({ phase: 'Running' }, { runMode: 'Preview' });
    expect(operationIds(buildExecutionView(preview))).toEqual(['cancel']);
  });

  it('revert as the ServiceAccount of the run [O10.7]', () => {
    const run = recoveredRun();
    run.metadata.annotations = { [ANNOTATIONS.authorizedAs]: 'system:serviceaccount:shop:mover' };
    const ended = buildExecutionView(run);
    expect(permissionsOf(ended, 'revert')).toEqual([
      'create drplanexecutions',
      'revert drplans/shop',
      'use|impersonate serviceaccounts/mover',
    ]);
    expect(operationOf(ended, 'revert').write).toMatchObject({ namePrefix: 'shop-revert-' });
    expect(writtenBy(ended, 'revert', { reason: 'site A is back' })).toEqual({
      planRef: 'shop',
      operationType: 'Revert',
      revertExecutionRef: 'shop-x7k2p',
      reason: 'site A is back',
    });
  });
});

describe('the operations of a plan', () => {
  function planView(status: DRPlanStatus = {}, spec: Partial<DRPlanSpec> = {}) {
    const plan = samplePlan();
    return buildPlanView({ ...plan, spec: { ...plan.spec, ...spec }, status: { ...plan.status, ...status } });
  }
  const view = planView();
  const errorsIn = (spec: object): string[] =>
    validateNewExecutionSpec({ metadata: { name: 'x' }, spec }).map(({ path }) => path);

  it('create valid executions, and a drill requires its fence [O10.7]', () => {
    const inputs = { params: { endpoint: 'db-2' }, reason: 'test', approverGroups: 'on-duty, leads,' };
    const base = {
      planRef: 'shop',
      operationType: 'Execute',
      params: [{ name: 'endpoint', value: 'db-2' }],
      reason: 'test',
    };
    const specs = operationIds(view).map((id) => writtenBy(view, id, inputs));
    expect(specs).toEqual([
      base,
      { ...base, runMode: 'Drill' },
      { ...base, runMode: 'Preview' },
      { ...base, approval: { approvers: { groups: ['on-duty', 'leads'] } } },
      { ...base, runMode: 'Emergency' },
      { ...base, runMode: 'Preview', params: undefined },
    ]);
    expect(specs.flatMap(errorsIn)).toEqual([]);
    expect(operationIds(view).map((id) => permissionsOf(view, id)[1])).toEqual(
      ['execute', 'drill', 'execute|drill', 'execute', 'execute', 'execute|drill'].map(
        (verbs) => `${verbs} drplans/shop`,
      ),
    );
    expect(operationOf(view, 'emergency').inputs.at(-1)).toMatchObject({
      type: 'confirmation',
      expected: 'shop',
    });
  });

  it('never turn a proposal without approvers into a run [O10.7]', () => {
    expect(errorsIn(writtenBy(view, 'propose'))).toEqual([expect.stringContaining('spec.approval')]);
  });

  it("leave out what the plan's state does not allow [O10.7]", () => {
    const notReady = { conditions: [conditionSince(0, 'RecoveryReady', 'False', 'ChecksFailed')] };
    expect(
      [
        planView({ phase: 'Invalid' }),
        planView({ currentExecution: { name: 'e' } }),
        planView({}, { drill: undefined }),
        planView(notReady, { readiness: { gate: true } }),
      ].map((one) => operationIds(one).join(' ')),
    ).toEqual([
      '',
      'preview propose preempt',
      'run preview propose emergency check-readiness',
      'run drill preview propose emergency check-readiness',
    ]);
  });

  it('run an executed plan again only with an acknowledgement [O10.7]', () => {
    const executed = planView({ phase: 'Executed', executedBy: { name: 'shop-1' } });
    expect(writtenBy(executed, 'run')).toMatchObject({ rerun: 'Allowed' });
    expect(operationOf(executed, 'run').inputs.at(-1)).toMatchObject({
      type: 'acknowledgements',
      isRequired: true,
    });
    expect([writtenBy(executed, 'drill'), writtenBy(view, 'run')].filter((spec) => 'rerun' in spec)).toEqual(
      [],
    );
  });

  it("ask for no acknowledgement on an application's executed plan [O13.6]", () => {
    const plan = samplePlan();
    const metadata = { ...plan.metadata, labels: { 'dr.bkbcs.tencent.com/application': 'shop' } };
    const owned = buildPlanView({ ...plan, metadata, status: { ...plan.status, phase: 'Executed' } });
    expect(writtenBy(owned, 'run')).not.toHaveProperty('rerun');
  });
});
