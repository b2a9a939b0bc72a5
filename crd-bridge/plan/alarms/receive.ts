/** Applies a notification from Alertmanager to a trigger (O8.3). */
import { describeProblems } from '../../../api/core/problem.js';
import { printable } from '../../../api/core/text.js';
import type { DRTrigger, TriggerAlarm } from '../../../api/plan/schema/trigger.js';
import { withdrawProposal } from '../proposals/withdraw.js';
import { evaluateTrigger } from '../triggers/activation.js';
import type { TriggerDeps } from '../triggers/deps.js';
import { findTriggeredExecution } from '../triggers/executions.js';
import { readLiveTrigger } from '../triggers/reconcile.js';
import { alertGroupKey, alertKey, copyAlertParameters, describeAlert, listMatchingAlerts } from './alerts.js';
import type { AlertGroup, MatchingAlert } from './alerts.js';
import { proposeAlert } from './propose.js';
import type { AlarmReply } from './reply.js';

const MAX_ATTEMPTS = 5;

/** @throws KubeError if the API server is unavailable */
export async function receiveAlarm(
  deps: TriggerDeps,
  { namespace, name }: { namespace: string; name: string },
  group: AlertGroup,
): Promise<AlarmReply> {
  for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt += 1) {
    const trigger = await readLiveTrigger(deps, namespace, name);
    const alarm = trigger?.spec.alarm;
    if (trigger === undefined || alarm === undefined) {
      const message = `there is no DRTrigger "${namespace}/${name}" with spec.alarm; correct the receiver's URL`;
      return { status: 404, reason: 'TriggerNotFound', message };
    }
    const matching = listMatchingAlerts(group, alarm);
    const alert = matching.find(({ status }) => status === 'firing');
    if (alert === undefined) return handleQuietGroup(deps, trigger, group, matching);
    const reply = await handleFiringAlert(deps, trigger, { alarm, group, alert });
    if (reply === 'conflict') continue;
    reportUnproposedAlert(deps, trigger, alertKey(group, alert), reply);
    return reply;
  }
  const message = `trigger "${namespace}/${name}": update conflict after ${MAX_ATTEMPTS} attempts; send the alert again`;
  return { status: 503, reason: 'Busy', message };
}

async function handleFiringAlert(
  deps: TriggerDeps,
  trigger: DRTrigger,
  { alarm, group, alert }: { alarm: TriggerAlarm; group: AlertGroup; alert: MatchingAlert },
): Promise<AlarmReply | 'conflict'> {
  const activation = await evaluateTrigger(deps, trigger);
  if (activation.kind === 'inactive')
    return {
      status: 200,
      reason: activation.reason,
      message: `the trigger is not active: ${activation.message}`,
    };
  const params = copyAlertParameters(alert, alarm);
  if (!params.ok) return { status: 400, reason: 'InvalidAlert', message: describeProblems(params.problems) };
  return proposeAlert(deps, trigger, activation, {
    key: alertKey(group, alert),
    alertGroup: alertGroupKey(group),
    alertStartTime: new Date(alert.startMs).toISOString(),
    params: params.value,
    reason: `proposed by trigger "${trigger.metadata.name}" for ${describeAlert(alert)}`,
  });
}

/** Alertmanager does not show the body of a 200, so the trigger's Events report why a matching alert had no effect. */
function reportUnproposedAlert(
  { events }: TriggerDeps,
  trigger: DRTrigger,
  key: string,
  { status, reason, message }: AlarmReply,
): void {
  if ((status !== 200 && status !== 400) || reason === 'Duplicate') return;
  events.record(trigger, {
    type: 'Warning',
    reason: 'AlarmNotProposed',
    action: 'Fire',
    message: `${reason}: ${printable(message)}`,
    key: `${key} ${reason}`,
  });
}

/** No matching alert is firing. That withdraws the group's proposal, even if the trigger is no longer active. */
async function handleQuietGroup(
  deps: TriggerDeps,
  trigger: DRTrigger,
  group: AlertGroup,
  resolved: readonly MatchingAlert[],
): Promise<AlarmReply> {
  const { truncatedAlerts = 0, status } = group;
  if (truncatedAlerts > 0 && status === 'firing') {
    const message = `no listed alert is firing and matches, but ${truncatedAlerts} were left out; remove max_alerts from the receiver`;
    return { status: 200, reason: 'NoMatch', message };
  }
  const quiet = {
    status: 200,
    reason: resolved.length > 0 ? 'Resolved' : 'NoMatch',
    message: 'no firing alert has all of spec.alarm.matchLabels',
  } as const;
  const last = trigger.status?.lastFiring;
  if (last?.alertGroup !== alertGroupKey(group)) return quiet;
  // A late notification about an earlier incident of this group says nothing about the current one.
  const proposedMs = Date.parse(last.alertStartTime ?? '');
  if (resolved.length > 0 && resolved.every(({ startMs }) => startMs < proposedMs)) return quiet;
  const proposal = await findTriggeredExecution(deps, trigger, last.key);
  const message = 'not started: the alert stopped firing before the proposal was approved';
  if (
    proposal === undefined ||
    !(await withdrawProposal(deps, proposal, { reason: 'AlarmResolved', message }))
  )
    return quiet;
  const execution = proposal.metadata.name;
  return { status: 200, reason: 'Resolved', message: `cancelled proposal "${execution}"`, execution };
}
