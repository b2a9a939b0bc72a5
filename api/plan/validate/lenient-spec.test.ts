import { describe, expect, it } from 'vitest';
import { isObject } from '../../core/json.js';
import type { Problem } from '../../core/problem.js';
import type { DRWorkflow } from '../types.js';
import { validateExecutionSpec } from './execution.js';
import { validatePlan } from './plan.js';
import { validateWorkflow } from './workflow.js';

/** Has every kind of error that one or more actions can have, except schema errors. */
const WORKFLOW = {
  metadata: { name: 'w', namespace: 'shop' },
  spec: {
    executor: { type: 'Argo' },
    parameters: [
      { name: 'site', type: 'number', default: 'a' },
      { name: 'unused', default: 'x' },
      { name: 'needed', required: true },
    ],
    failurePolicy: 'Continue',
    actions: [
      { name: 'one', type: 'HTTP', http: { url: 'http://{{ .params.site }}.example/{{ .params.nobody }}' } },
      { name: 'two', type: 'Job', job: {}, timeout: '1m', totalTimeout: '1s' },
      { name: 'two', type: 'Wait', wait: { duration: '1s' }, when: 'params.(' },
      { name: 'three', type: 'Wait', wait: { duration: '1s' }, dependsOn: ['nowhere', 'four'] },
      {
        name: 'four',
        type: 'HTTP',
        dependsOn: ['three'],
        http: { url: 'https://x.example/{{ .outputs.one.nothing }}', headers: { 'bad name': 'x' } },
        rollback: { type: 'Nonsense' },
      },
      {
        name: 'five',
        type: 'KubernetesResource',
        hookType: 'PreInstall',
        dependsOn: ['one'],
        resource: { operation: 'Patch', manifest: 'a: {{ .outputs.six.phase }}' },
      },
      {
        name: 'six',
        type: 'Approval',
        waitReady: true,
        clusterExecutionMode: 'PerCluster',
        maxConcurrentClusters: 3,
        approval: { approvers: { users: ['a'] }, quorum: 4 },
      },
    ],
  },
};

const PLAN = {
  metadata: { name: 'p', namespace: 'shop' },
  spec: {
    failurePolicy: 'Continue',
    onFailure: 'Pause',
    serviceAccountName: 'Not A Name',
    globalParams: [
      { name: 'mode', value: 'x' },
      { name: 'lost', value: '{{ .params.b }}' },
    ],
    stages: [
      { name: 'a', maxConcurrency: 2, workflows: [{ workflowRef: { name: 'good' } }], dependsOn: ['b'] },
      { name: 'b', when: 'phases["z"] == "Failed"', workflows: [{ workflowRef: { name: 'gone' } }] },
      {
        name: 'b',
        when: 'phases["a"] == "Failed"',
        dependsOn: ['a', 'nowhere'],
        workflows: [{ workflowRef: { name: 'good' }, params: [{ name: 'stray', value: 'x' }] }],
      },
    ],
  },
};
const GOOD: DRWorkflow = {
  metadata: { name: 'good', namespace: 'shop' },
  spec: {
    parameters: [{ name: 'site', required: true }],
    actions: [{ name: 'a', type: 'HTTP', http: { url: 'https://x.example/{{ .params.site }}' } }],
  },
};

const EXECUTION = {
  metadata: { name: 'e', namespace: 'shop' },
  spec: {
    planRef: 'Not A Name',
    operationType: 'Execute',
    mode: 'Rollback',
    force: true,
    revertExecutionRef: 'x',
    requestedAt: 'yesterday',
    params: [{ name: 'mode', value: 'x' }],
  },
};

const lookup = (_namespace: string, name: string): DRWorkflow | undefined =>
  name === 'good' ? GOOD : undefined;

const SUBJECTS: [string, { spec: unknown }, (object: unknown) => Problem[]][] = [
  ['workflow', WORKFLOW, (object) => validateWorkflow(object)],
  ['plan', PLAN, (object) => validatePlan(object, lookup, { plan: () => undefined })],
  ['execution', EXECUTION, (object) => validateExecutionSpec(object)],
];

