/** The new rules for placements. */
import { declaresNoData, findRamenCondition } from '../../../../api/placement/control.js';
import { findCopyRisk } from '../../../../api/placement/copy-risk.js';
import { hasMoveBegun, moveOf } from '../../../../api/placement/move.js';
import { DRPC, PLACEMENT_ANNOTATIONS } from '../../../../api/placement/names.js';
import { findMoveOrigins } from '../../../../api/placement/request-origin.js';
import {
  findUnprotectedClaims,
  listDeployedClaims,
  type GitOpsObject,
} from '../../../../api/placement/deployed-claims.js';
import type { DRPlacementControl } from '../../../../api/placement/types.js';
import type { KubeClient } from '../../../../kube/client.js';
import { isForbidden, isKindNotFound } from '../../../../kube/error.js';
import { listAll } from '../../core/list-all.js';
import type { AffectedObjects } from './new-rules.js';

export interface StoredPlacement {
  control: DRPlacementControl;
  /** The claims that GitOps deploys. */
  deployed: readonly string[];
}

function hasUnselectedClaims({ control, deployed }: StoredPlacement): boolean {
  const { protectedpvcs = [] } = control.status?.resourceConditions?.resourceMeta ?? {};
  const protectedPVCs = protectedpvcs.map((name) => ({ name }));
  return (
    protectedPVCs.length > 0 &&
    findUnprotectedClaims(deployed, control, { status: { protectedPVCs } }).length > 0
  );
}

const RULES: readonly (Omit<AffectedObjects, 'objects'> & {
  affects: (stored: StoredPlacement) => boolean;
})[] = [
  {
    id: 'unprotected-claims',
    step: `a move now waits if no claim is protected, or if the selector misses a deployed one; label the claims, or set the annotation ${PLACEMENT_ANNOTATIONS.noData} to "true" or to their names`,
    affects: (stored) =>
      (findCopyRisk(stored.control)?.kind === 'NoClaims' && !declaresNoData(stored.control)) ||
      hasUnselectedClaims(stored),
  },
  {
    id: 'old-copies',
    step: 'a failover to an old copy now waits while its source is healthy, and otherwise keeps that source until the loss is accepted; repair the replication',
    affects: ({ control }) => findCopyRisk(control)?.kind === 'Old',
  },
  {
    id: 'repeated-moves',
    step: `a move that an apply repeats, or a failover that has waited, now leaves no healthy primary; to request it again, use "drover placement", or set the annotation ${PLACEMENT_ANNOTATIONS.requestedAt} to the current time`,
    affects: ({ control }) => {
      const move = moveOf(control.spec);
      const isWaiting =
        findRamenCondition(control, 'Progressing')?.status === 'True' && !hasMoveBegun(control, move);
      return move.action !== undefined && (isWaiting || Object.keys(findMoveOrigins(control)).length > 0);
    },
  },
];

export const matchPlacementRules = (stored: readonly StoredPlacement[]): AffectedObjects[] =>
  RULES.flatMap(({ id, step, affects }) => {
    const objects = stored.filter(affects).map(
      ({
        control: {
          metadata: { namespace, name },
        },
      }) => ({ kind: DRPC.kind, namespace, name }),
    );
    return objects.length === 0 ? [] : [{ id, step, objects }];
  });

/** Placements are optional, so a kind that is missing or that the user may not list fails no check. */
export async function findAffectedPlacements(kube: KubeClient): Promise<AffectedObjects[]> {
  const list = <T extends object>(
    type: { apiVersion: string; kind: string },
    namespace?: string,
  ): Promise<T[]> =>
    listAll<T>(kube, type, namespace).catch((error: unknown) => {
      if (isKindNotFound(error) || isForbidden(error)) return [];
      throw error;
    });
  const lists = new Map<string, Promise<GitOpsObject[]>>();
  const stored: StoredPlacement[] = [];
  for (const control of await list<DRPlacementControl>(DRPC)) {
    const { namespace } = control.metadata;
    const deployed = await listDeployedClaims((type) => {
      const key = `${type.kind}/${namespace}`;
      const found = lists.get(key) ?? list<GitOpsObject>(type, namespace);
      lists.set(key, found);
      return found;
    }, control);
    stored.push({ control, deployed });
  }
  return matchPlacementRules(stored);
}
