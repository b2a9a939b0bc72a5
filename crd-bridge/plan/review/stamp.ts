import { accountUser } from '../../../api/core/service-account.js';
import { buildCancelStamp } from '../../../api/core/cancel.js';
import { ANNOTATIONS, COPY_STAMP, FINALIZERS, LABELS } from '../../../api/core/group.js';
import { asWarning, type Warning } from '../../../api/core/warning.js';
import { labelValue } from '../../../api/plan/naming.js';
import { UID_PATTERN } from '../../../api/plan/runs/links.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import type { Requester } from '../../core/admission/stamp.js';
import { executionStamps } from '../start/admission-stamp.js';
import { checkRestored } from '../start/checks.js';
import type { DrDeps } from '../types.js';
import { resolveRequiredAccess } from './required-access.js';
import { stampAnswer } from './answers.js';
import { subjectOf } from '../../core/admission/access.js';
import type { PlanAuthorizer } from './authorizer.js';
import type { ReviewLookups } from './lookups.js';
import { writeRequester } from '../../core/admission/requester.js';
import { forbiddenResponse } from '../../core/admission/review.js';
import type {
  JsonPatch,
  ReviewedObject,
  ReviewRequest,
  ReviewResponse,
} from '../../core/admission/review.js';
import { stampSteerRequests } from '../steering/review.js';

export interface ExecutionStampDeps {
  dr: Pick<DrDeps, 'kube' | 'snapshots' | 'settings' | 'sealer'>;
  authority: PlanAuthorizer;
  lookups: Pick<ReviewLookups, 'plan'>;
}

/**
 * Mutates an execution to record who requested it, the identity it may run as, who requested its cancellation and who
 * answered its approvals (S5.1). Only the bridge can mark an execution as nested. Any values that the request itself
 * supplies for these annotations are replaced: on create with the requesting user, on update with the previously
 * recorded values. Cancellations and answers from unauthorized users are rejected.
 */
export async function stampExecution(
  deps: ExecutionStampDeps,
  request: ReviewRequest,
): Promise<ReviewResponse> {
  const { object, oldObject, user } = request;
  if (object === undefined || request.kind !== 'DRPlanExecution') return { allowed: true, warnings: [] };
  const { annotations } = object.metadata;
  const before = oldObject?.metadata.annotations;
  const isCreate = request.operation === 'CREATE';
  const isCancelNew = annotations?.[ANNOTATIONS.cancel] !== before?.[ANNOTATIONS.cancel];
  const canceller = annotations?.[ANNOTATIONS.cancel] === undefined ? undefined : user;
  // A user who may write status anyway can restore a backup with all of its annotations. It is only a record and never
  // starts (S5.60).
  if (
    isCreate &&
    isRestoredRecord(object) &&
    (await deps.authority.mayWriteStatus(subjectOf(request), request))
  )
    return { allowed: true, warnings: [] };
  const answered = stampAnswer(request, object);
  if ('refused' in answered) return answered.refused;

  const warnings: Warning[] = [];
  const steered = await stampSteerRequests(deps, request, object, warnings);
  if (steered.kind === 'refused') return steered.response;
  const needed = [
    // The user who requested a run may also cancel it.
    ...(!isCreate && isCancelNew && canceller !== undefined && before?.[ANNOTATIONS.requestedBy] !== user
      ? (['cancel'] as const)
      : []),
    ...(answered.isNew ? (['approve'] as const) : []),
  ];
  for (const verb of needed) {
    const refusal = await deps.authority.onPlan(subjectOf(request), [verb], planOf(request, object));
    if (refusal === undefined) continue;
    if (deps.authority.mode === 'Enforce') return forbiddenResponse(refusal);
    warnings.push(
      asWarning('NotAuthorized', `would be refused with --authorization=Enforce: ${refusal.message}`),
    );
  }

  const requester: Requester = {
    [ANNOTATIONS.requestedBy]: isCreate ? user : before?.[ANNOTATIONS.requestedBy],
    [ANNOTATIONS.requester]: !isCreate
      ? before?.[ANNOTATIONS.requester]
      : deps.authority.mode === 'Off'
        ? undefined
        : writeRequester(subjectOf(request)),
    [ANNOTATIONS.authorizedAs]: isCreate
      ? await resolveAuthorizedAs(deps, request, object)
      : before?.[ANNOTATIONS.authorizedAs],
  };
  const admitted = isCreate ? buildAdmissionStamp(deps, request, object, requester) : undefined;
  const wanted: Record<string, string | undefined> = {
    ...answered.stamps,
    ...steered.stamps,
    ...requester,
    [ANNOTATIONS.admission]: isCreate ? admitted?.stamp : before?.[ANNOTATIONS.admission],
    // The bridge writes this when the execution ends, or when it starts if admission is not in use.
    [ANNOTATIONS.stamp]: isCreate ? admitted?.copy : before?.[ANNOTATIONS.stamp],
    [ANNOTATIONS.cancelRequestedBy]: isCancelNew ? canceller : before?.[ANNOTATIONS.cancelRequestedBy],
    [ANNOTATIONS.cancelStamp]: isCancelNew
      ? buildCancelStamp(annotations)
      : before?.[ANNOTATIONS.cancelStamp],
    // Only the bridge writes these, and its own requests bypass the webhook.
    [ANNOTATIONS.nestedIn]: before?.[ANNOTATIONS.nestedIn],
    [ANNOTATIONS.key]: before?.[ANNOTATIONS.key],
  };
  const patch: JsonPatch = [];
  for (const [key, value] of Object.entries(wanted)) {
    const present = annotations?.[key];
    if (present === value) continue;
    const path = `/metadata/annotations/${key.replaceAll('~', '~0').replaceAll('/', '~1')}`;
    patch.push(value === undefined ? { op: 'remove', path } : { op: 'add', path, value });
  }
  if (annotations === undefined && patch.length > 0)
    patch.unshift({ op: 'add', path: '/metadata/annotations', value: {} });
  if (admitted?.stamp !== undefined) patch.push(...buildOwnershipPatch(object));
  return { allowed: true, warnings, patch };
}

