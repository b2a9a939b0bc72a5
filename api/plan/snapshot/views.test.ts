import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { withNamedPhases } from './named-phases.js';
import { collectActionReferences, computeActionReads } from '../template/references.js';
import { RenderError, renderString } from '../template/render.js';
import type { ActionInput } from './run.js';
import type { Snapshot } from './snapshot-types.js';
import type { Action, ActionStatus } from '../types.js';
import { readsAnyAction, buildStageViews, buildUndoViews, buildForwardViews } from './views.js';
import { evaluateWhen } from '../when/when.js';

const ref = (name: string) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  name,
  namespace: 'ns',
  uid: `uid-${name}`,
});
const refs = Array.from({ length: 250 }, (_, index) => ref(`made-${index}`));

const manyObjectsStatus: ActionStatus = {
  name: 'many',
  phase: 'Succeeded',
  outputs: { resourceRefs: refs, created: refs },
};
const httpStatus: ActionStatus = {
  name: 'asked',
  phase: 'Succeeded',
  outputs: { httpResponse: { statusCode: 200, body: 'yes' } },
};
const pendingStatus: ActionStatus = { name: 'later', phase: 'Pending' };
const STATUSES = [manyObjectsStatus, httpStatus, pendingStatus];

const http = (name: string, more: Partial<Action> = {}): Action => ({
  name,
  type: 'HTTP',
  http: { url: 'https://x' },
  ...more,
});
/** Returns the outputs and phases that an action reads, as the compiler computes them. */
const readsIn = (action: Action): Pick<ActionInput, 'reads' | 'undoReads' | 'rollback'> =>
  computeActionReads(collectActionReferences(action, ''), action);
const viewsFor = (action: Action, statuses: readonly ActionStatus[] = STATUSES, self = -1) =>
  buildForwardViews(readsIn(action), statuses, self);

describe('a task carries [S6.10]', () => {
  it.each<[string, Partial<Action>, object]>([
    ['nothing if nothing is read', {}, { outputs: {}, phases: {} }],
    [
      'the phase if the phase is read',
      { when: 'outputs["many"].phase == "Succeeded"' },
      { outputs: { many: { phase: 'Succeeded' } }, phases: {} },
    ],
    [
      'the phase if the condition tests whether an action exists',
      { when: 'has(outputs.many) && "asked" in outputs' },
      { outputs: { many: { phase: 'Succeeded' }, asked: { phase: 'Succeeded' } }, phases: {} },
    ],
    [
      'the phases that are referenced by name',
      { when: 'phases.many == "Succeeded"' },
      { outputs: {}, phases: { many: 'Succeeded' } },
    ],
    [
      'the field that a placeholder references',
      { http: { url: 'https://x/{{ .outputs.asked.httpResponse.statusCode }}' } },
      { outputs: { asked: { phase: 'Succeeded', httpResponse: { statusCode: 200 } } }, phases: {} },
    ],
    [
      'a single list item, at its original index',
      { when: 'outputs.many.resourceRefs[2].name == "made-2"' },
      {
        outputs: { many: { phase: 'Succeeded', resourceRefs: [null, null, { name: 'made-2' }] } },
        phases: {},
      },
    ],
    [
      'the list that is iterated, and no other',
      { when: 'outputs.many.created.exists(r, r.name == "made-9")' },
      { outputs: { many: { phase: 'Succeeded', created: refs } }, phases: {} },
    ],
    [
      'all phases if a condition iterates over them',
      { when: "!phases.exists(n, phases[n] == 'Failed')" },
      {
        outputs: { many: { phase: 'Succeeded' }, asked: { phase: 'Succeeded' }, later: { phase: 'Pending' } },
        phases: { many: 'Succeeded', asked: 'Succeeded', later: 'Pending' },
      },
    ],
    [
      'the fields that a condition reads from every action',
      { when: 'outputs.exists(n, outputs[n].httpResponse.statusCode == 200)' },
      {
        outputs: {
          many: { phase: 'Succeeded', resourceRefs: null, created: null },
          asked: { phase: 'Succeeded', httpResponse: { statusCode: 200 } },
          later: { phase: 'Pending' },
        },
        phases: { many: 'Succeeded', asked: 'Succeeded', later: 'Pending' },
      },
    ],
  ])('%s', (_, more, views) => {
    expect(viewsFor(http('reader', more))).toEqual(views);
  });

  it("the action's own status only for its rollback", () => {
    const action = http('asked', {
      when: 'phases.all(n, phases[n] == "Succeeded")',
      rollback: { type: 'HTTP', http: { url: 'https://x/{{ .outputs.asked.httpResponse.body }}' } },
    });
    expect(Object.keys(viewsFor(action, STATUSES, 1).phases)).toEqual(['many', 'later']);
    expect(buildUndoViews(readsIn(action), STATUSES, 1)).toEqual({
      outputs: { asked: { phase: 'Succeeded', httpResponse: { body: 'yes' } } },
      phases: {},
    });
  });

  it('for an undo, the outputs that the action uses, but not those that its condition reads', () => {
    const action: Action = {
      name: 'x',
      type: 'KubernetesResource',
      when: 'outputs.many.phase == "Succeeded"',
      resource: {
        operation: 'Apply',
        manifest: 'metadata: {name: "{{ .outputs.asked.httpResponse.body }}"}',
      },
    };
    expect(buildUndoViews(readsIn(action), STATUSES, 2).outputs).toEqual({
      asked: { phase: 'Succeeded', httpResponse: { body: 'yes' } },
    });
  });

  it('for a run started by an earlier release, all outputs of the referenced actions', () => {
    expect(buildForwardViews({ uses: ['asked'] }, STATUSES, 0)).toEqual({
      outputs: { asked: { phase: 'Succeeded', ...httpStatus.outputs } },
      phases: { asked: 'Succeeded' },
    });
    const rollback = { type: 'HTTP' as const, timeoutMs: 1, retry: {} as never };
    expect(Object.keys(buildUndoViews({ uses: ['asked'], rollback }, STATUSES, 0).outputs)).toEqual([
      'many',
      'asked',
    ]);
  });

  it('the names of existing outputs if a placeholder references a missing one', () => {
    const action = http('reader', { http: { url: '{{ .outputs.asked.httpResponse.stat }}' } });
    const scope = { params: {}, planName: '', executionName: '', operation: '' };
    const render = (): string =>
      renderString(action.http?.url ?? '', { ...scope, outputs: viewsFor(action).outputs });
    expect(render).toThrow(RenderError);
    expect(render).toThrow('has no output "httpResponse.stat"; httpResponse has statusCode');
  });
});

