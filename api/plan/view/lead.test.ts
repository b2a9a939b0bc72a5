import { expect, it } from 'vitest';
import type { ViewModel } from '../../core/view/model.js';
import { sampleApplication, sampleMove } from '../testing/sample-applications.js';
import { at, sampleAction, sampleExecution, sampleStage } from '../testing/sample-runs.js';
import { buildExecutionView } from '../view-model.js';
import { fillParameters } from './fill-parameters.js';
import { toRevertPreviewTable } from './revert-preview.js';

const subjectsOf = ({ problems }: ViewModel) => problems.map(({ subject }) => subject);
const interrupted = (reason) => ({
  phase: 'Failed',
  reason,
  message: 'cancelled while waiting',
  effect: 'None',
});

it('names the silent site of an Emergency run, and its owed step once [O10.7]', () => {
  const view = buildExecutionView(sampleMove(sampleApplication('shop'), { phase: 'Succeeded' }));
  expect(view.lead).toBe(
    'The recovery is done, but site-a did not answer, so its steps are owed until it is back and caught up.',
  );
  expect(subjectsOf(view)).toEqual(['Action "stop-workloads" was skipped']);
  expect(view.operations.find(({ label }) => label === 'Catch up').write).toHaveProperty(
    'object.spec.repeatActions',
    ['*'],
  );
});

it('offers no emergency to a run that is one [O10.17]', () => {
  const view = buildExecutionView(sampleMove(sampleApplication('shop'), { phase: 'Running' }));
  expect(view.operations.map(({ id }) => id)).not.toContain('continue-emergency');
});

it('blames the step that failed, and not the one that was stopped for it [O10.7]', () => {
  const actions = [
    sampleAction('wait', 0, 2, interrupted('FailFast')),
    sampleAction('promote', 0, 1, { phase: 'Failed', effect: 'None' }),
  ];
  const view = buildExecutionView(
    sampleExecution({ phase: 'Failed', stageStatuses: [sampleStage('db', actions)] }),
  );
  expect([view.lead, subjectsOf(view)]).toEqual([
    'The run failed at "promote" and has left no change, so fix the cause and run it again.',
    ['Action "promote" failed'],
  ]);
});

it('shows the steps of a cancelled run as cancelled [O10.7]', () => {
  const stage = sampleStage('db', [sampleAction('wait', 0, 2, interrupted('Cancelled'))], {
    reason: 'Cancelled',
  });
  stage.workflowExecutions[0].reason = 'Cancelled';
  const view = buildExecutionView(sampleExecution({ phase: 'Cancelled', stageStatuses: [stage] }));
  expect([view.steps.map(({ phase }) => phase), view.problems]).toEqual([Array(3).fill('Cancelled'), []]);
});

it('leaves the failures of an earlier execution out of its continuation [O10.7]', () => {
  const earlierAttempts = [{ number: 1, startTime: at(0), completionTime: at(1), reason: 'Timeout' }];
  const view = buildExecutionView(
    sampleExecution({
      phase: 'Succeeded',
      startTime: at(10),
      continues: { parts: [{ name: 'first', phase: 'Failed' }] },
      stageStatuses: [sampleStage('db', [sampleAction('promote', 10, 11, { earlierAttempts })])],
    }),
  );
  expect([view.tone, view.lead]).toEqual(['success', 'The run has succeeded, and nothing is left to do.']);
});

it('lists the steps of a revert in the order of the undo [S14.5]', () => {
  const stageStatuses = [sampleStage('db', [sampleAction('late', 0, 9), sampleAction('early', 0, 1)])];
  const steps = [
    { undo: 'Conflict', at: '0/0/1', action: 'early' },
    { undo: 'Restore', at: '0/0/0', action: 'late' },
  ];
  expect(toRevertPreviewTable({ steps }, { stageStatuses }).rows.map(({ cells }) => cells[1])).toEqual([
    'late (0/0/0)',
    'early (0/0/1)',
  ]);
});

it('puts any value into the manifest of a runbook, and keeps what only a run knows [O10.15]', () => {
  const manifest = "image: {{ .params.image }}\nnote: '{{ .params.note }}'\nid: {{ .outputs.a.values.id }}\n";
  const parameters = [
    { name: 'image', default: 'registry.example.com/web:2' },
    { name: 'note', default: "it's moved: now" },
  ];
  const [action] = fillParameters({ parameters, actions: [{ resource: { manifest } }] }, {}, {});
  expect((action as { resource: { manifest: string } }).resource.manifest).toMatch(
    /^image: "?registry.example.com\/web:2"?\nnote: "it's moved: now"\nid: {{ .outputs.a.values.id }}\n$/,
  );
});
