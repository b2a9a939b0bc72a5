import { bridgeActivities } from '../../core/bridge-activities.js';
import type { RunEvent } from '../contract.js';
import { describeFiredTrigger, type TfRunBridgeActivities } from '../contract/bridge.js';
import type { TfRunContext } from './context.js';
import type { RunEnd } from './phases.js';
import { callStageTasks } from './tasks.js';
import { releaseWorkspaceSlot, leaveQueue } from './turn.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';

/**
 * Runs the steps between a run's main work and its terminal phase: post-apply tasks, releasing the slot, and follow-up
 * runs. These steps cannot be cancelled, and never change how the run ends (T3.4).
 */
export async function endRun(run: TfRunContext, end: RunEnd): Promise<void> {
  const { state, status } = run;
  if (end.phase === 'applied') await callStageTasks(run, 'post_apply');
  if (state.turn !== undefined) {
    const { cluster, object } = run.input;
    const why = await releaseWorkspaceSlot({ cluster, run: object.uid, turn: state.turn });
    if (why !== undefined)
      status.note({ key: 'not-released', type: FAILURE_EVENT, reason: 'NotReleased', message: why });
  }
  state.isReleased = true;
  await leaveQueue(run);
  await fireTriggers(run, end);
  if (end.phase === 'apply_unknown') await createReconcileRun(run);
  const event = eventOf(end);
  run.notify(event, event === 'task_failed' ? { reason: end.reason } : {});
  await status.finish(end);
}

/** Returns the notification event for a terminal phase. */
function eventOf({ phase }: RunEnd): RunEvent {
  switch (phase) {
    case 'success':
    case 'planned_and_finished':
      return 'task_planned';
    case 'applied':
      return 'task_completed';
    case 'failed':
    case 'apply_unknown':
      return 'task_failed';
    case 'cancelled':
      return 'task_cancelled';
  }
}

/** Creates the triggered runs after a successful apply (T12.4). */
async function fireTriggers({ input, status }: TfRunContext, { phase }: RunEnd): Promise<void> {
  const { tfCreateRun } = bridgeActivities<TfRunBridgeActivities>(input, 'trigger a run');
  const triggers = status.get('triggers') ?? [];
  if (triggers.length === 0) return;
  const fired = [];
  for (const trigger of triggers) {
    if (phase !== 'applied') {
      fired.push({
        ...trigger,
        status: 'skipped' as const,
        errorMessage: `the run was not applied: ${phase}`,
      });
      continue;
    }
    if (trigger.temporarilyDisabled === true) {
      fired.push({ ...trigger, status: 'skipped' as const, errorMessage: 'disabled for this run' });
      continue;
    }
    const created = await tfCreateRun({
      object: input.object,
      create: { kind: 'trigger', trigger: trigger.name },
    });
    fired.push({ ...trigger, ...describeFiredTrigger(created) });
  }
  status.set('triggers', fired);
}

/** Creates a reconcile run to determine what the apply did (T8.8). */
async function createReconcileRun({ input, status }: TfRunContext): Promise<void> {
  const { tfCreateRun } = bridgeActivities<TfRunBridgeActivities>(input, 'create the reconcile run');
  const created = await tfCreateRun({ object: input.object, create: { kind: 'reconcile' } });
  status.note(
    created.kind === 'created'
      ? {
          key: 'reconcile',
          type: 'Normal',
          reason: 'Reconciling',
          message: `run "${created.name}" will determine what the apply changed`,
        }
      : { key: 'reconcile', type: FAILURE_EVENT, reason: created.reason, message: created.message },
  );
}