describe('with many actions or stages', () => {
  const count = 2000;
  const names = Array.from({ length: count }, (_, index) => `action-${String(index).padStart(4, '0')}`);
  const action = (name: string): Action => http(name, { when: "!phases.exists(n, phases[n] == 'Failed')" });
  const snapshot = {
    plan: { namespace: 'ns', spec: { stages: [{ workflows: [{ workflowRef: { name: 'w' } }] }] } },
    workflows: { 'ns/w': { spec: { actions: names.map(action) } } },
  } as unknown as Snapshot;

  it('action phases are sent by position, which adds almost nothing to the task', () => {
    const statuses = names.map((name, index): ActionStatus => ({
      name,
      phase: index < 1200 ? 'Succeeded' : index === 1200 ? 'Running' : 'Pending',
    }));
    const carried = viewsFor(action('action-1200'), statuses, 1200);
    expect(carried).toEqual({ outputs: {}, phases: {}, packedPhases: 'S1200RP799' });
    const at = { stage: 0, workflow: 0, action: 1200 };
    const { phases, outputs } = withNamedPhases({ at, ...carried }, snapshot);
    expect(phases).toEqual(
      Object.fromEntries(statuses.filter((_, index) => index !== 1200).map((one) => [one.name, one.phase])),
    );
    expect(outputs['action-0003']).toEqual({ phase: 'Succeeded' });
  });

  it('stage phases are also sent by position', () => {
    const stages = Array.from({ length: 200 }, (_, index) => ({
      name: `stage-${index}`,
      phase: 'Succeeded',
    }));
    const when = 'phases.all(n, phases[n] == "Succeeded")';
    expect(buildStageViews({ when, whenReads: { every: [] } }, stages)).toEqual({
      phases: {},
      packedPhases: 'S200',
    });
    expect(buildStageViews({ when, whenReads: { phases: ['stage-7'] } }, stages)).toEqual({
      phases: { 'stage-7': 'Succeeded' },
    });
    expect(buildStageViews({}, stages)).toEqual({ phases: {} });
    expect(Object.keys(buildStageViews({ when }, stages).phases)).toHaveLength(200);
  });
});

