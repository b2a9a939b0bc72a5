/**
 * Turns a firing alert into a proposal (O8.3). `status.lastFiring` is written first, under the trigger's resourceVersion,
 * so only one of several concurrent alerts gets to create an execution.
 *
 * | crash after | leaves | repaired by |
 * |---|---|---|
 * | the claim | `Creating`, and no execution | Alertmanager's retry creates it; after a minute, another alert may take over |
 * | the creation | `Creating`, and an open proposal | the retry finds the execution and records it; other alerts find it open |
 */
import { formatDuration, parseDuration } from '../../../api/core/duration.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { MAX_PROPOSED_ALERTS } from '../../../api/plan/schema/trigger.js';
import type { DRTrigger, TriggerFiring } from '../../../api/plan/schema/trigger.js';
import type { FiringDetails } from '../../../api/plan/triggers/execution-spec.js';
import { refOf } from '../../core/object-ref.js';
import type { ActiveTrigger } from '../triggers/activation.js';
import type { TriggerDeps } from '../triggers/deps.js';
import {
  createTriggeredExecution,
  findTriggeredExecution,
  triggeredExecutionName,
} from '../triggers/executions.js';
import { formatTime } from '../triggers/fire-schedule.js';
import { recordFiringEvent } from '../triggers/firing-events.js';
import type { AlarmReply } from './reply.js';

const DEFAULT_COOLDOWN = '1h';
/** A claim without an execution that is older than this was left by a crash. */
const CLAIM_MS = 60_000;

/** An alert that is to be proposed. */
export interface AlertToPropose extends FiringDetails {
  key: string;
  alertGroup: string;
  alertStartTime: string;
}

/** @returns `conflict` if the trigger changed in the meantime, so that the alert must be evaluated again */
export async function proposeAlert(
  deps: TriggerDeps,
  trigger: DRTrigger,
  active: ActiveTrigger,
  alert: AlertToPropose,
): Promise<AlarmReply | 'conflict'> {
  const { key, alertGroup, alertStartTime } = alert;
  const last = trigger.status?.lastFiring;
  const isRetry = last?.key === key && last.result === 'Creating';
  const obstacle = isRetry ? undefined : await findObstacle(deps, trigger, key);
  if (obstacle !== undefined) return obstacle;
  const claim = { key, time: new Date(deps.kube.now()).toISOString(), alertGroup, alertStartTime };
  // A retry renews the claim, so that no other alert takes over while it creates the execution.
  const claimed = await deps.writer.status(deps.triggers, refOf(trigger), ({ metadata, status }) =>
    metadata.resourceVersion === trigger.metadata.resourceVersion
      ? { ...status, lastFiring: { ...claim, result: 'Creating' } }
      : undefined,
  );
  const isClaimed =
    claimed.kind === 'written' ||
    (claimed.kind === 'unchanged' &&
      claimed.object.metadata.resourceVersion === trigger.metadata.resourceVersion);
  if (!isClaimed) return 'conflict';
  const refusal = await createTriggeredExecution(deps, trigger, active, alert);
  if (refusal !== undefined) {
    await recordResult(deps, trigger, { ...claim, result: 'Missed', message: refusal.message });
    return { status: 503, ...refusal };
  }
  const execution = triggeredExecutionName(trigger, key);
  await recordResult(deps, trigger, { ...claim, result: 'Created', execution });
  return { status: 202, reason: 'Proposed', message: `created proposal "${execution}"`, execution };
}

async function recordResult(deps: TriggerDeps, trigger: DRTrigger, firing: TriggerFiring): Promise<void> {
  await deps.writer.status(deps.triggers, refOf(trigger), ({ status }) => {
    const { lastFiring, proposedAlerts = [] } = status ?? {};
    if (lastFiring?.key !== firing.key || lastFiring.result !== 'Creating') return undefined;
    const keys = [firing.key, ...proposedAlerts].slice(0, MAX_PROPOSED_ALERTS);
    return { ...status, lastFiring: firing, ...(firing.result === 'Created' && { proposedAlerts: keys }) };
  });
  recordFiringEvent(deps.events, trigger, firing);
}

async function findObstacle(
  deps: TriggerDeps,
  trigger: DRTrigger,
  key: string,
): Promise<AlarmReply | undefined> {
  const { lastFiring: last, proposedAlerts = [] } = trigger.status ?? {};
  // The list covers proposals that retention has deleted, and the lookup those that the list does not have.
  if (proposedAlerts.includes(key) || (await findTriggeredExecution(deps, trigger, key)) !== undefined) {
    const execution = triggeredExecutionName(trigger, key);
    return {
      status: 200,
      reason: 'Duplicate',
      message: `this alert was proposed as "${execution}"`,
      execution,
    };
  }
  if (last === undefined) return undefined;
  const now = deps.kube.now();
  const previous = await findTriggeredExecution(deps, trigger, last.key);
  if (previous === undefined && last.result === 'Creating' && now - Date.parse(last.time) < CLAIM_MS)
    return { status: 503, reason: 'Busy', message: 'another alert is being proposed; send this one again' };
  const execution = triggeredExecutionName(trigger, last.key);
  if (previous !== undefined && !isTerminalExecution(previous.status?.phase))
    return {
      status: 200,
      reason: 'ProposalOpen',
      message: `execution "${execution}" has not ended`,
      execution,
    };
  const cooldownMs = parseDuration(trigger.spec.alarm?.cooldown ?? DEFAULT_COOLDOWN) ?? 0;
  const decided = previous?.status?.approval?.decisionTime ?? last.decisionTime;
  const remainingMs = decided === undefined ? 0 : Date.parse(decided) + cooldownMs - now;
  if (decided === undefined || remainingMs <= 0) return undefined;
  const message = `proposal "${execution}" was decided at ${formatTime(Date.parse(decided))}; spec.alarm.cooldown ends in ${formatDuration(remainingMs)}`;
  return { status: 200, reason: 'Cooldown', message, execution };
}
