import { bridgeActivities } from '../core/bridge-activities.js';
import type { RunEvent } from './contract.js';
import type { TfRunBridgeActivities } from './contract-bridge.js';
import type { RunContext } from './run-context.js';
import type { RunEnd } from './phases.js';
import { askTasks } from './run-tasks.js';
import { giveBack, leaveQueue } from './turn.js';

/**
 * Everything between the work of a run and its terminal phase: tasks that are told afterwards, the slot, runs that follow.
 * None of it changes how the run ends, and nothing of it can be cancelled (T3.4).
 */
export async function endRun(run: RunContext, end: RunEnd): Promise<void> {
  const { state, status } = run;
  if (end.phase === 'applied') await askTasks(run, 'post_apply');
  if (state.turn !== undefined) {
    const { cluster, object } = run.input;
    const why = await giveBack({ cluster, run: object.uid, turn: state.turn });
    if (why !== undefined)
      status.note({ key: 'not-released', type: 'Warning', reason: 'NotReleased', message: why });
  }
  state.isReleased = true;
  await leaveQueue(run);
  await fireTriggers(run, end);
  if (end.phase === 'apply_unknown') await reconcile(run);
  run.notify(eventOf(end));
  await status.finish(end);
}

/** What is told of an end. */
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

/** Creates the runs that follow one that was applied (T12.4). */
async function fireTriggers({ input, status }: RunContext, { phase }: RunEnd): Promise<void> {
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
      fired.push({ ...trigger, status: 'skipped' as const, errorMessage: 'switched off for this run' });
      continue;
    }
    const created = await tfCreateRun({
      object: input.object,
      create: { kind: 'trigger', trigger: trigger.name },
    });
    if (created.kind === 'created')
      fired.push({
        ...trigger,
        status: 'triggered' as const,
        target: created.target,
        targetRun: created.name,
      });
    else
      fired.push({
        ...trigger,
        status: created.kind === 'skipped' ? ('skipped' as const) : ('failed' as const),
        errorMessage: `${created.reason}: ${created.message}`,
      });
  }
  status.set('triggers', fired);
}

/** Has another run find out what was done (T8.8). */
async function reconcile({ input, status }: RunContext): Promise<void> {
  const { tfCreateRun } = bridgeActivities<TfRunBridgeActivities>(input, 'create the run that reconciles');
  const created = await tfCreateRun({ object: input.object, create: { kind: 'reconcile' } });
  status.note(
    created.kind === 'created'
      ? {
          key: 'reconcile',
          type: 'Normal',
          reason: 'Reconciling',
          message: `run "${created.name}" finds out what was done`,
        }
      : { key: 'reconcile', type: 'Warning', reason: created.reason, message: created.message },
  );
}
