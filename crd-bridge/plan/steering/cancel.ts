/** Reads the cancel annotations of an execution, and records who set them (O2.9). */
import { buildCancelStamp, CANCEL_VALUES, parseCancelAnnotation } from '../../../api/core/cancel.js';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { cutText } from '../../../api/core/text.js';
import { FORCED_CANCEL, MAX_REASON_LENGTH } from '../../../api/plan/steering/request.js';
import type { DRPlanExecution, DRPlanExecutionStatus, Intervention } from '../../../api/plan/types.js';
import type { CancelRequest } from '../../../workflows/core/contract.js';
import type { Delivery } from '../../core/kind.js';
import { refOf } from '../../core/object-ref.js';
import { UNVERIFIED_USER } from '../../core/admission/requests.js';
import { recordProgressEvents } from '../status/failure-events.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { withInterventions } from './projection.js';

export type CancelTrust = Pick<DrDeps, 'settings' | 'isAdmitted'>;
type Annotated = Pick<DRPlanExecution, 'metadata'>;

/**
 * Returns the user who set the cancel annotations. Without admission the recorded user could be forged, and a change
 * that admission has missed may be another user's, so none is returned then.
 */
export function findCancelRequester(
  { settings, isAdmitted }: CancelTrust,
  { metadata }: Annotated,
): string | undefined {
  const { namespace = '', annotations = {} } = metadata;
  const isCurrent = annotations[ANNOTATIONS.cancelStamp] === buildCancelStamp(annotations);
  return settings.answers.verified && isAdmitted(namespace) && isCurrent
    ? annotations[ANNOTATIONS.cancelRequestedBy]
    : undefined;
}

export function readCancelRequest(trust: CancelTrust, execution: Annotated): CancelRequest | undefined {
  const { annotations = {} } = execution.metadata;
  if (parseCancelAnnotation(annotations) === undefined) return undefined;
  const [requestedBy, reason = ''] = [
    findCancelRequester(trust, execution),
    annotations[ANNOTATIONS.cancelReason],
  ];
  return {
    via: 'Annotation',
    ...(requestedBy !== undefined && { requestedBy }),
    ...(reason !== '' && { reason: cutText(reason, MAX_REASON_LENGTH, '…') }),
    ...(annotations[ANNOTATIONS.cancel] === CANCEL_VALUES.force && { force: true }),
  };
}

/** Anyone who can reach Temporal can send the signal with any name, so the run's record is compared with the stamp. */
export function withVerifiedCancel(
  trust: CancelTrust,
  before: Pick<DRPlanExecution, 'metadata' | 'status'>,
  status: DRPlanExecutionStatus,
): DRPlanExecutionStatus {
  const { cancelRequest } = status;
  if (cancelRequest?.requestedBy === undefined) return status;
  const known = before.status?.cancelRequest;
  // A forced cancel replaces the stamp of the first one.
  const proof = known?.verified === true ? known : readCancelRequest(trust, before);
  const verified = proof?.requestedBy === cancelRequest.requestedBy && proof.reason === cancelRequest.reason;
  return { ...status, cancelRequest: { ...cancelRequest, verified } };
}

/** A forced cancel may follow an ordinary one, so it is sent and audited on its own. */
export function listForcedCancel(
  { caches, events, runs, writer }: Pick<DrDeps, 'caches' | 'events' | 'runs' | 'writer'>,
  execution: CachedExecution,
  request: CancelRequest | undefined,
): Delivery[] {
  if (
    request?.force !== true ||
    execution.status?.interventions?.some(({ id }) => id === FORCED_CANCEL) === true
  )
    return [];
  const { requestedBy: user = UNVERIFIED_USER, reason } = request;
  const send: Delivery['send'] = async (workflowId) => {
    const sent = await runs.signalCancel(workflowId, request);
    if (sent === 'notRunning') return sent;
    const interventions: Intervention[] = [
      {
        id: FORCED_CANCEL,
        verb: FORCED_CANCEL,
        user,
        verified: user !== UNVERIFIED_USER,
        time: new Date().toISOString(),
        reason,
        result: 'Applied',
        message: 'the run undoes nothing more',
      },
    ];
    await writer.status(
      caches.executions,
      refOf(execution),
      ({ status }) => status && withInterventions(status, interventions),
    );
    recordProgressEvents(events, execution, { before: {}, after: { interventions } });
    return sent;
  };
  return [{ id: FORCED_CANCEL, about: { request: FORCED_CANCEL, user }, send }];
}
