/** The names of Ramen's hub CRDs (P1.1). */
import type { KindName } from '../core/kind-descriptor.js';
import { RAMEN_GROUP } from './names.js';

const ramen = { group: RAMEN_GROUP, version: 'v1alpha1' } as const;

export const PLACEMENT_KIND_NAMES = {
  DRPlacementControl: {
    ...ramen,
    kind: 'DRPlacementControl',
    plural: 'drplacementcontrols',
    shortName: 'drpc',
    word: 'placement',
    words: 'placements',
    scope: 'Namespaced',
  },
  DRPolicy: {
    ...ramen,
    kind: 'DRPolicy',
    plural: 'drpolicies',
    word: 'placement-policy',
    words: 'placement-policies',
    scope: 'Cluster',
  },
  DRCluster: {
    ...ramen,
    kind: 'DRCluster',
    plural: 'drclusters',
    word: 'drcluster',
    words: 'drclusters',
    scope: 'Cluster',
  },
} as const satisfies Record<string, KindName>;
