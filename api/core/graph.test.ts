import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { checkGraph, resolveDependencies, isGraph, computeGraphLayers } from './graph.js';

/** An acyclic graph, with its nodes in random order. */
const acyclic = fc.array(fc.array(fc.nat(), { maxLength: 4 }), { minLength: 1, maxLength: 30 }).chain((raw) =>
  fc.shuffledSubarray(
    raw.map((picks, index) => ({
      name: `n${index}`,
      dependsOn: index === 0 ? [] : [...new Set(picks.map((pick) => `n${pick % index}`))],
    })),
    { minLength: raw.length },
  ),
);

describe('checkGraph', () => {
  it('accepts every acyclic graph, in any node order', () => {
    fc.assert(
      fc.property(acyclic, (nodes) => {
        expect(checkGraph(nodes)).toEqual([]);
      }),
    );
  });

  it('finds the cycle that an added edge closes [S4.3]', () => {
    fc.assert(
      fc.property(fc.integer({ min: 2, max: 40 }), (length) => {
        const nodes = Array.from({ length }, (_, index) => ({
          name: `n${index}`,
          dependsOn: [`n${(index + 1) % length}`],
        }));
        const [fault] = checkGraph(nodes);
        expect(fault).toMatchObject({ kind: 'cycle' });
        if (fault?.kind !== 'cycle') return;
        expect(fault.path[0]).toBe(fault.path.at(-1));
        expect(new Set(fault.path).size).toBe(length);
      }),
    );
  });

  it('reports unknown dependencies and self-dependencies by position', () => {
    expect(
      checkGraph([
        { name: 'a', dependsOn: ['b', 'nowhere'] },
        { name: 'b', dependsOn: ['b'] },
      ]),
    ).toEqual([
      { kind: 'unknown', index: 0, dependency: 1, name: 'nowhere' },
      { kind: 'self', index: 1, dependency: 0 },
    ]);
  });

  it('handles a chain of thousands of nodes', () => {
    const nodes = Array.from({ length: 5000 }, (_, index) => ({
      name: `n${index}`,
      dependsOn: index === 0 ? [] : [`n${index - 1}`],
    }));
    expect(checkGraph(nodes)).toEqual([]);
  });
});

describe('order', () => {
  it('follows the list unless a node has a dependency, which makes it a graph', () => {
    expect(isGraph([{ name: 'a' }, { name: 'b', dependsOn: [] }])).toBe(false);
    expect(isGraph([{ name: 'a' }, { name: 'b', dependsOn: ['a'] }])).toBe(true);
  });

  it('puts every node in exactly one layer, after its dependencies', () => {
    fc.assert(
      fc.property(acyclic, (nodes) => {
        const level = new Map(
          computeGraphLayers(nodes).flatMap((layer, depth) => layer.map((index) => [index, depth])),
        );
        expect(level.size).toBe(nodes.length);
        if (!isGraph(nodes)) return;
        resolveDependencies(nodes).forEach((needs, index) => {
          for (const need of needs) expect(level.get(need)).toBeLessThan(level.get(index) ?? -1);
        });
      }),
    );
  });
});
