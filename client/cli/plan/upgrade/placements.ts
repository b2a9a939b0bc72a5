/** Finds the DRPlacementControls that an older build cannot manage (P25.2). */
import { parseEpochAnnotation } from '../../../../api/core/epoch-annotation.js';
import { joinParts } from '../../../../api/core/view/parts.js';
import { vrgNamespaceOf } from '../../../../api/placement/control.js';
import { vrgInWork } from '../../../../api/placement/managed-objects.js';
import { DRPC, OCM_APIS, vrgWorkName } from '../../../../api/placement/names.js';
import {
  PLACEMENT_RULE,
  isClaimedPlacement,
  type PlacementRule,
} from '../../../../api/placement/placement-rule.js';
import { needsPeerCopies } from '../../../../api/placement/recipe.js';
import { recordedPlanOf } from '../../../../api/placement/recorded-plan.js';
import type { DRPlacementControl, ManifestWork } from '../../../../api/placement/types.js';
import { hasVolSync } from '../../../../api/placement/volsync.js';
import type { KubeClient } from '../../../../kube/client.js';
import type { KubeObject } from '../../../../kube/object.js';
import { listIfServed } from './list-if-served.js';

/** The ID of this change in the changelog, and the first release that includes it. */
export const PLACEMENTS_CHANGE = { id: 'placements', since: '0.2.0' } as const;

/** Describes each such object, as in `placement shop/web uses VolSync`. */
export async function listPlacementFeaturesInUse(kube: Pick<KubeClient, 'list'>): Promise<string[]> {
  const controls = await listIfServed<DRPlacementControl>(kube, DRPC);
  if (controls.length === 0) return [];
  const [works, rules] = await Promise.all([
    listIfServed<ManifestWork>(kube, { apiVersion: OCM_APIS.work, kind: 'ManifestWork' }),
    listIfServed<PlacementRule>(kube, PLACEMENT_RULE),
  ]);
  const receiving = new Set(
    works.filter((work) => hasVolSync(vrgInWork(work))).map(({ metadata }) => metadata.name),
  );
  const claimed = new Set(
    rules.filter(isClaimedPlacement).map(({ metadata }) => `${metadata.namespace}/${metadata.name}`),
  );
  const featureOf = (control: DRPlacementControl): string | undefined => {
    const { metadata, spec } = control;
    // During a move, neither manifest may have destinations.
    if (
      recordedPlanOf(control)?.volSync === true ||
      receiving.has(vrgWorkName(metadata.name, vrgNamespaceOf(control)))
    )
      return 'VolSync';
    if (claimed.has(`${metadata.namespace}/${spec.placementRef.name}`)) return 'a PlacementRule';
    return needsPeerCopies(control) ? 'protectedNamespaces or a Recipe' : undefined;
  };
  return controls.flatMap((control) => {
    const feature = featureOf(control);
    return feature === undefined
      ? []
      : [`placement ${control.metadata.namespace}/${control.metadata.name} uses ${feature}`];
  });
}

/** Any workflow run may have taken a turn (P11.4), or the patch `placement-checks-copy`. */
export const TURNS_CHANGE = { id: 'turns', since: '0.4.0' } as const;
export const WAITS_CHANGE = { id: 'waits', since: '0.3.0' } as const;

/** Every workflow run of these objects records the patch `placement-compares-fields`. */
export async function listPlacementWorkflowOwners(kube: Pick<KubeClient, 'list'>): Promise<string[]> {
  const found: string[] = [];
  for (const kind of [DRPC.kind, 'DRCluster'])
    for (const { metadata } of await listIfServed<KubeObject>(kube, { apiVersion: DRPC.apiVersion, kind }))
      if (parseEpochAnnotation(metadata) !== undefined)
        found.push(`${kind} ${joinParts('/', metadata.namespace, metadata.name)}`);
  return found;
}