/** Returns all paths in a value. */
function pathsOf(value: unknown, path: (string | number)[] = []): (string | number)[][] {
  if (!isObject(value) && !Array.isArray(value)) return [path];
  const entries = Array.isArray(value)
    ? value.map((item, index): [number, unknown] => [index, item])
    : Object.entries(value);
  return [path, ...entries.flatMap(([key, item]) => pathsOf(item, [...path, key]))];
}

/** Returns a copy with the value at `path` replaced, or deleted if `replacement` is undefined. */
function withValueAt<T extends object>(
  object: T,
  path: readonly (string | number)[],
  replacement: unknown,
): T {
  const copy = structuredClone(object);
  const holder = path
    .slice(0, -1)
    .reduce<Record<string | number, unknown>>(
      (at, key) => at[key] as Record<string | number, unknown>,
      copy as Record<string | number, unknown>,
    );
  const key = path.at(-1)!;
  if (replacement === undefined && !Array.isArray(holder)) delete holder[key];
  else holder[key] = replacement;
  return copy;
}

const textOf = ({ severity, path, reason }: Problem): string => `${severity} ${reason} ${path}`;
const isStructural = ({ reason, message }: Problem): boolean =>
  reason === 'InvalidField' && /; must be|is missing|is empty|must not be empty/.test(message);

describe.each(SUBJECTS)('an invalid %s with an additional schema error', (_, object, check) => {
  const whole = check(object);
  const known = new Set(whole.map(textOf));

  it('has errors to begin with', () => {
    expect(known.size).toBeGreaterThan(5);
  });

  it('reports no follow-on errors caused by the schema error', () => {
    for (const path of pathsOf(object.spec, ['spec']).slice(1)) {
      for (const replacement of [{ wrong: [{}] }, ['wrong'], 17.5, null]) {
        const found = check(withValueAt(object, path, replacement));
        // Some fields accept the replacement value, so validation skips nothing.
        const isRefused = found.some((problem) => isStructural(problem) && !known.has(textOf(problem)));
        if (!isRefused) continue;
        const more = found.filter((problem) => !isStructural(problem) && !known.has(textOf(problem)));
        expect(more.map(textOf), `${path.join('.')} = ${JSON.stringify(replacement)}`).toEqual([]);
      }
    }
  });
});

describe('when one part fails the schema, validation', () => {
  const reasonsOf = (problems: readonly Problem[], at: RegExp): string[] =>
    problems.filter(({ path }) => at.test(path)).map(({ reason }) => reason);

  it('still reports errors in the other actions', () => {
    const found = validateWorkflow(withValueAt(WORKFLOW, ['spec', 'actions', 0, 'http'], 'wrong'));
    const of = (problems: readonly Problem[], index: number): string[] =>
      reasonsOf(problems, new RegExp(`^spec\\.actions\\[${index}\\]`));
    for (const index of [1, 2, 3, 4, 5, 6]) expect(of(found, index), `action ${index}`).not.toEqual([]);
    expect(of(found, 0)).toEqual(['InvalidField']);
    // If an action has no name, the dependencies of the others cannot be resolved.
    const nameless = validateWorkflow(withValueAt(WORKFLOW, ['spec', 'actions', 0], 'wrong'));
    expect(of(nameless, 3)).toEqual([]);
    expect(of(nameless, 2)).toEqual(['InvalidWhen']);
  });

  it('still reports errors in the other stages', () => {
    const found = validatePlan(withValueAt(PLAN, ['spec', 'stages', 0, 'workflows'], []), lookup);
    expect(reasonsOf(found, /^spec\.stages\[0\]/)).toEqual(['InvalidField']);
    expect(reasonsOf(found, /^spec\.stages\[1\]\.workflows/)).toEqual(['WorkflowNotFound']);
    expect(reasonsOf(found, /^spec\.serviceAccountName/)).toEqual(['InvalidName']);
  });

  it('reports nothing else if the list itself is invalid or the spec is too complex', () => {
    expect(validateWorkflow(withValueAt(WORKFLOW, ['spec', 'actions'], 'wrong')).map(textOf)).toEqual([
      'error InvalidField spec.actions',
    ]);
    let deep: unknown = 'x';
    for (let depth = 0; depth < 100; depth += 1) deep = [deep];
    expect(validateWorkflow(withValueAt(WORKFLOW, ['spec', 'executor'], deep)).map(textOf)).toEqual([
      'error TooComplex spec',
    ]);
  });
});
