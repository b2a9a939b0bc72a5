/** PlacementRule, which older subscriptions use instead of a Placement and its PlacementDecision (P20). Pure. */
import { GROUP } from '../core/group.js';
import { PLACEMENT_ANNOTATIONS, RAMEN_ANNOTATIONS, RETAINED_FOR_FAILOVER } from './names.js';
import type { Placement, PlacementDecision } from './types.js';

export const PLACEMENT_RULE = {
  apiVersion: 'apps.open-cluster-management.io/v1',
  kind: 'PlacementRule',
} as const;

/** The `schedulerName` that keeps the hub's scheduler from writing the decisions. */
export const RAMEN_SCHEDULER = 'ramen';

/** On a PlacementRule, whose entries have no reason: the retained clusters, separated by commas (P20.4). */
export const RETAINED_ANNOTATION = `${GROUP}/retained`;

export interface PlacementRule {
  apiVersion?: string;
  kind: typeof PLACEMENT_RULE.kind;
  metadata: Placement['metadata'];
  spec?: { schedulerName?: string; clusterReplicas?: number };
  status?: { decisions?: { clusterName: string; clusterNamespace?: string }[] | null };
}

/** The object that `spec.placementRef` names. */
export type UserPlacement = Placement | PlacementRule;

export const isPlacementRule = (placement: UserPlacement | undefined): placement is PlacementRule =>
  placement?.kind === PLACEMENT_RULE.kind;

export const placementKindOf = (placement: UserPlacement): 'Placement' | 'PlacementRule' =>
  isPlacementRule(placement) ? placement.kind : 'Placement';

/** Whether a DRPlacementControl has put its annotations on the object (P1.5). */
export const isClaimedPlacement = (placement: UserPlacement | undefined): boolean =>
  placement?.metadata.annotations?.[RAMEN_ANNOTATIONS.drpcName] !== undefined;

/**
 * Chooses between a Placement and a PlacementRule of one name (P20.1). The one that is already claimed wins, so that
 * creating the other cannot redirect a protected application.
 */
export function choosePlacement(
  placement: Placement | undefined,
  rule: PlacementRule | undefined,
): UserPlacement | undefined {
  return isClaimedPlacement(rule) && !isClaimedPlacement(placement) ? rule : (placement ?? rule);
}

export const clustersInRule = ({ status }: Pick<PlacementRule, 'status'>): string[] =>
  (status?.decisions ?? []).map(({ clusterName }) => clusterName);

/** Presents a PlacementRule's decisions and token as a PlacementDecision would hold them. */
export function decisionOfRule(rule: PlacementRule): PlacementDecision {
  const { annotations = {} } = rule.metadata;
  // An annotation without a token was not written by Drover.
  const isOurs = annotations[PLACEMENT_ANNOTATIONS.token] !== undefined;
  const retained = isOurs ? (annotations[RETAINED_ANNOTATION]?.split(',') ?? []) : [];
  const decisions = clustersInRule(rule).map((clusterName) => ({
    clusterName,
    reason: retained.includes(clusterName) ? RETAINED_FOR_FAILOVER : '',
  }));
  return { metadata: rule.metadata, status: { decisions } };
}

/**
 * The value of {@link RETAINED_ANNOTATION} for a write. It is written before the entries, so it also covers a second
 * entry that is about to be dropped. A crash between the two writes then never leaves two unretained entries.
 */
export function retainedAnnotationFor(
  rule: PlacementRule,
  wanted: { current: string | null; retained: readonly string[] },
): string | null {
  const listed = clustersInRule(rule);
  const retained = new Set([...wanted.retained, ...(listed.length > 1 ? listed : [])]);
  const names = [...retained].filter((cluster) => cluster !== wanted.current);
  return names.length === 0 ? null : names.join(',');
}
