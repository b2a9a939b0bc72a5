/**
 * Finds the events in a change of status (O8.6). Summaries contain names, reasons and what users wrote as their reason.
 * They omit the messages of actions, which can quote parameters and responses.
 */
import { isTerminalExecution } from '../../../api/core/phase.js';
import { cutText, printable } from '../../../api/core/text.js';
import { pendingApprovals } from '../../../api/plan/actions/approval-answers.js';
import type { NotificationEvent } from '../../../api/plan/schema/notifications.js';
import { listWaitingWorkflows, listFailedActions } from '../../../api/plan/steering/targets.js';
import { findActivePause, listNestedWaits } from '../../../api/plan/steering/waiting.js';
import type {
  DRPlan,
  DRPlanExecution,
  DRPlanExecutionStatus,
  DRPlanStatus,
} from '../../../api/plan/types.js';
import { cleanUpReasonOf } from '../drill/result.js';
import { listObjectiveEvents } from '../objectives/events.js';
import { findReadinessEvent } from '../readiness/projection.js';
import { ABANDONED_REASON } from '../start/checks.js';

export interface Occurrence {
  event: NotificationEvent;
  /** Distinguishes occurrences of one event on one object. It is the same if the write is repeated. */
  key: string;
  summary: string;
}

const MAX_SUMMARY_CHARACTERS = 1500;

const occurrence = (event: NotificationEvent, key: string, summary: string): Occurrence => ({
  event,
  key,
  summary: cutText(printable(summary), MAX_SUMMARY_CHARACTERS, '…'),
});

/** Executions that are only records of the past, such as those of a restored backup. Nothing has happened now. */
const HISTORICAL_REASONS = ['RestoredCopy', 'RequestTooOld', 'NameReused', ABANDONED_REASON];

/** @param execution the object before the write */
export function listRunOccurrences(execution: DRPlanExecution, after: DRPlanExecutionStatus): Occurrence[] {
  const { metadata, spec, status: before = {} } = execution;
  if (spec.runMode === 'Preview' || isTerminalExecution(before.phase)) return [];
  if (HISTORICAL_REASONS.includes(after.reason ?? '')) return [];
  const kind = spec.operationType === 'Revert' ? 'Revert' : `${spec.runMode ?? 'Planned'} run`;
  const run = `${kind} ${metadata.namespace}/${metadata.name} of plan ${spec.planRef}`;
  const found: Occurrence[] = [];
  const add = (event: NotificationEvent, key: string, text: string): void =>
    void found.push(occurrence(event, key, run + text));
  if (before.temporal === undefined && after.temporal !== undefined)
    add('RunStarted', '', ` has started${withReason(spec.reason)}`);
  const known = new Set(before.interventions?.map(({ id }) => id));
  for (const { id, verb, at, user, verified, result, refusal, reason } of after.interventions ?? []) {
    const request = `${verb}${at === undefined ? '' : ` at ${at}`} by ${user}${verified ? '' : ' (not verified)'}`;
    const outcome = result === 'Applied' ? 'was applied' : `was refused with ${refusal}`;
    if (!known.has(id)) add('Intervention', id, `: ${request} ${outcome}${withReason(reason)}`);
  }
  const wait = findNewWait(listWaits(execution, before), listWaits(execution, after));
  if (wait !== undefined) add('RunWaiting', wait.key, ` ${wait.text}`);
  for (const { reason, key = '', message } of listObjectiveEvents(before, after))
    add(reason === 'ObjectiveAtRisk' ? reason : 'ObjectiveMissed', key, `: ${message}`);
  if (cleanUpReasonOf(after) === 'DrillLeftovers')
    add('DrillLeftovers', '', ` has not cleaned up; run "drover revert ${metadata.name}"`);
  if (after.phase === 'Succeeded') add('RunSucceeded', '', ` has succeeded${describeRecovery(after)}`);
  if (after.phase === 'Cancelled') add('RunCancelled', '', ` was cancelled (${after.reason})`);
  if (after.phase === 'Failed')
    add('RunFailed', '', ` has failed with ${after.reason}${describeFailure(after)}`);
  return found;
}

const withReason = (reason: string | undefined): string => (reason ? `: ${reason}` : '');

function describeRecovery({ objectives }: DRPlanExecutionStatus): string {
  const { measured, target } = objectives?.rto ?? {};
  return measured === undefined ? '' : `; it recovered in ${measured} (RTO ${target})`;
}

function describeFailure(status: DRPlanExecutionStatus): string {
  const [first] = (status.stageStatuses ?? [])
    .flatMap(({ workflowExecutions = [] }) => workflowExecutions)
    .flatMap(listFailedActions);
  return first === undefined ? '' : `: action "${first.name}" failed with ${first.reason}`;
}

interface Wait {
  key: string;
  text: string;
}

/** Waits that overlap are one occurrence, so that a thousand parallel approvals send one message. */
const findNewWait = (before: readonly Wait[], after: readonly Wait[]): Wait | undefined => {
  const known = new Set(before.map(({ key }) => key));
  return after.some(({ key }) => known.has(key)) ? undefined : after[0];
};

/** The waits behind the value of `status.waitingFor`. */
function listWaits({ spec }: DRPlanExecution, status: DRPlanExecutionStatus): Wait[] {
  switch (status.waitingFor) {
    case 'Proposal':
      return [{ key: 'proposal', text: `is proposed and waits for approval${withReason(spec.reason)}` }];
    case 'Failure':
      return listWaitingWorkflows(status.stageStatuses ?? []).map(({ cause: { at, round, action } }) => ({
        key: `failure/${at}/${round}`,
        text: `waits for a retry, skip or abort: action "${action.name}" failed with ${action.reason}`,
      }));
    case 'Nested':
      return listNestedWaits(status.stageStatuses ?? []).map(({ step, since, message }) => ({
        key: `nested/${step}/${since}`,
        text: `waits: ${message}`,
      }));
    case 'Approval':
      return pendingApprovals(status.stageStatuses ?? []).map(({ at, action }) => ({
        key: `approval/${at}/${action.startTime}`,
        text: `waits for approval of action "${action.name}"`,
      }));
    case 'Pause':
      return [{ key: `pause/${findActivePause(status)?.id}`, text: 'is paused' }];
    case 'Hold':
      return [{ key: 'hold', text: `holds its result until ${status.holdUntil}` }];
    case undefined:
    default:
      return [];
  }
}

/** @param plan the object before the write */
export function listPlanOccurrences({ metadata, status }: DRPlan, { readiness }: DRPlanStatus): Occurrence[] {
  const note = findReadinessEvent(status?.readiness, readiness);
  if (note === undefined) return [];
  const plan = `Plan ${metadata.namespace}/${metadata.name}`;
  const key = note.key ?? '';
  if (note.reason === 'ReadinessRestored')
    return [occurrence('ReadinessRestored', key, `${plan} is ready again`)];
  const [first] = readiness?.findings ?? [];
  const cause =
    first?.level === 'Problem'
      ? `action "${first.action}" would fail with ${first.reason}`
      : 'a run would not start';
  return [
    occurrence(
      'ReadinessRegressed',
      key,
      `${plan} is not ready: ${cause}; run "drover ready ${metadata.name}"`,
    ),
  ];
}
