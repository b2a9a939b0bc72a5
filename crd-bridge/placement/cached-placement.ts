/** Looks up a DRPlacementControl's Placement or PlacementRule, and its decisions, in the bridge's caches (P20.1). */
import { RAMEN_LABELS } from '../../api/placement/names.js';
import {
  choosePlacement,
  decisionOfRule,
  isPlacementRule,
  type UserPlacement,
} from '../../api/placement/placement-rule.js';
import type { DRPlacementControl, PlacementDecision } from '../../api/placement/types.js';
import type { PlacementCaches } from './caches.js';

export function getCachedPlacement(
  { placements, rules }: PlacementCaches,
  { metadata: { namespace }, spec }: DRPlacementControl,
): UserPlacement | undefined {
  const { name = '' } = spec.placementRef;
  return choosePlacement(placements.get(namespace, name), rules.get(namespace, name));
}

export function listCachedDecisions(
  caches: PlacementCaches,
  control: DRPlacementControl,
): PlacementDecision[] {
  const placement = getCachedPlacement(caches, control);
  if (isPlacementRule(placement)) return [decisionOfRule(placement)];
  return caches.decisions
    .list()
    .filter(
      ({ metadata }) =>
        metadata.namespace === control.metadata.namespace &&
        metadata.labels?.[RAMEN_LABELS.placement] === control.spec.placementRef.name,
    );
}
