/**
 * Admission of DRPlacementControls (P1.5, P1.8, P2). It fails open, because the workflow validates every spec again.
 */
import { ANNOTATIONS } from '../../api/core/group.js';
import type { Refusal } from '../../api/core/refusal.js';
import { homeOf, vrgNamespaceOf } from '../../api/placement/control.js';
import { judgeRequest, judgeSpec, neighboursOf, type Surroundings } from '../../api/placement/judge.js';
import { RAMEN_GROUP, RAMEN_LABELS, RECORDED_ANNOTATIONS } from '../../api/placement/names.js';
import { isMetro } from '../../api/placement/policy.js';
import { parseRequest } from '../../api/placement/requests.js';
import type { DRPlacementControl } from '../../api/placement/types.js';
import { createAccess, type Subject } from '../core/access.js';
import { stampRequests, type AskedFor } from '../core/requests.js';
import {
  allowed,
  annotationPatch,
  refusedBy,
  type ReviewRequest,
  type ReviewResponse,
} from '../core/review.js';
import type { KindReview } from '../core/row.js';
import type { PlacementCaches } from './caches.js';
import type { PlacementDeps } from './deps.js';
import { CONTROL_REQUESTS } from './requests.js';

/** While Ramen's hub operator is running, every request is allowed unchanged. */
export const createControlReview = (deps: PlacementDeps): KindReview => ({
  validate: (request) => (deps.isOriginalRunning() ? allowed() : validate(deps, request)),
  stamp: (request) => (deps.isOriginalRunning() ? allowed() : stamp(deps, request)),
});

/**
 * Rejects problems that only a spec change can fix. A problem that another object can fix is a warning, because that
 * object may be applied next.
 */
function validate({ caches }: PlacementDeps, { object }: ReviewRequest): ReviewResponse {
  if (object === undefined) return allowed();
  // The API server has checked it against the schema.
  const control = object as unknown as DRPlacementControl;
  const around = surroundingsOf(caches, control);
  const [refusal] = judgeRequest(control, around);
  if (refusal?.kind === 'refused') return refusedBy(refusal);
  return allowed(
    judgeSpec(control, around).flatMap(({ kind, message }) => (kind === 'awaited' ? [] : message)),
  );
}

function surroundingsOf(caches: PlacementCaches, control: DRPlacementControl): Surroundings {
  const { metadata, spec } = control;
  const policy = caches.policies.get(undefined, spec.drPolicyRef.name ?? '');
  return {
    isDeployed: homeOf(control) !== undefined,
    home: homeOf(control),
    vrgNamespace: vrgNamespaceOf(control),
    policy,
    isMetro: policy !== undefined && isMetro(policy),
    drClusters: caches.clusters.list(),
    placement: caches.placements.get(metadata.namespace, spec.placementRef.name ?? ''),
    hasPlacementRule: false,
    decisions: caches.decisions
      .list()
      .filter(
        (one) =>
          one.metadata.namespace === metadata.namespace &&
          one.metadata.labels?.[RAMEN_LABELS.placement] === spec.placementRef.name,
      ),
    works: [],
    neighbours: neighboursOf(control, caches.controls.list(), caches.policies.list()),
    opsNamespace: { kind: 'unread', message: 'the bridge does not read the Ramen config' },
    unsupported: {},
  };
}

async function stamp(deps: PlacementDeps, request: ReviewRequest): Promise<ReviewResponse> {
  const { object, oldObject, namespace } = request;
  if (object === undefined) return allowed();
  const warnings: string[] = [];
  const check = async (asked: AskedFor, subject: Subject): Promise<Refusal | undefined> => {
    const read = parseRequest(asked);
    if (read.verb === 'malformed') return { reason: 'RequestRefused', message: read.message };
    const { authorization } = deps.config;
    const access = {
      group: RAMEN_GROUP,
      resource: 'drplacementcontrols',
      verb: asked.verb,
      namespace,
      name: object.metadata.name,
    };
    if (authorization === 'Off' || (await createAccess(deps.kube)(subject, access))) return undefined;
    const message = `${subject.user} lacks the verb "${asked.verb}" on drplacementcontrols in namespace ${namespace}; ClusterRole drover-placement-operator grants it`;
    if (authorization === 'Enforce') return { reason: 'Forbidden', message };
    warnings.push(message);
    return undefined;
  };
  const asked = await stampRequests(request, object, { rules: CONTROL_REQUESTS, sealer: deps.sealer, check });
  if (asked.kind === 'refused') return asked.response;
  // A new object may be restored from a backup together with its plan. Adoption decides how much of that to trust
  // (P13.3).
  const guarded =
    oldObject === undefined ? [ANNOTATIONS.workflow] : [ANNOTATIONS.workflow, ...RECORDED_ANNOTATIONS];
  const kept = Object.fromEntries(guarded.map((key) => [key, oldObject?.metadata.annotations?.[key]]));
  const changed = guarded.filter(
    (key) => ![undefined, kept[key]].includes(object.metadata.annotations?.[key]),
  );
  if (oldObject !== undefined)
    warnings.push(...changed.map((key) => `annotation ${key} is managed by Drover and was left unchanged`));
  return { allowed: true, warnings, patch: annotationPatch(object, { ...kept, ...asked.stamps }) };
}
