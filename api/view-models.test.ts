import { describe, expect, it } from 'vitest';
import { ALL_KIND_NAMES } from './kind-names.js';
import { ALL_KINDS } from './kinds.js';
import * as samples from './testing/sample-objects.js';
import { cellsOf } from './testing/view-checks.js';
import { buildView, findResultConfigMapName, type ViewedObject } from './view-models.js';

const WAITING: Record<string, ViewedObject> = {
  execution: samples.sampleWaitingExecution(),
  'Terraform run': samples.sampleTerraformRun(),
  workspace: samples.sampleWorkspace(),
  placement: samples.samplePlacement(),
  migration: samples.sampleMigration(),
  flow: samples.sampleFlow(),
};
const options = { flowKinds: samples.SAMPLE_FLOW_KINDS, results: samples.SAMPLE_MIGRATION_RESULTS };
const hasFailed = (object: ViewedObject): boolean =>
  buildView(object, options).problems.some(({ reason }) => reason === 'ViewFailed');

it('names every kind without loading its schema [O10.7]', () => {
  expect(ALL_KINDS).toMatchObject(ALL_KIND_NAMES);
});

describe.each(Object.entries(WAITING))('the view of a waiting %s', (_, object) => {
  const view = buildView(object, options);

  it('says since when it waits, and offers an answer at the same step [O10.7]', () => {
    expect(view.tone).toBe('waiting');
    expect(view.waits).toHaveLength(1);
    expect(Date.parse(view.waits[0]?.since ?? '')).toBeLessThan(Date.parse(samples.SAMPLE_NOW));
    expect(view.operations[0]?.step).toBe(view.waits[0]?.step);
  });

  it('refers only to its own steps, and has unique IDs [O10.7]', () => {
    const ids = view.steps.map(({ id }) => id);
    const referred = [
      ...view.steps.flatMap(({ parent, dependsOn }) => [parent, ...dependsOn]),
      ...[...view.waits, ...view.problems, ...view.operations, ...view.audit].map(({ step }) => step),
      ...(view.criticalPath ?? []),
    ];
    expect(referred.filter((id) => id !== undefined && !ids.includes(id))).toEqual([]);
    const keys = [
      ...ids,
      ...view.operations.map(({ id, step }) => `${id}@${step}`),
      ...(view.tables ?? []).map(({ id }) => `#${id}`),
    ];
    expect(new Set(keys).size).toBe(keys.length);
  });

  it('survives a missing status and an unknown phase [O10.7]', () => {
    const unknown = {
      phase: 'constructor',
      stage: 'constructor',
      state: 'constructor',
      status: 'constructor',
    };
    const variants = [undefined, {}, { ...(object.status as object), ...unknown }];
    expect(variants.map((status) => hasFailed({ ...object, status }))).toEqual([false, false, false]);
    expect(buildView({ ...object, status: unknown }, options).phase).toBe('constructor');
  });

  it('is a valid object of its kind, unless an operator defines that [O10.7]', () => {
    const kind = ALL_KINDS.find((one) => one.kind === object.kind);
    expect(kind?.spec.safeParse(object.spec).error).toBeUndefined();
    expect(kind?.status?.safeParse(object.status).error).toBeUndefined();
  });
});

describe('an object without a view model', () => {
  const conditions = [samples.conditionSince(0, 'Ready', 'False', 'NoSecret', 'Secret "key" is missing')];
  const other = { apiVersion: 'example.com/v1', kind: 'DRPlan', metadata: { name: 'x' } };

  it('shows its conditions, even if another group has a kind of that name [O10.7]', () => {
    const view = buildView({ ...other, status: { conditions } });
    expect(view).toMatchObject({ phase: 'Not ready', tone: 'failure', operations: [] });
    expect(view.problems).toMatchObject([{ reason: 'NoSecret' }]);
    expect(cellsOf(view, 'conditions')?.[0]?.slice(0, 3)).toEqual(['Ready', 'False', 'NoSecret']);
  });

  it('is a flow if it has an operation context or its group has flows [O10.7]', () => {
    const status = { status: 'running' };
    expect(buildView({ ...other, status }).phase).toBe('Created');
    expect(buildView({ ...other, status }, { flowGroups: ['example.com'] }).phase).toBe('running');
    expect(buildView({ ...other, status: { operationContext: { tasks: ['a'] } } }).steps).toHaveLength(1);
  });

  it('includes one that its view model cannot read, and the view says so [O10.7]', () => {
    const status = { phase: 'Running', stageStatuses: 7, conditions: [null, { type: 1 }] };
    const view = buildView({ ...samples.sampleWaitingExecution(), status });
    expect(view).toMatchObject({ phase: 'Running', tone: 'warning', operations: [] });
    expect(view.problems).toMatchObject([{ reason: 'ViewFailed' }]);
  });
});

it('names a result ConfigMap only for a migration [O10.7]', () => {
  expect(Object.values(WAITING).flatMap((one) => findResultConfigMapName(one) ?? [])).toEqual([
    'retire-hub-a',
  ]);
});
