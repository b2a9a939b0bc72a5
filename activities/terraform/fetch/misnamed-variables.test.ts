import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { assertNoMisnamedVariable, trackRenames } from './misnamed-variables.js';

const isRefused = (keys: string[], notes: object, role = 'apply') => {
  const run = { variables: keys.map((key) => ({ key, value: 'true' })) };
  try {
    assertNoMisnamedVariable({ run, recovery: { role } } as never, notes);
    return false;
  } catch (error) {
    expect(String(error)).toContain('does not declare variable');
    return true;
  }
};

describe('an undeclared variable of an action [T14.9]', () => {
  it.each([
    [['activ'], ['active'], true],
    [['acitve'], ['active'], true],
    [['standbyActive'], ['standby_active'], true],
    [['activ', 'active'], ['active'], false],
    [['region'], ['active'], false],
    [['zone_a'], ['zone_b'], false],
    [['subnet1'], ['subnet2'], false],
    [['min_size'], ['max_size'], false],
    [['az'], ['ad'], false],
  ])('%j with %j declared is refused: %s', (keys, declared, expected) => {
    expect(isRefused(keys, { declared })).toBe(expected);
  });

  it('does not stop an undo, whose definition cannot be corrected', () => {
    expect(isRefused(['activ'], { declared: ['active'] }, 'undo')).toBe(false);
  });

  // The oracle follows each variable's identity, which the product never sees.
  it('is refused after any history of commits exactly if its variable lives on under another name', () => {
    const commit = fc.record({ edit: fc.constantFrom('add', 'remove', 'rename'), at: fc.nat() });
    fc.assert(
      fc.property(fc.array(commit, { maxLength: 12 }), (commits) => {
        let variables = ['active', 'region'].map((name) => ({ first: name, name }));
        let notes = { declared: variables.map(({ name }) => name) };
        for (const [index, { edit, at }] of commits.entries()) {
          const [chosen, name] = [variables[at % variables.length], `name${index}`];
          if (edit === 'add') variables.push({ first: name, name });
          else if (edit === 'remove') variables = variables.filter((one) => one !== chosen);
          else if (chosen !== undefined) chosen.name = name;
          const declared = variables.map((one) => one.name);
          notes = { declared, renamed: trackRenames(notes, declared) };
          const now = variables.find(({ first }) => first === 'active')?.name;
          expect(isRefused(['active'], notes)).toBe(now !== undefined && now !== 'active');
          expect(isRefused(['active', now ?? 'surplus'], notes)).toBe(false);
        }
      }),
    );
  });
});
