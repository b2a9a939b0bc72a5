import { describe, expect, it } from 'vitest';
import type { ViewModel } from '../core/view/model.js';
import { at } from '../plan/testing/sample-runs.js';
import {
  conditionSince,
  SAMPLE_PLAN_DIGEST,
  sampleTerraformRun,
  sampleWorkspace,
} from '../testing/sample-objects.js';
import {
  annotationValueOf,
  cellsOf,
  operationIds,
  permissionsOf,
  phasesOf,
  writtenBy,
} from '../testing/view-checks.js';
import { IAC_ANNOTATIONS } from './annotations.js';
import { parseIacRequest } from './requests.js';
import type { RunStage } from './run-stages.js';
import type { TerraformRunStatus } from './schema/run.js';
import type { WorkspaceStatus } from './schema/workspace.js';
import { buildTerraformRunView, buildWorkspaceView } from './view-model.js';

function runView(status: TerraformRunStatus, annotations: Record<string, string> = {}): ViewModel {
  const run = sampleTerraformRun();
  return buildTerraformRunView({
    ...run,
    metadata: { ...run.metadata, annotations },
    status: { ...run.status, conditions: [], taskResults: [], ...status },
  });
}
const blockedBy = (reason: string, message = 'why') => [
  conditionSince(0, 'Progressing', 'False', reason, `${message} (since ${at(200)})`),
];
const history = (...entries: [RunStage, number][]) =>
  entries.map(([stage, seconds]) => ({ stage, startTime: at(seconds) }));
const stepOf = ({ steps }: ViewModel, id: string) => steps.find((step) => step.id === id);

describe('the steps of a Terraform run', () => {
  it('are its stages with their times, and the tasks below their stage [O10.7]', () => {
    const view = buildTerraformRunView(sampleTerraformRun());
    expect(view.steps.map(({ id, tone }) => `${id} ${tone}`)).toEqual([
      ...['pending', 'fetching', 'init', 'planning', 'saving_plan', 'post_plan_run_tasks'].map(
        (id) => `${id} success`,
      ),
      'post_plan_run_tasks/policy success',
      'post_plan_run_tasks/cost warning',
      'apply_pending waiting',
      ...['restoring_plan', 'applying', 'saving_state'].map((id) => `${id} idle`),
    ]);
    expect(stepOf(view, 'pending')).toMatchObject({ start: at(0), end: at(4) });
    expect(stepOf(view, 'planning')).toMatchObject({ start: at(47), end: at(131), dependsOn: ['init'] });
    expect(stepOf(view, 'apply_pending')).toMatchObject({ start: at(178), end: undefined });
  });

  it('count the second init of an apply as restoring the plan [O10.7]', () => {
    const stageHistory = history(
      ['init', 5],
      ['planning', 10],
      ['apply_pending', 20],
      ['fetching', 30],
      ['init', 35],
    );
    const view = runView({ phase: 'running', stage: 'init', stageHistory });
    expect(phasesOf(view)).toMatchObject({
      init: 'Succeeded',
      apply_pending: 'Succeeded',
      restoring_plan: 'Running',
    });
    expect(stepOf(view, 'apply_pending')).toMatchObject({ start: at(20), end: at(30) });
    expect(stepOf(view, 'restoring_plan')?.start).toBe(at(30));
    expect(stepOf(view, 'fetching')?.start).toBeUndefined();
  });

  it('end at the stage that failed, and have no times in a run of an earlier release [O10.7]', () => {
    const failed = {
      phase: 'failed',
      stage: 'planning',
      reason: 'PlanFailed',
      message: 'no such variable',
    } as const;
    const view = runView({
      ...failed,
      planDigest: undefined,
      stageHistory: undefined,
      completionTime: at(60),
    });
    expect(phasesOf(view)).toMatchObject({ init: 'Succeeded', planning: 'Failed', applying: 'Skipped' });
    expect(view.steps.flatMap(({ start, end }) => start ?? end ?? [])).toEqual([]);
    expect(view).toMatchObject({
      tone: 'failure',
      operations: [],
      problems: [{ step: 'planning', reason: 'PlanFailed' }],
    });
  });

  it('have no apply if there is nothing to apply [O10.7]', () => {
    const view = runView({ phase: 'planned_and_finished', stage: 'planning' });
    expect(view.steps.at(-1)).toMatchObject({ id: 'saving_plan', tone: 'success' });
  });
});

