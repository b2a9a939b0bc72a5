/**
 * Admission of DRPlacementControls (P1.5, P1.8, P2). It fails open, because the workflow validates every spec again.
 */
import { ANNOTATIONS } from '../../api/core/group.js';
import type { Refusal } from '../../api/core/refusal.js';
import { asWarning, type Warning } from '../../api/core/warning.js';
import { primaryClusterOf, vrgNamespaceOf } from '../../api/placement/control.js';
import {
  validateDrpcRequest,
  validateDrpcSpec,
  findDrpcNeighbors,
  type DrpcValidationContext,
} from '../../api/placement/validate.js';
import { RAMEN_GROUP, RECORDED_ANNOTATIONS } from '../../api/placement/names.js';
import { isMetro } from '../../api/placement/policy.js';
import { parsePlacementRequest } from '../../api/placement/requests.js';
import type { DRPlacementControl } from '../../api/placement/types.js';
import { createAccessChecker, type Subject } from '../core/admission/access.js';
import { stampRequests, type RequestedAction } from '../core/admission/requests.js';
import {
  allowedResponse,
  annotationPatch,
  forbiddenResponse,
  type ReviewRequest,
  type ReviewResponse,
} from '../core/admission/review.js';
import type { KindReview } from '../core/controller.js';
import type { PlacementCaches } from './caches.js';
import type { PlacementControllerDeps } from './deps.js';
import { DRPC_REQUEST_RULES } from './requests.js';
import { getCachedPlacement, listCachedDecisions } from './cached-placement.js';
import { describeAccidentalMove } from '../../api/placement/promotion.js';

/** While Ramen's hub operator is running, every request is allowed unchanged. */
export const createDrpcReview = (deps: PlacementControllerDeps): KindReview => ({
  validate: (request) => (deps.isRamenRunning() ? allowedResponse() : validate(deps, request)),
  stamp: (request) => (deps.isRamenRunning() ? allowedResponse() : stamp(deps, request)),
});

/**
 * Rejects problems that only a spec change can fix. A problem that another object can fix is a warning, because that
 * object may be applied next.
 */
function validate({ caches }: PlacementControllerDeps, request: ReviewRequest): ReviewResponse {
  const { object } = request;
  if (object === undefined) return allowedResponse();
  // The API server has checked it against the schema.
  const control = object as unknown as DRPlacementControl;
  const context = buildValidationContext(caches, control);
  const [refusal] = validateDrpcRequest(control, context);
  if (refusal?.kind === 'refused') return forbiddenResponse(refusal);
  const before = request.oldObject as unknown as DRPlacementControl | undefined;
  const accident = before && describeAccidentalMove(control, before, request.fieldManager ?? '');
  if (accident !== undefined) return forbiddenResponse({ reason: 'RequestRefused', message: accident });
  return allowedResponse(
    validateDrpcSpec(control, context).flatMap((finding) =>
      finding.kind === 'awaited'
        ? []
        : asWarning(finding.kind === 'warning' ? finding.reason : 'SpecNotAccepted', finding.message),
    ),
  );
}

function buildValidationContext(caches: PlacementCaches, control: DRPlacementControl): DrpcValidationContext {
  const { metadata, spec } = control;
  const policy = caches.policies.get(undefined, spec.drPolicyRef.name ?? '');
  return {
    isDeployed: primaryClusterOf(control) !== undefined,
    home: primaryClusterOf(control),
    vrgNamespace: vrgNamespaceOf(control),
    policy,
    isMetro: policy !== undefined && isMetro(policy),
    drClusters: caches.clusters.list(),
    placement: getCachedPlacement(caches, control),
    isPlacementAmbiguous: [caches.placements, caches.rules].every(
      (cache) => cache.get(metadata.namespace, spec.placementRef.name ?? '') !== undefined,
    ),
    decisions: listCachedDecisions(caches, control),
    works: [],
    neighbors: findDrpcNeighbors(control, caches.controls.list(), caches.policies.list()),
    opsNamespace: { kind: 'unread', message: 'the bridge does not read the Ramen config' },
    unsupported: {},
  };
}

async function stamp(deps: PlacementControllerDeps, request: ReviewRequest): Promise<ReviewResponse> {
  const { object, oldObject, namespace } = request;
  if (object === undefined) return allowedResponse();
  const warnings: Warning[] = [];
  const check = async (requested: RequestedAction, subject: Subject): Promise<Refusal | undefined> => {
    const parsed = parsePlacementRequest(requested);
    if (parsed.verb === 'malformed') return { reason: 'RequestRefused', message: parsed.message };
    const { authorization } = deps.config;
    const access = {
      group: RAMEN_GROUP,
      resource: 'drplacementcontrols',
      verb: requested.verb,
      namespace,
      name: object.metadata.name,
    };
    if (authorization === 'Off' || (await createAccessChecker(deps.kube)(subject, access))) return undefined;
    const message = `${subject.user} lacks the verb "${requested.verb}" on drplacementcontrols in namespace ${namespace}; ClusterRole drover-placement-operator grants it`;
    if (authorization === 'Enforce') return { reason: 'Forbidden', message };
    warnings.push(asWarning('NotAuthorized', message));
    return undefined;
  };
  const stamped = await stampRequests(request, object, {
    rules: DRPC_REQUEST_RULES,
    sealer: deps.sealer,
    check,
  });
  if (stamped.kind === 'refused') return stamped.response;
  // A new object may be restored from a backup together with its plan. Adoption decides how much of that to trust
  // (P13.3).
  const guarded =
    oldObject === undefined ? [ANNOTATIONS.workflow] : [ANNOTATIONS.workflow, ...RECORDED_ANNOTATIONS];
  const kept = Object.fromEntries(guarded.map((key) => [key, oldObject?.metadata.annotations?.[key]]));
  const changed = guarded.filter(
    (key) => ![undefined, kept[key]].includes(object.metadata.annotations?.[key]),
  );
  if (oldObject !== undefined)
    warnings.push(
      ...changed.map((key) =>
        asWarning('ManagedAnnotation', `annotation ${key} is managed by Drover and was left unchanged`),
      ),
    );
  return { allowed: true, warnings, patch: annotationPatch(object, { ...kept, ...stamped.stamps }) };
}
