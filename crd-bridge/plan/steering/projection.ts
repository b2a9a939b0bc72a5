/** Projects the results of requests, and what a run waits for, onto an execution's status. */
import { toWaitRecords } from '../../../api/core/view/parts.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';
import { describeUnreachable } from '../../../api/plan/outage.js';
import { MAX_INTERVENTIONS } from '../../../api/plan/schema/steering.js';
import { deriveWaitingFor, findActivePause } from '../../../api/plan/steering/waiting.js';
import type { DRPlanExecutionStatus, Intervention } from '../../../api/plan/types.js';
import { listRunWaits } from '../../../api/plan/view/waits.js';
import { findCondition, setCondition } from '../../core/status/conditions.js';
import type { EventNote } from '../../core/status/events.js';

/** Adds results to the audit trail. The first result of a request is final. Returns `status` itself if none is new. */
export function withInterventions(
  status: DRPlanExecutionStatus,
  results: readonly Intervention[] = [],
): DRPlanExecutionStatus {
  const { interventions: known = [] } = status;
  const entries = new Map(known.map((entry) => [entry.id, entry]));
  for (const entry of results) if (!entries.has(entry.id)) entries.set(entry.id, entry);
  if (entries.size === known.length) return status;
  // The results of a parent and its stages arrive independently.
  const ordered = [...entries.values()].sort((a, b) => Date.parse(a.time) - Date.parse(b.time));
  return { ...status, interventions: ordered.slice(-MAX_INTERVENTIONS) };
}

/** The `Progressing` reasons that this file sets and clears. */
const OWN_REASONS: ReadonlySet<string | undefined> = new Set(['PausedByUser', 'Holding', 'Unreachable']);

/** Sets `waitingFor`, and `Progressing` while a user has paused the run, a target does not answer or a drill holds. */
export function withWaitingState(given: DRPlanExecutionStatus, now: string): DRPlanExecutionStatus {
  const { waitingFor: _, ...rest } = given;
  const waitingFor = deriveWaitingFor(given);
  const status = withWaitRecords({ ...rest, ...(waitingFor !== undefined && { waitingFor }) });
  const { reason } = findCondition(status.conditions, 'Progressing') ?? {};
  const wait = describeWait(status);
  // Any other reason, such as a waiting failure or a missing worker, is more urgent.
  if (!OWN_REASONS.has(reason) && (reason !== 'Running' || wait === undefined)) return status;
  const { observedGeneration } = status;
  const condition = {
    type: 'Progressing',
    ...(wait ?? { status: 'True' as const, reason: 'Running', message: 'the run is progressing' }),
    ...(observedGeneration !== undefined && { observedGeneration }),
  };
  return { ...status, conditions: setCondition(status.conditions, condition, now) };
}

export function withWaitRecords({ waits: _, ...status }: DRPlanExecutionStatus): DRPlanExecutionStatus {
  return status.waitingFor === undefined
    ? status
    : { ...status, waits: toWaitRecords(listRunWaits({ status })) };
}

function describeWait(
  status: DRPlanExecutionStatus,
): { status: 'False'; reason: string; message: string } | undefined {
  const pause = findActivePause(status);
  if (pause !== undefined) {
    const message = `paused by ${pause.user}${pause.reason === undefined ? '' : `: ${pause.reason}`}; no action starts until a resume`;
    return { status: 'False', reason: 'PausedByUser', message };
  }
  // An HTTP request may rightly take minutes.
  if (status.unreachable?.some(({ kind }) => kind !== 'Host') === true)
    return {
      status: 'False',
      reason: 'Unreachable',
      message: status.unreachable.map(describeUnreachable).join('; '),
    };
  if (status.holdUntil === undefined) return undefined;
  const message = `the drill holds its result until ${status.holdUntil}, or until a clean-up request`;
  return { status: 'False', reason: 'Holding', message };
}

/** Returns an Event for each result that is in `after` but not in `before`. */
export function listInterventionEvents(
  before: DRPlanExecutionStatus | undefined,
  after: DRPlanExecutionStatus | undefined,
): EventNote[] {
  const known = new Set(before?.interventions?.map(({ id }) => id));
  return (after?.interventions ?? []).filter(({ id }) => !known.has(id)).map(toEvent);
}

function toEvent({
  id,
  verb,
  at,
  user,
  verified,
  reason,
  params,
  repeat,
  result,
  refusal,
  message = '',
}: Intervention): EventNote {
  const request = [
    verb,
    ...(at === undefined ? [] : [`at ${at}`]),
    ...(params === undefined ? [] : [`with ${JSON.stringify(params)}`]),
    ...(repeat === undefined ? [] : [`repeating ${repeat.join(', ')}`]),
    `by ${user}${verified ? '' : ' (not verified)'}`,
  ].join(' ');
  const outcome = refusal === undefined ? message : `${refusal}: ${message}`;
  return {
    type: result === 'Applied' ? 'Normal' : FAILURE_EVENT,
    reason: `Request${result}`,
    action: 'Steer',
    message: `${request}: ${outcome}${reason === undefined ? '' : `; reason: ${reason}`}`,
    key: id,
  };
}