describe('the operations of a Terraform run', () => {
  const view = buildTerraformRunView(sampleTerraformRun());
  const parsed = (id: string, inputs = {}) => parseIacRequest(id, annotationValueOf(view, id, inputs));

  it('bind an answer to the digest, and acknowledge only what the user accepted [O10.7] [T1.8]', () => {
    expect(
      parsed('approve', { acknowledgements: ['WorkspaceChanged', 'InDoubt'], comment: 'looks\ngood' }),
    ).toEqual({
      kind: 'request',
      request: {
        verb: 'approve',
        digest: SAMPLE_PLAN_DIGEST,
        acknowledged: ['WorkspaceChanged'],
        comment: 'looks good',
      },
    });
    expect(parsed('approve', { comment: 'ack=WorkspaceChanged' })).toMatchObject({
      request: { acknowledged: [] },
    });
    expect(writtenBy(view, 'reject')).toEqual({ 'iac.drover.dev/reject': SAMPLE_PLAN_DIGEST });
  });

  it('need patch on the run and a verb on the workspace, except for a cancel by the requester [O10.7] [T1.5]', () => {
    const patch = 'patch terraformruns/network-4tq8z';
    expect(operationIds(view).map((id) => permissionsOf(view, id))).toEqual(
      ['approve', 'approve', 'cancel'].map((verb) => [patch, `${verb} workspaces/network`]),
    );
    expect(
      permissionsOf(buildTerraformRunView(sampleTerraformRun(), { user: 'requester' }), 'cancel'),
    ).toEqual([patch]);
  });

  it('override a mandatory task that blocks the run [O10.7]', () => {
    const blocked = runView({
      phase: 'running',
      stage: 'post_plan_run_tasks',
      taskResults: [
        { name: 'shared/policy', stage: 'post_plan', enforcementLevel: 'mandatory', status: 'failed' },
      ],
      conditions: blockedBy('RunTaskFailed', `it failed; a user may override this until ${at(900)}`),
    });
    expect(blocked.waits).toMatchObject([
      { step: 'post_plan_run_tasks/shared/policy', since: at(200), until: at(900) },
    ]);
    expect(annotationValueOf(blocked, 'override', { comment: 'accepted' })).toBe('shared/policy accepted');
  });

  it('interrupt an apply before they kill it, and release a silent host [O10.7]', () => {
    const applying = { phase: 'running', stage: 'applying' } as const;
    const interrupt = { id: '1', verb: 'cancel', text: 'interrupt', user: 'u', groups: [], at: at(9) };
    const interrupted = { [IAC_ANNOTATIONS.requests]: JSON.stringify([interrupt]) };
    expect(
      [
        runView(applying),
        runView(applying, interrupted),
        runView({ ...applying, conditions: blockedBy('Stuck') }, interrupted),
        runView({ ...applying, conditions: blockedBy('HostSilent') }),
        runView({ phase: 'running', stage: 'saving_state' }),
      ].map(operationIds),
    ).toEqual([['interrupt'], ['kill'], ['kill'], ['release', 'interrupt'], []]);
    expect(writtenBy(runView(applying), 'interrupt')).toEqual({ 'iac.drover.dev/cancel': 'interrupt' });
    expect(permissionsOf(runView(applying), 'interrupt')[1]).toBe('interrupt workspaces/network');
  });
});

it('a Terraform run counts the changes that its status omits, and links its tasks [O10.7]', () => {
  const [changes] =
    runView({
      resourcesLeftOut: 37,
      changesMove: 1,
      stateChanges: [{ action: 'move', address: 'b', from: 'a' }],
    }).tables ?? [];
  expect(changes?.rows.slice(0, 2).map(({ cells }) => cells[1])).toEqual([
    'aws_nat_gateway.egress',
    'a -> b',
  ]);
  expect(changes?.note).toContain('37 further changes');
  const tasks = buildTerraformRunView(sampleTerraformRun()).tables?.find(({ id }) => id === 'tasks');
  expect(tasks?.rows.map(({ url }) => url)).toEqual([undefined, 'https://cost.example.com/runs/4tq8z']);
});

it('a Terraform run reports an obstacle as a problem, but not its place in the queue [O10.7]', () => {
  const [queued, stalled] = ['Queued', 'NoWorker'].map((reason) =>
    runView({ phase: 'pending', stage: 'pending', conditions: blockedBy(reason) }),
  );
  expect(queued).toMatchObject({ tone: 'idle', message: 'why', problems: [], waits: [] });
  expect(stalled).toMatchObject({ tone: 'warning', problems: [{ reason: 'NoWorker', since: at(200) }] });
});

describe('the view of a workspace', () => {
  const viewOf = (status: WorkspaceStatus) => buildWorkspaceView({ ...sampleWorkspace(), status });

  it('lists the resources in doubt, and resolves them with the verb unlock [O10.7]', () => {
    const view = buildWorkspaceView(sampleWorkspace());
    expect(cellsOf(view, 'doubts')).toEqual([['aws_db_instance.replica', 'create', '']]);
    expect(permissionsOf(view, 'resolve')).toEqual([
      'patch workspaces/database',
      'unlock workspaces/database',
    ]);
    expect(writtenBy(view, 'resolve', { reason: 'imported' })).toEqual({
      'iac.drover.dev/resolve': 'imported',
    });
  });

  it('warns about drift, and offers resolve only where it has an effect [O10.7]', () => {
    const drift = { hasDrift: true, checkStatus: 'success' as const, driftCount: 3, resources: ['a'] };
    const drifted = viewOf({ state: 'completed', drift });
    expect(drifted).toMatchObject({
      tone: 'warning',
      operations: [],
      tables: [{ id: 'drift', note: expect.stringContaining('2 further') }],
    });
    expect(
      operationIds(viewOf({ conditions: [conditionSince(0, 'Ready', 'False', 'StateWentBack')] })),
    ).toEqual(['resolve']);
  });
});

it('switches a run trigger until the state is saved [O10.17] [T12.3]', () => {
  const triggers = [
    { name: 'to-app', target: 'app', status: 'pending' as const },
    { name: 'to-dns', target: 'dns', status: 'pending' as const, temporarilyDisabled: true },
  ];
  const view = runView({ phase: 'applying', stage: 'applying', triggers });
  expect(permissionsOf(view, 'trigger-off')[1]).toMatch(/^trigger workspaces/);
  expect(view.operations.slice(-2).map(({ inputs }) => inputs[0])).toMatchObject([
    { choices: [{ value: 'to-app' }] },
    { choices: [{ value: 'to-dns' }] },
  ]);
  expect(
    parseIacRequest('trigger', annotationValueOf(view, 'trigger-off', { trigger: 'to-app' })),
  ).toMatchObject({ request: { name: 'to-app', isOn: false } });
  expect(operationIds(runView({ phase: 'applying', stage: 'post_apply_run_tasks', triggers }))).toEqual([]);
});
