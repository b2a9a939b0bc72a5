/** Rejects edits that would remove a protected application from its cluster, and with it the volumes (P26). */
import { primaryClusterOf } from '../../api/placement/control.js';
import { ALLOW_EDIT_ANNOTATION } from '../../api/placement/decision-guard.js';
import { RAMEN_LABELS } from '../../api/placement/names.js';
import { PLACEMENT_RULE } from '../../api/placement/placement-rule.js';
import type { DRPlacementControl, PlacementDecision } from '../../api/placement/types.js';
import { getCachedObject, type Controller } from '../core/controller.js';
import {
  allowedResponse,
  forbiddenResponse,
  type ReviewRequest,
  type ReviewResponse,
} from '../core/admission/review.js';
import type { PlacementCaches } from './caches.js';
import type { PlacementControllerDeps } from './deps.js';
import { drpcOwnerKeys } from './refresh-triggers.js';
import { asWarning } from '../../api/core/warning.js';

type GuardDeps = Pick<PlacementControllerDeps, 'caches' | 'isRamenRunning'>;

export const createDecisionGuards = (deps: GuardDeps): Controller[] =>
  [deps.caches.decisions, deps.caches.rules].map((cache) => ({
    cache,
    review: () => ({ validate: (request) => reviewDecisionEdit(deps, request) }),
  }));

function reviewDecisionEdit({ caches, isRamenRunning }: GuardDeps, request: ReviewRequest): ReviewResponse {
  const { kind, namespace } = request;
  // The API server has checked both against the schema. A deletion has no new object.
  const [before, after] = [request.oldObject, request.object] as (PlacementDecision | undefined)[];
  if (before === undefined || isRamenRunning() || !changesPlacement(before, after)) return allowedResponse();
  const control = findProtectingControl(caches, kind, before);
  if (control === undefined) return allowedResponse();
  const { name } = control.metadata;
  if (before.metadata.annotations?.[ALLOW_EDIT_ANNOTATION] === 'true')
    return allowedResponse([
      asWarning(
        'DecisionEdited',
        `Drover restores the decisions for as long as DRPlacementControl ${name} exists`,
      ),
    ]);
  return forbiddenResponse({
    reason: 'DecisionProtected',
    message:
      `${kind} ${namespace}/${before.metadata.name} is managed by DRPlacementControl ${name}. ` +
      'A cluster that leaves the decisions loses the application, and its volumes are then deleted on both clusters. ' +
      `To move the application, run "drover placement relocate ${name} CLUSTER -n ${namespace}". ` +
      `To edit the decisions anyway, first annotate this object with ${ALLOW_EDIT_ANNOTATION}=true`,
  });
}

/** GitOps finds a PlacementDecision by its label, so removing the label removes the decisions. */
function changesPlacement(before: PlacementDecision, after: PlacementDecision | undefined): boolean {
  const contentOf = (object: PlacementDecision | undefined): string => {
    const entries = (object?.status?.decisions ?? []).map(({ clusterName, reason }) => [clusterName, reason]);
    return entries.length === 0
      ? ''
      : JSON.stringify([object?.metadata.labels?.[RAMEN_LABELS.placement], entries]);
  };
  return contentOf(before) !== contentOf(after);
}

/** Returns the DRPlacementControl that has deployed the application, unless it or its Placement is being deleted. */
function findProtectingControl(
  { controls, placements }: PlacementCaches,
  kind: string,
  object: PlacementDecision,
): DRPlacementControl | undefined {
  const { namespace, labels } = object.metadata;
  const placement =
    kind === PLACEMENT_RULE.kind ? object : placements.get(namespace, labels?.[RAMEN_LABELS.placement] ?? '');
  const [key] = drpcOwnerKeys(placement);
  const control = key === undefined ? undefined : getCachedObject(controls, key);
  if (control === undefined || primaryClusterOf(control) === undefined) return undefined;
  const isDeleting = [control, placement].some((one) => one?.metadata.deletionTimestamp !== undefined);
  return isDeleting ? undefined : control;
}
