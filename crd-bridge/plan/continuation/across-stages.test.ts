import { describe, expect, it, vi } from 'vitest';
import { resolveActionScope } from '../../../api/plan/actions/action-scope.js';
import { predictSteps } from '../../../api/plan/forecast/steps.js';
import { findRecovery } from '../../../api/plan/objectives/recovery.js';
import { listEffectiveParameters } from '../../../api/plan/report/parameters.js';
import { withPassedValues } from '../../../api/plan/snapshot/passed-values.js';
import type { ActionInput } from '../../../api/plan/snapshot/run.js';
import { takeSnapshot } from '../../../api/plan/snapshot/snapshot.js';
import { renderBody, renderString, renderUrl } from '../../../api/plan/template/render.js';
import type { StageStatus } from '../../../api/plan/types.js';
import { hasEffects } from '../../../api/plan/undo/effects.js';
import { listPlacedActions } from '../../../api/plan/undo/placed-actions.js';
import { concludeInterruptedRun } from '../../../restore/takeover/recovery/interrupted-run.js';
import { pollNestedExecute } from '../nested/execute.js';
import { compileWork } from '../start/work.js';
import { smallestStatus } from '../status/size-guard.js';
import { compileContinuation } from './work.js';

const NOW = '2026-01-01T00:00:00.000Z';
const metadata = { name: 'e', namespace: 'n', uid: 'u', generation: 1 };
const post = (name: string, path = '', more = {}) => {
  const http = { method: 'POST', url: `http://db/${path}` };
  return { name, type: 'HTTP', http, rollback: { http }, ...more };
};
const OPEN = post('open', '', { outputs: { id: 'response.body' }, emergency: { tolerateFailure: true } });
const ASK = {
  name: 'open',
  type: 'Approval',
  approval: { message: 'Go?', approvers: { users: ['ana'] }, inputs: [{ name: 'id' }] },
};
const DONE = { phase: 'Succeeded', effect: 'Done', round: 0, startTime: NOW };
const FAILED = { phase: 'Failed', effect: 'None', round: 0 };
const SKIPPED = { phase: 'Skipped', reason: 'WhenFalse' };
const gave = (id: unknown) => ({ ...DONE, outputs: { values: { id }, keptValues: ['id'] } });

function end(statuses: StageStatus[], outcomes: object[]) {
  const stageStatuses = structuredClone(statuses);
  for (const [index, outcome] of outcomes.entries()) {
    const [use] = stageStatuses[index].workflowExecutions!;
    const { phase } = Object.assign(use.actionStatuses[0], outcome);
    for (const item of [use, stageStatuses[index]]) Object.assign(item, { phase, completionTime: NOW });
  }
  return { metadata, spec: { operationType: 'Execute' }, status: { phase: 'Failed', stageStatuses } };
}

/** The stages are open, use, check and the finally stage close. */
function build(outcomes: object[], { source = OPEN, entry = {}, reader = {}, spec = {}, closes = '' } = {}) {
  const actions = [source, post('use', '{{ .params.id }}', reader), post('check'), post('close', closes)];
  const params = [
    { name: 'id', valueFrom: { stageOutput: { stage: 'open', action: 'open', name: 'id' } }, ...entry },
  ];
  const stages = actions.map(({ name }) => ({
    name,
    finally: name === 'close',
    workflows: [{ workflowRef: { name }, params: name === 'use' || name === 'close' ? params : [] }],
  }));
  const { snapshot } = takeSnapshot({
    plan: {
      metadata,
      spec: { stages, globalParams: [{ name: 'id', value: 'global' }], drill: { fence: {}, default: 'Run' } },
    },
    execution: { metadata, spec: { operationType: 'Execute', ...spec } },
    lookup: (_, name) => ({ metadata, spec: { actions: actions.filter((one) => one.name === name) } }),
  });
  const { input, statuses } = compileWork(snapshot, undefined);
  const run = end(statuses, outcomes);
  const undo = (target = run) =>
    compileWork(snapshot, target).input.undo.flatMap(({ steps }) => steps.map((step) => step.input));
  return {
    snapshot,
    run,
    undo,
    inputs: input.stages,
    scope: (stage = 1) =>
      scopeOf(withPassedValues(input.stages[stage], run.status.stageStatuses).workflows[0].actions[0]),
    undoneWith: (target = run) =>
      scopeOf(
        undo(target).find(({ name }) => name === 'use'),
        'undo',
      ).params.id,
    next: (changes = {}, predecessor = run) =>
      compileContinuation({ snapshot, predecessor, spec: changes, requester: 'ben' }),
  };
}

