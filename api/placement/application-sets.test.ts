import { describe, expect, it } from 'vitest';
import { RAMEN_LABELS } from './names.js';
import { findApplicationDestination, type ApplicationSet } from './application-sets.js';

const key = RAMEN_LABELS.placement;
const byLabel = { clusterDecisionResource: { labelSelector: { matchLabels: { [key]: 'shop' } } } };
const byExpression = (operator: string, values?: string[]) => ({
  clusterDecisionResource: { labelSelector: { matchExpressions: [{ key, operator, values }] } },
});
const template = (namespace: string) => ({ spec: { destination: { namespace } } });
const set = (generator: object, namespace = 'retail', more: object = {}): ApplicationSet => ({
  metadata: { name: 'set' },
  spec: { generators: [generator], template: template(namespace), ...more },
});
const find = (...sets: ApplicationSet[]) => findApplicationDestination(sets, 'shop');

describe("the destination of a Placement's ApplicationSets", () => {
  it.each([
    ['matchLabels', byLabel],
    ['In', byExpression('In', ['mail', 'shop'])],
    ['Exists', byExpression('Exists')],
    ['the name of the PlacementDecision', { clusterDecisionResource: { name: 'shop-decision-1' } }],
    ['a matrix', { matrix: { generators: [{ list: {} }, byLabel] } }],
    ['a matrix in a merge', { merge: { generators: [{ matrix: { generators: [byLabel] } }] } }],
  ])('is found through %s [P1.6]', (_, generator) => {
    expect(find(set(generator))).toMatchObject({ kind: 'named', namespace: 'retail' });
  });

  it('ignores the generators of other Placements [P1.6]', () => {
    const others = [byExpression('In', ['mail']), byExpression('NotIn', ['shop']), { list: {} }];
    expect(find(...others.map((generator) => set(generator)))).toBeUndefined();
  });

  it("prefers the generator's own template [P1.6]", () => {
    const generator = { matrix: { generators: [byLabel], template: template('outlet') } };
    expect(find(set(generator))).toMatchObject({ namespace: 'outlet' });
  });

  it.each([
    ['which is a template', [set(byLabel), set(byLabel, 'shop-{{.env}}')]],
    ['has no destination namespace', [set(byLabel, '')]],
    [
      'in spec.templatePatch',
      [set(byLabel, 'a', { templatePatch: 'spec:\n  destination:\n    namespace: b' })],
    ],
    ['only one can be protected', [set(byLabel, 'a'), set(byLabel, 'b')]],
  ])('is never guessed: %s [P2.10]', (message, sets) => {
    expect(find(...sets)).toHaveProperty('message', expect.stringContaining(message));
  });
});