/**
 * Returns the stamp for a new object, or the marker for a copy. An object that arrives with Drover's finalizer or
 * stamps, or with the label of a restore tool, is a copy of an earlier execution and is admitted as a record that never
 * starts. The API server must therefore call the webhook only once (no reinvocation). The review does not check
 * permission to run the plan for such a record, so it must not start even if its label is removed.
 */
function buildAdmissionStamp(
  { dr }: ExecutionStampDeps,
  { namespace }: ReviewRequest,
  object: ReviewedObject,
  requester: Requester,
): { stamp?: string; copy?: string } {
  const { annotations, finalizers } = object.metadata;
  const isMarked =
    annotations?.[ANNOTATIONS.stamp] !== undefined ||
    annotations?.[ANNOTATIONS.admission] !== undefined ||
    finalizers?.includes(FINALIZERS.execution) === true ||
    checkRestored(object as unknown as DRPlanExecution) !== undefined;
  if (isMarked) {
    const origin = isRestoredRecord(object) ? annotations?.[ANNOTATIONS.stamp] : undefined;
    return { copy: origin ?? COPY_STAMP };
  }
  return { stamp: executionStamps(dr.sealer).write(object, { namespace, requester, now: new Date() }) };
}

/** Whether an incoming object names the execution that it is a copy of. A new object cannot know its own UID yet. */
const isRestoredRecord = ({ metadata }: ReviewedObject): boolean =>
  UID_PATTERN.test(metadata.annotations?.[ANNOTATIONS.stamp] ?? '');

/** Adds the finalizer and label to an admitted execution, so that the start does not need a metadata write. */
function buildOwnershipPatch(object: ReviewedObject): JsonPatch {
  const { labels, finalizers } = object.metadata;
  const { planRef } = (object.spec ?? {}) as Partial<DRPlanExecution['spec']>;
  const label = labelValue(typeof planRef === 'string' ? planRef : '');
  const patch: JsonPatch = [];
  if (labels === undefined) patch.push({ op: 'add', path: '/metadata/labels', value: {} });
  if (labels?.[LABELS.plan] !== label)
    patch.push({ op: 'add', path: `/metadata/labels/${LABELS.plan.replaceAll('/', '~1')}`, value: label });
  if (finalizers === undefined)
    patch.push({ op: 'add', path: '/metadata/finalizers', value: [FINALIZERS.execution] });
  else if (!finalizers.includes(FINALIZERS.execution))
    patch.push({ op: 'add', path: '/metadata/finalizers/-', value: FINALIZERS.execution });
  return patch;
}

/** Reads the plan from the old object if there is one, because the spec is immutable. */
function planOf(
  { oldObject, namespace }: ReviewRequest,
  object: ReviewedObject,
): { namespace: string; name: string } {
  const spec = (oldObject ?? object).spec as Partial<DRPlanExecution['spec']> | undefined;
  return { namespace, name: typeof spec?.planRef === 'string' ? spec.planRef : '' };
}

/**
 * Returns the identity that the run will use according to the current plan. The validating review rejects the request
 * if the requester may not use it.
 */
async function resolveAuthorizedAs(
  { dr, authority, lookups }: ExecutionStampDeps,
  request: ReviewRequest,
  object: ReviewedObject,
): Promise<string | undefined> {
  if (authority.mode === 'Off') return undefined;
  const { namespace, name } = planOf(request, object);
  const plan = name === '' ? undefined : await lookups.plan(namespace, name);
  if (plan === undefined) return undefined;
  const acting = await resolveRequiredAccess(dr, object as unknown as DRPlanExecution, plan);
  return acting && accountUser(namespace, acting.account);
}