const scopeOf = ({ body, passed, runPhase }: ActionInput, direction = 'forward') =>
  resolveActionScope(
    {
      run: { plan: metadata, name: 'e', operation: 'Execute', runMode: 'Planned' },
      direction,
      outputs: {},
      phases: {},
      passed,
      runPhase,
    },
    body,
  ).scope;

describe('a stage output', () => {
  it.each([
    [gave(7), {}, '7'],
    [gave('7'), { entry: { type: 'number' } }, 7],
    [SKIPPED, { entry: { default: 'd' } }, 'd'],
    [gave(null), { entry: { default: 'd' } }, 'd'],
    [gave(''), { entry: { default: 'd' } }, 'd'],
    [SKIPPED, { reader: { when: 'has(params.id)' } }, undefined],
    [gave('a'), { spec: { params: [{ name: 'id', value: 'mine' }] } }, 'mine'],
  ])('%j with %j becomes %j [S12.2]', (outcome, options, value) => {
    expect(build([outcome], options).scope().params.id).toBe(value);
  });

  it.each([
    ['output "id" of action "open" in stage "open", which has no value', SKIPPED, {}],
    ['has no value', SKIPPED, { reader: { http: { url: 'http://db/' } } }],
    ['must be a string', gave(['a']), { reader: { when: 'has(params.id)' } }],
    ['is "x"; it must be true or false', gave('x'), { entry: { type: 'boolean', default: true } }],
    ['is unknown', { phase: 'Failed', reason: 'Interrupted' }, { entry: { default: 'd' } }],
  ])('keeps its reader from starting: %s [S12.2]', (message, outcome, options) => {
    expect(() => build([outcome], options).scope()).toThrow(message);
  });

  it.each([FAILED, { phase: 'Skipped', reason: 'ToleratedInEmergency' }])(
    'reaches only a finally stage once its source has been repeated with %j [S12.2]',
    (outcome) => {
      const { next } = build([gave('old'), FAILED, SKIPPED, DONE], { closes: '{{ .params.id }}' });
      const { input, statuses } = next({ continueExecutionRef: 'e', repeatActions: ['open'] });
      const { stageStatuses } = end(statuses, [outcome]).status;
      stageStatuses[3].runPhase = 'Failed';
      const read = (stage: number) =>
        scopeOf(withPassedValues(input.stages[stage], stageStatuses).workflows[0].actions[0]).params.id;
      expect(() => read(1)).toThrow('has no value');
      expect(read(3)).toBe('old');
    },
  );

  it('adds no structure [S12.3]', () => {
    const scope = build([gave('{"a/":"<b>"}')]).scope();
    expect(renderBody('{{ .params.id }}', scope, 'application/json')).toBe(JSON.stringify(scope.params.id));
    expect(renderBody('<a>{{ .params.id }}</a>', scope)).toContain('&lt;b&gt;');
    expect(() => renderUrl('https://{{ .params.id }}.example.com/', scope)).toThrow('must not contain "/"');
  });

  it('is in the report, and outlives the smallest status [S12.4]', () => {
    const { inputs, run, snapshot, undoneWith } = build([gave('a'), DONE]);
    expect(inputs[0].workflows[0].actions[0].body.values.kept).toEqual(['id']);
    expect(undoneWith({ ...run, status: smallestStatus(run.status) })).toBe('a');
    expect(listEffectiveParameters(snapshot, run)).toContainEqual({
      name: 'id',
      value: 'a',
      workflows: ['1/0'],
    });
  });

  it.each([
    [gave('old'), 'old'],
    [FAILED, 'd'],
  ])('is undone as it ran, although its source has run again after %j [S12.4]', (first, value) => {
    const { next, undoneWith } = build([first, DONE, FAILED, DONE], { entry: { default: 'd' } });
    expect(
      undoneWith(end(next({ continueExecutionRef: 'e', repeatActions: ['open'] }).statuses, [gave('new')])),
    ).toBe(value);
  });

  it('is restored from the journal, and binds the approval that is asked again [S12.4]', () => {
    const { run, inputs, next, undoneWith } = build([], { source: ASK });
    const start = {
      ...run.status,
      phase: 'Running',
      startTime: NOW,
      temporal: { workflowId: 'dr/a/n/e/u' },
      journal: { mode: 'Required' },
      snapshotRef: { digest: 'd' },
    };
    const intent = {
      kind: 'intent',
      at: { stage: 1, workflow: 0, action: 0 },
      snapshot: 'd',
      isUndo: false,
      series: 0,
      round: 0,
      time: NOW,
      passed: { id: { value: 'a' } },
    };
    const { status } = concludeInterruptedRun(
      { execution: { ...run, status: start }, inputs, records: [{ kind: 'start', status: start }, intent] },
      NOW,
    );
    expect(undoneWith({ ...run, status })).toBe('a');
    expect(
      next({ repeatActions: ['use'] }, { ...run, status }).input.stages[0].workflows[0].actions[0].step
        .values,
    ).toEqual({ id: 'a' });
  });

  it.each([
    [{}, ['Tolerated', 'Fails']],
    [{ default: 'd' }, ['Tolerated']],
  ])('from a dead site, with %j, is forecast as %j [S12.2]', (entry, results) => {
    const { snapshot, inputs } = build([], { entry, spec: { runMode: 'Emergency' } });
    const workflows = inputs.map(({ index, workflows: [use] }) => ({
      steps: use.actions.map((input) => ({
        at: `${index}/0/0`,
        input,
        body: input.body,
        targets: [{ label: input.name }],
      })),
    }));
    const { steps } = predictSteps(
      { snapshot, stages: inputs, workflows },
      { names: new Set(), isDown: ({ label }) => label === 'open' },
    );
    expect(steps.map(({ result }) => result)).toEqual(results);
  });
});

