import { findRamenCondition, primaryClusterOf } from '../../../../api/placement/control.js';
import { cleanupProgressOf } from '../../../../api/placement/evacuation.js';
import { recordedPlanOf } from '../../../../api/placement/recorded-plan.js';
import { moveOf, moveStateOf } from '../../../../api/placement/move.js';
import { DRPC } from '../../../../api/placement/names.js';
import { REQUEST_GATES } from '../../../../api/placement/steps.js';
import type { DRPlacementControl } from '../../../../api/placement/types.js';
import { withOutputAsNotes, type CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { followObject } from '../../../shared/follow.js';
import type { WatchFlags } from '../../core/kind-support.js';
import { printValue, withoutManagedFields } from '../../core/output.js';
import { limitWatch } from '../../core/watch-limit.js';
import { oneLine } from '../../core/render/text.js';
import { formatDrpcPhase, type LoadedDrpc } from '../control.js';
import { startPlacementProgressPrinter, failsForMissingData, isLossHeld, type LossFlags } from './lines.js';
import { findFailoverRisk, describeHeldLoss } from '../../../../api/placement/copy-risk.js';

/** Such a plan never reaches the progression Completed. */
const hasAbandonedCleanup = (control: DRPlacementControl): boolean =>
  recordedPlanOf(control)?.done === 'Abandoned' && cleanupProgressOf(control).stage === 'available';

/** Prints a line for each step and each wait, and returns the exit code. */
export async function watchLoadedDrpc(
  context: CommandContext,
  { hub, key, control }: LoadedDrpc,
  options: WatchFlags & LossFlags & { endsWhenAbandoned?: boolean },
): Promise<number> {
  const { output, untilEnd = false } = options;
  const {
    out,
    note,
    outStyle: style,
  } = (output === undefined ? context : withOutputAsNotes(context)).terminal;
  const end = async (object: DRPlacementControl, code: number): Promise<number> => {
    if (output !== undefined) await printValue(context.terminal, withoutManagedFields(object), output);
    return code;
  };
  const move = moveOf(control.spec);
  const until = options.until ?? (move.action === 'Failover' ? 'Available' : 'Completed');
  const startedAt = context.now();
  const limit = limitWatch(context);
  const print = (text: string): void => {
    out(`${style.dim(`${((context.now() - startedAt) / 1000).toFixed(1)}s`.padStart(7))}  ${text}`);
  };
  const lines = startPlacementProgressPrinter(print, context.now);
  try {
    for await (const event of followObject<DRPlacementControl>(
      hub.kube,
      { ...key, type: DRPC },
      limit.signal,
    )) {
      if (event.kind === 'deleted') {
        out(`${key.name} was deleted`);
        return control.metadata.deletionTimestamp === undefined ? EXIT.runFailed : EXIT.ok;
      }
      if (event.kind === 'unreachable') {
        note(`the hub is unreachable, retrying: ${event.message}`);
        continue;
      }
      const { object } = event;
      const step = findRamenCondition(object, 'Progressing')?.reason ?? '';
      const state = moveStateOf(object, move, until);
      if (state.kind === 'failed' && state.reason === 'WaitForUser' && untilEnd) {
        lines.show(state.message, oneLine(state.message), style.warn);
        continue;
      }
      if (state.kind === 'failed') {
        out(`${style.sign('Failed')} ${state.reason}: ${oneLine(state.message)}`);
        return await end(object, state.reason === 'WaitForUser' ? EXIT.waits : EXIT.runFailed);
      }
      if (state.kind === 'done' || (options.endsWhenAbandoned && hasAbandonedCleanup(object))) {
        const where = move.dryRun
          ? `is being tested on ${move.cluster}`
          : `runs on ${primaryClusterOf(object) ?? ''}`;
        print(`${style.sign('Succeeded')} ${key.name} ${oneLine(where)}: ${formatDrpcPhase(object)}`);
        const risk = findFailoverRisk(object, move);
        if (risk !== undefined) print(style.warn(`! ${oneLine(risk.message)}`));
        if (isLossHeld(risk, options)) note(describeHeldLoss(object));
        return await end(object, failsForMissingData(risk, options) ? EXIT.runFailed : EXIT.ok);
      }
      const isGate = Object.values<string>(REQUEST_GATES).includes(step);
      const cause = state.isStuck ? findRamenCondition(object, 'Stuck')?.reason : '';
      lines.show(
        `${step} ${cause}`,
        oneLine(state.message),
        state.isStuck || isGate ? style.warn : undefined,
      );
    }
  } finally {
    lines.stop();
    limit.dispose();
  }
  const code = limit.reportStop();
  note(`stopped watching; the move continues: ${context.formatCommand(`placement watch ${key.name}`)}`);
  return code;
}
