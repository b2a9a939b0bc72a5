import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { ACTION_ACTIVITIES, WAIT_ACTIVITIES } from './activities.js';
import type { ActionDescriptor } from './descriptor.js';
import { ACTION_TYPES, ACTIVITY_TYPES, descriptorOf, findDescriptor } from './table.js';
import type { ACTIONS } from './table.js';
import { isStepType, ACTION_TRAITS, traitsOf } from './traits.js';
import type { ActionTraitsByType } from './traits.js';

const toySchema = z.object({ words: z.string() });
type Toy = z.infer<typeof toySchema>;
const toy = {
  field: 'toy',
  schema: toySchema,
  title: 'A toy.',
  preflight: 'nothing',
  check: () => [],
} as const satisfies ActionDescriptor<Toy>;

describe('the table of action types', () => {
  it('has a field for each schema', () => {
    const fields = ACTION_TYPES.map((type) => descriptorOf(type).field);
    expect(new Set(fields).size).toBe(new Set(ACTION_TYPES.map((type) => descriptorOf(type).schema)).size);
  });

  it('matches the traits that workflow code reads', () => {
    for (const type of ACTION_TYPES) expect(traitsOf(type)).toEqual(descriptorOf(type).traits ?? {});
    expect(traitsOf('Untold')).toEqual({});
    expect(ACTIVITY_TYPES).toEqual(ACTION_TYPES.filter((type) => !isStepType(type)));
  });

  it('finds no descriptor for an unknown type, whatever its name', () => {
    for (const name of ['Untold', 'http', '', 'constructor', '__proto__', undefined]) {
      expect(findDescriptor(name)).toBeUndefined();
    }
  });

  it('keeps the activity names that runs of earlier releases schedule', () => {
    const names = 'http job localization globalization helmChart subscription kubernetesResource wait notify';
    expect(ACTION_ACTIVITIES).toEqual(expect.arrayContaining(names.split(' ')));
    expect(ACTION_ACTIVITIES).toHaveLength(ACTIVITY_TYPES.length);
    expect(WAIT_ACTIVITIES).toContain('wait');
  });

  it('does not compile if a type omits a required declaration', () => {
    const { preflight: _, ...withoutPreflight } = toy;
    // @ts-expect-error the preflight behavior is not declared
    const incomplete: ActionDescriptor<Toy> = withoutPreflight;
    // @ts-expect-error the isWait trait is not listed for workflow code
    const withUnlistedTraits: ActionTraitsByType<typeof ACTIONS & { Untold: { traits: { isWait: true } } }> =
      ACTION_TRAITS;
    const withoutTraits: ActionTraitsByType<typeof ACTIONS & { Untold: typeof toy }> = ACTION_TRAITS;
    expect([incomplete, withUnlistedTraits, withoutTraits]).toHaveLength(3);
  });
});
