import { describe, expect, it } from 'vitest';
import { PLACEMENT_ANNOTATIONS, RAMEN_ANNOTATIONS } from './names.js';
import {
  RETAINED_ANNOTATION,
  choosePlacement,
  decisionOfRule,
  retainedAnnotationFor,
  type PlacementRule,
} from './placement-rule.js';

const rule = (clusters: string[], annotations: Record<string, string> = {}): PlacementRule => ({
  kind: 'PlacementRule',
  metadata: { name: 'where', annotations },
  status: { decisions: clusters.map((clusterName) => ({ clusterName })) },
});
const written = (clusters: string[], retained: string | null): PlacementRule =>
  rule(clusters, {
    [PLACEMENT_ANNOTATIONS.token]: '1.1.1',
    ...(retained !== null && { [RETAINED_ANNOTATION]: retained }),
  });
const unretained = (one: PlacementRule) =>
  decisionOfRule(one).status?.decisions?.flatMap(({ clusterName, reason }) =>
    reason === '' ? clusterName : [],
  );

describe('PlacementRule', () => {
  it('retains only the clusters that Drover has named [P20.4]', () => {
    expect(unretained(written(['west', 'east'], 'east'))).toEqual(['west']);
    expect(unretained(rule(['west', 'east'], { [RETAINED_ANNOTATION]: 'east' }))).toEqual(['west', 'east']);
  });

  it('never shows two unretained clusters between the two writes of a decision [P20.4]', () => {
    const states = [null, 'east', 'west'].flatMap((current) =>
      [[], ['east'], ['west'], ['east', 'west']]
        .filter((retained) => !retained.some((one) => one === current))
        .map((retained) => ({ current, retained, listed: [current ?? [], retained].flat() })),
    );
    for (const from of states)
      for (const to of states) {
        const annotation = retainedAnnotationFor(written(from.listed, from.retained.join()), to);
        expect(unretained(written(from.listed, annotation))?.length).toBeLessThan(2);
        expect(unretained(written(to.listed, annotation))).toEqual([to.current ?? []].flat());
      }
  });

  it('keeps a claimed rule when a Placement of the same name appears [P20.1]', () => {
    const placement = { metadata: { name: 'where' } };
    const claimed = rule([], { [RAMEN_ANNOTATIONS.drpcName]: 'shop' });
    expect(choosePlacement(placement, claimed)).toBe(claimed);
    expect(choosePlacement(placement, rule([]))).toBe(placement);
  });
});
