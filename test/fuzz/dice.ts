/** Random choices drawn from fast-check, so that a case can be reproduced and shrunk. */
import fc from 'fast-check';
import type { GeneratorValue } from 'fast-check';

export interface Dice {
  /** An integer from `min` to `max`, inclusive. */
  int(min: number, max: number): number;
  one<T>(values: readonly T[]): T;
  /** True with a probability of `percent` percent. */
  chance(percent: number): boolean;
  /** A list of random length, with each item built from its index. */
  list<T>(min: number, max: number, make: (index: number) => T): T[];
  /** An object in which each member is omitted with a probability of `absent` percent. */
  some<T extends object>(absent: number, members: { [K in keyof T]: () => T[K] }): Partial<T>;
}

const integer = (min: number, max: number) => fc.integer({ min, max });

/** Wraps the fast-check generator of one case. */
export function createDice(g: GeneratorValue): Dice {
  const int = (min: number, max: number): number => (min >= max ? min : g(integer, min, max));
  const dice: Dice = {
    int,
    one: (values) => {
      const value = values[int(0, values.length - 1)];
      return value as (typeof values)[number];
    },
    chance: (percent) => int(1, 100) <= percent,
    list: (min, max, make) => Array.from({ length: int(min, max) }, (_, index) => make(index)),
    some(absent, members) {
      const result: Record<string, unknown> = {};
      for (const [key, make] of Object.entries<() => unknown>(members)) {
        if (!dice.chance(absent)) result[key] = make();
      }
      return result as Partial<never>;
    },
  };
  return dice;
}