describe('a finally stage', () => {
  it('is the only one in which runPhase is a placeholder [S12.6]', () => {
    const { run, scope } = build([]);
    run.status.stageStatuses[3].runPhase = 'Failed';
    expect([2, 3].map((stage) => renderString('$(runPhase)', scope(stage)))).toEqual([
      '$(runPhase)',
      'Failed',
    ]);
  });

  it('neither makes nor spoils a recovery [S12.7]', () => {
    expect(findRecovery(build([DONE, DONE, DONE, FAILED]).run.status).kind).toBe('recovered');
    expect(findRecovery(build([FAILED, SKIPPED, SKIPPED, DONE]).run.status).kind).toBe('incomplete');
  });

  it('is undone only in a fenced drill [S12.8]', () => {
    const undone = (runMode: string) =>
      build([DONE, FAILED, SKIPPED, DONE], { spec: { runMode } })
        .undo()
        .map(({ name }) => name);
    expect([undone('Planned'), undone('Drill')]).toEqual([['open'], ['close', 'open']]);
    expect(hasEffects(build([FAILED, SKIPPED, SKIPPED, DONE]).run.status)).toBe(false);
  });

  it('makes a continuation need an override, and runs again with a new key [S12.9]', () => {
    const { next, inputs } = build([gave('a'), FAILED, SKIPPED, { phase: 'Failed', effect: 'Unknown' }]);
    expect(() => next({ continueExecutionRef: 'e' })).toThrow('--repeat ACTION to begin it again');
    const { statuses, input } = next({ continueExecutionRef: 'e', force: true });
    expect(listPlacedActions(statuses).map(({ status }) => [status.phase, status.round])).toEqual([
      ['Succeeded', 0],
      ['Pending', 0],
      ['Pending', undefined],
      ['Pending', 0],
    ]);
    expect([statuses[3].finally, input.stages[3].workflows[0].actions[0].resume]).toEqual([true, undefined]);
    expect([inputs[3].dependsOn, input.stages[3].dependsOn]).toEqual([undefined, undefined]);
  });

  it('lets the window be opened again after a continuation that never reached it [S12.9]', () => {
    const { next } = build([gave('a'), FAILED, SKIPPED, DONE]);
    const late = { phase: 'Skipped', reason: 'StartDeadlineExceeded' };
    const second = end(next({ continueExecutionRef: 'e', force: true }).statuses, [{}, late, late, late]);
    expect(next({ continueExecutionRef: 'e', repeatActions: ['open'] }, second).statuses[0].phase).toBe(
      'Pending',
    );
  });

  it.each([
    ['Failed', 'Allowed'],
    [undefined, undefined],
  ])('with runPhase %s, starts a nested plan with rerun %s [S12.8]', async (runPhase, rerun) => {
    const create = vi.fn((_task: object, _wanted: { spec: { rerun?: string } }) => ({ metadata, spec: {} }));
    await pollNestedExecute(
      { find: vi.fn(), findUidInHistory: vi.fn(), adaptToDrill: (wanted: object) => wanted, create },
      {
        task: {
          run: { ...metadata, plan: metadata, operation: 'Execute', runMode: 'Planned' },
          at: { stage: 3, workflow: 0, action: 0 },
          name: 'close',
          direction: 'forward',
          round: 0,
          runPhase,
        },
      },
      { plan: { name: 'inner' } },
      {},
    );
    expect(create.mock.calls.map(([, { spec }]) => spec.rerun)).toEqual([rerun]);
  });

  it('changes nothing about a continuation if it was skipped [S12.9]', () => {
    const { next } = build([gave('a'), FAILED, SKIPPED, { phase: 'Skipped', reason: 'Cancelled' }]);
    expect(next().statuses[3].phase).toBe('Pending');
    expect(() => next({ skipActions: ['open'] })).toThrow('which has succeeded');
  });
});
