/** Validates the Placement or PlacementRule that a DRPlacementControl references (P2.1, P20.1, P20.2). Pure. */
import { refused, type DrpcFinding } from './finding.js';
import { RAMEN_ANNOTATIONS, RETAINED_FOR_FAILOVER } from './names.js';
import { RAMEN_SCHEDULER, isPlacementRule, placementKindOf, type UserPlacement } from './placement-rule.js';
import type { DRPlacementControl, PlacementDecision } from './types.js';

/** The part of the validation context that concerns the Placement. */
export interface PlacementRefContext {
  /** Whether the application has been deployed before. If so, the policy and clusters only need to exist (P2.2). */
  isDeployed: boolean;
  /** Undefined if it does not exist. */
  placement?: UserPlacement;
  /** Whether both a Placement and a PlacementRule have the referenced name. */
  isPlacementAmbiguous: boolean;
  decisions: readonly PlacementDecision[];
}

export function checkPlacementRef(drpc: DRPlacementControl, context: PlacementRefContext): DrpcFinding[] {
  const { name = '', namespace = '', kind = '' } = drpc.spec.placementRef;
  const { placement, isPlacementAmbiguous, isDeployed } = context;
  const own = drpc.metadata.namespace ?? '';
  if (namespace !== '' && namespace !== own)
    return [
      refused(`spec.placementRef.namespace "${namespace}": only its own namespace "${own}" is allowed`),
    ];
  if (!['', 'Placement', 'PlacementRule'].includes(kind))
    return [refused(`spec.placementRef.kind "${kind}": only Placement and PlacementRule are allowed`)];
  if (placement === undefined)
    return [
      refused(`spec.placementRef.name "${name}": no such ${kind || 'Placement'} in namespace "${own}"`),
    ];
  // After the first deployment, the annotations show which of the two is meant, and a namesake must not block a failover.
  if (isPlacementAmbiguous && !isDeployed)
    return [
      refused(
        `spec.placementRef.name "${name}": a Placement and a PlacementRule have this name; delete the one that the application does not use`,
        'PlacementConflict',
      ),
    ];
  const where = `${placementKindOf(placement)} "${placement.metadata.name}"`;
  const refusal =
    checkScheduler(where, placement) ?? checkHolder(where, placement, drpc) ?? checkDecisions(where, context);
  return refusal === undefined ? checkClusterReplicas(where, placement) : [refusal];
}

function checkScheduler(where: string, placement: UserPlacement): DrpcFinding | undefined {
  const scheduled = (fix: string): DrpcFinding => refused(`${where} is scheduled by the hub: ${fix}`);
  if (isPlacementRule(placement))
    return placement.spec?.schedulerName === RAMEN_SCHEDULER
      ? undefined
      : scheduled(`set its spec.schedulerName to "${RAMEN_SCHEDULER}"`);
  const disabled = placement.metadata.annotations?.[RAMEN_ANNOTATIONS.schedulingDisabled] ?? 'false';
  return disabled === 'false'
    ? scheduled(`annotate it with ${RAMEN_ANNOTATIONS.schedulingDisabled}: "true"`)
    : undefined;
}

function checkHolder(
  where: string,
  placement: UserPlacement,
  { metadata }: DRPlacementControl,
): DrpcFinding | undefined {
  const {
    [RAMEN_ANNOTATIONS.drpcName]: name = metadata.name,
    [RAMEN_ANNOTATIONS.drpcNamespace]: namespace = metadata.namespace,
  } = placement.metadata.annotations ?? {};
  return name === metadata.name && namespace === metadata.namespace
    ? undefined
    : refused(`${where} belongs to DRPlacementControl "${namespace ?? ''}/${name}"`, 'PlacementConflict');
}

function checkDecisions(
  where: string,
  { decisions, isDeployed }: PlacementRefContext,
): DrpcFinding | undefined {
  // An empty PlacementDecision places nothing and must not block a failover.
  const counted = decisions.filter(({ status }) => !isDeployed || (status?.decisions ?? []).length > 0);
  if (counted.length > 1)
    return refused(
      `${where} has ${counted.length} PlacementDecisions: only one is allowed; delete all but one of ${counted.map((one) => one.metadata.name).join(', ')}`,
      'PlacementConflict',
    );
  const selected = selectedClusters(decisions);
  return selected.length > 1
    ? refused(`${where} selects ${selected.join(' and ')}: only one cluster is allowed`, 'PlacementConflict')
    : undefined;
}

function checkClusterReplicas(where: string, placement: UserPlacement): DrpcFinding[] {
  if (!isPlacementRule(placement) || placement.spec?.clusterReplicas === 1) return [];
  const value = placement.spec?.clusterReplicas ?? 'not set';
  const message = `${where}: spec.clusterReplicas is ${value}, but the application runs on one cluster; set it to 1`;
  return [{ kind: 'warning', reason: 'ClusterReplicasIgnored', message }];
}

/** The clusters with an unretained decision. */
export const selectedClusters = (decisions: readonly PlacementDecision[]): string[] =>
  decisions
    .flatMap(({ status }) => status?.decisions ?? [])
    .filter(({ reason }) => reason !== RETAINED_FOR_FAILOVER)
    .map(({ clusterName }) => clusterName);
