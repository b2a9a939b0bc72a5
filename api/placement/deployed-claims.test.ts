import { expect, it } from 'vitest';
import { findUnprotectedClaims, listDeployedClaims } from './deployed-claims.js';
import { PLACEMENT_ANNOTATIONS, RAMEN_LABELS } from './names.js';

const control = (declared?: string) =>
  ({
    metadata: { namespace: 'shop', annotations: { [PLACEMENT_ANNOTATIONS.noData]: declared } },
    spec: { placementRef: { name: 'shop' } },
  }) as never;
const resources = (name: string) => [
  { kind: 'PersistentVolumeClaim', namespace: 'shop', name },
  { kind: 'Deployment', name: 'web' },
];
const both = (build: (name: string) => object) =>
  ['shop', 'neighbor'].map((name) => ({ metadata: { name }, ...build(name) }));
const ApplicationSet = both((name) => ({
  spec: {
    generators: [
      { clusterDecisionResource: { labelSelector: { matchLabels: { [RAMEN_LABELS.placement]: name } } } },
    ],
  },
}));

it.each([
  [
    "Argo CD's push model",
    {
      ApplicationSet,
      Application: both((name) => ({
        metadata: { ownerReferences: [{ name }] },
        status: { resources: resources(name) },
      })),
    },
  ],
  [
    'its pull model',
    {
      ApplicationSet,
      MulticlusterApplicationSetReport: both((name) => ({ statuses: { resources: resources(name) } })),
    },
  ],
  [
    'a Subscription',
    {
      Subscription: both((name) => ({ spec: { placement: { placementRef: { name } } } })),
      SubscriptionReport: both((name) => ({ resources: resources(name) })),
    },
  ],
])('finds the claims of %s, and not those of a neighbor [P18.11]', async (_, hub) => {
  expect(await listDeployedClaims(({ kind }) => Promise.resolve(hub[kind] ?? []), control())).toEqual([
    'shop/shop',
  ]);
});

it.each([
  [undefined, ['shop/cache', 'shop/uploads']],
  ['tmp, cache', ['shop/uploads']],
  ['true', []],
])('with no-data %s, a move would lose %j [P18.11]', (declared, lost) => {
  const vrg = { status: { protectedPVCs: [{ namespace: 'shop', name: 'data' }] } } as never;
  expect(findUnprotectedClaims(['shop/cache', 'shop/data', 'shop/uploads'], control(declared), vrg)).toEqual(
    lost,
  );
});
