import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { validateExecutionSpec, validateNewExecutionSpec } from './execution.js';

type Loose = Record<string, unknown>;

const check = (spec: Loose): string[] =>
  validateExecutionSpec({ metadata: { name: 'run', namespace: 'dr' }, spec }).map(
    (problem) => `${problem.severity} ${problem.reason} ${problem.path}`,
  );
const execute = { planRef: 'shop', operationType: 'Execute' };
const revert = { planRef: 'shop', operationType: 'Revert', revertExecutionRef: 'run-1' };

describe('validateExecutionSpec', () => {
  it.each<[string, Loose, string[]]>([
    ['an Execute', execute, []],
    ['a Revert', revert, []],
    ['parameters', { ...execute, params: [{ name: 'x', value: 3 }], runMode: 'Drill', rerun: 'Allowed' }, []],
    [
      'a value that contains a placeholder, which stays literal',
      { ...execute, params: [{ name: 'x', value: 'a-{{ .params.y | default "1" }}' }] },
      ['warning LiteralPlaceholder spec.params[0].value'],
    ],
    ['no plan', { operationType: 'Execute' }, ['error InvalidField spec.planRef']],
    [
      'a plan in another namespace',
      { ...execute, planRef: 'other/shop' },
      ['error InvalidName spec.planRef'],
    ],
    [
      'an unknown operation',
      { ...execute, operationType: 'Undo' },
      ['error InvalidField spec.operationType'],
    ],
    [
      'a Revert without a target',
      { planRef: 'shop', operationType: 'Revert' },
      ['error InvalidField spec.revertExecutionRef'],
    ],
    [
      'an Execute with a revert target',
      { ...execute, revertExecutionRef: 'run-1' },
      ['warning IgnoredField spec.revertExecutionRef'],
    ],
    ['a mode', { ...execute, mode: 'Install' }, []],
    ['an unknown mode', { ...execute, mode: 'install' }, ['error InvalidField spec.mode']],
    ['a mode that undoes nothing', { ...execute, mode: 'Rollback' }, ['warning SuspectField spec.mode']],
    ['a Revert with mode Rollback', { ...revert, mode: 'Rollback' }, []],
    ['a Revert with another mode', { ...revert, mode: 'Install' }, ['warning IgnoredField spec.mode']],
    [
      'a parameter named mode',
      { ...execute, params: [{ name: 'mode', value: 'install' }] },
      ['error ReservedParameter spec.params[0].name'],
    ],
    ['force on an Execute', { ...execute, force: true }, ['warning IgnoredField spec.force']],
    ['rerun on a Revert', { ...revert, rerun: 'Allowed' }, ['warning IgnoredField spec.rerun']],
    [
      'a valueFrom without an object reference',
      { ...execute, params: [{ name: 'x', valueFrom: {} }] },
      ['error InvalidField spec.params[0].valueFrom.manifestRef'],
    ],
    [
      'a parameter given twice',
      {
        ...execute,
        params: [
          { name: 'x', value: '1' },
          { name: 'x', value: '2' },
        ],
      },
      ['warning DuplicateParameter spec.params[1]'],
    ],
  ])('%s', (_, spec, expected) => {
    expect(check(spec)).toEqual(expected);
  });

  it('returns problems for any JSON value and never throws', () => {
    fc.assert(
      fc.property(
        fc.oneof(
          fc.jsonValue(),
          fc.jsonValue().map((spec) => ({ spec })),
        ),
        (value) => {
          expect(validateExecutionSpec(value).length).toBeGreaterThan(0);
        },
      ),
    );
  });
});

describe('validateNewExecutionSpec', () => {
  const problems = (startDeadlineSeconds: unknown) => {
    const execution = {
      metadata: { name: 'run', namespace: 'dr' },
      spec: { ...execute, startDeadlineSeconds },
    };
    return { stored: validateExecutionSpec(execution), created: validateNewExecutionSpec(execution) };
  };

  it.each([undefined, 1, 900, 604_800])('accepts a start deadline of %s [S5.10]', (seconds) => {
    expect(problems(seconds)).toEqual({ stored: [], created: [] });
  });

  it.each([604_801, 31_536_000, Number.MAX_SAFE_INTEGER])(
    'rejects a start deadline of %i in a new execution, but not in a stored one [S5.10]',
    (seconds) => {
      const { stored, created } = problems(seconds);
      expect(stored).toEqual([]);
      expect(created).toEqual([
        {
          severity: 'error',
          path: 'spec.startDeadlineSeconds',
          reason: 'InvalidField',
          message: expect.stringMatching(new RegExp(`^is ${seconds}; must be at most 604800 \\(7 days\\)`)),
        },
      ]);
    },
  );

  it('reports a schema error only once, and handles any input', () => {
    expect(problems('soon').created).toEqual(problems('soon').stored);
    for (const value of [undefined, null, 3, [], { spec: 1 }]) {
      expect(validateNewExecutionSpec(value)).toEqual(validateExecutionSpec(value));
    }
  });
});