it('readsAnyAction detects whether an action reads any action in a batch', () => {
  const reader = readsIn(http('r', { when: 'phases.a == "Succeeded" && outputs.b.phase == "Failed"' }));
  expect(readsAnyAction(reader, new Set(['a']))).toBe(true);
  expect(readsAnyAction(reader, new Set(['b']))).toBe(true);
  expect(readsAnyAction(reader, new Set(['c']))).toBe(false);
  const every = readsIn(http('r', { when: 'phases.exists(n, phases[n] == "Failed")' }));
  expect([readsAnyAction(every, new Set(['c'])), readsAnyAction(every, new Set())]).toEqual([true, false]);
  expect(readsAnyAction({ uses: ['c'] }, new Set(['c']))).toBe(true);
});

describe('a condition', () => {
  const field = fc.constantFrom('httpResponse', 'resourceRefs', 'resourceRef', 'created', 'nothing');
  const leaf = fc.constantFrom(
    '.statusCode == 200',
    '.body == "x"',
    '[0].name == "a"',
    '[1].uid != "b"',
    '.name == "c"',
  );
  const name = fc.constantFrom('a', 'b', 'c');
  const term = fc.oneof(
    name.map((one) => `outputs.${one}.phase == "Succeeded"`),
    name.map((one) => `phases["${one}"] != "Failed"`),
    name.map((one) => `"${one}" in outputs`),
    name.map((one) => `has(outputs.${one})`),
    fc.tuple(name, field).map(([one, of]) => `has(outputs.${one}.${of})`),
    fc.tuple(name, field).map(([one, of]) => `size(outputs.${one}.${of}) > 1`),
    fc.tuple(name, field, leaf).map(([one, of, end]) => `outputs.${one}.${of}${end}`),
    fc.tuple(name, field).map(([one, of]) => `outputs["${one}"]["${of}"].exists(r, r.name == "a")`),
    fc.tuple(field, leaf).map(([of, end]) => `outputs.exists(n, outputs[n].${of}${end})`),
    fc.constantFrom(
      'phases.all(n, phases[n] == "Succeeded")',
      'outputs.exists(n, outputs[n].phase == "Failed")',
      'size(outputs) == 3',
      'outputs.all(n, n in phases)',
      'outputs.exists(n, "httpResponse" in outputs[n])',
      'outputs[phases.a == "Failed" ? "a" : "b"].phase == "Succeeded"',
      'outputs.a == outputs.b',
    ),
  );
  const condition = fc
    .array(fc.tuple(term, fc.constantFrom(' && ', ' || ')), { minLength: 1, maxLength: 4 })
    .map((terms) => terms.map(([text, join], index) => (index === 0 ? text : join + text)).join(''));
  const object = fc.record({ name: fc.constantFrom('a', 'b'), uid: fc.constantFrom('b', 'u') });
  const outputs = fc.option(
    fc.record(
      {
        httpResponse: fc.record({ statusCode: fc.constantFrom(200, 500), body: fc.constantFrom('x', '') }),
        resourceRef: object,
        resourceRefs: fc.array(object, { maxLength: 3 }),
        created: fc.array(object, { maxLength: 3 }),
      },
      { requiredKeys: [] },
    ),
    { nil: undefined },
  );
  const status = fc.record({
    phase: fc.constantFrom('Pending', 'Running', 'Succeeded', 'Failed', 'Skipped'),
    outputs,
  });
  const scope = { params: {}, runMode: 'Planned', operation: 'Execute' };

  it('evaluates the same on the reduced views as on all outputs', () => {
    fc.assert(
      fc.property(condition, fc.array(status, { minLength: 3, maxLength: 3 }), (when, found) => {
        const statuses = found.map((one, index): ActionStatus => {
          const { phase, outputs: put } = one;
          return { name: 'abc'[index] ?? '', phase, ...(put && { outputs: put }) };
        });
        const carried = JSON.parse(JSON.stringify(viewsFor(http('r', { when }), statuses))) as ReturnType<
          typeof viewsFor
        >;
        const all = buildForwardViews({ uses: ['a', 'b', 'c'] }, statuses, -1);
        const [part, whole] = [carried, all].map((views) => evaluateWhen(when, { ...scope, ...views }));
        if ('value' in whole!) expect(part, when).toEqual(whole);
        else expect(part, when).toHaveProperty('error');
      }),
      { numRuns: 1000 },
    );
  });
});

it('passes the outputs of an action that is named like a member of Object.prototype', () => {
  const statuses = [
    { name: 'constructor', phase: 'Succeeded', outputs: { values: { id: 'a' } } },
  ] as ActionStatus[];
  for (const input of [{ uses: ['constructor'] }, { reads: { outputs: { constructor: [''] } } }])
    expect(Object.entries(buildForwardViews(input, statuses, 1).outputs)).toEqual([
      ['constructor', { phase: 'Succeeded', values: { id: 'a' } }],
    ]);
});
