import { findRamenCondition, primaryClusterOf } from '../../../../api/placement/control.js';
import { moveOf, moveStateOf, type MoveWaitCondition } from '../../../../api/placement/move.js';
import { DRPC } from '../../../../api/placement/names.js';
import type { DRPlacementControl } from '../../../../api/placement/types.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { followObject } from '../../../shared/follow.js';
import { onInterrupt } from '../../core/interrupt.js';
import { oneLine } from '../../core/render/text.js';
import { loadDrpc, formatDrpcPhase, type LoadedDrpc } from '../control.js';
import { startPlacementProgressPrinter } from './lines.js';

/** Watches the move that a DRPlacementControl's spec requests. */
export const watchPlacement = async (
  context: CommandContext,
  name: string,
  options: { until?: MoveWaitCondition },
): Promise<number> => watchLoadedDrpc(context, await loadDrpc(context, name), options);

/** Prints a line for each step and each wait, and returns the exit code. */
export async function watchLoadedDrpc(
  context: CommandContext,
  { hub, key, control }: LoadedDrpc,
  options: { until?: MoveWaitCondition },
): Promise<number> {
  const { out, note, outStyle: style } = context.terminal;
  const move = moveOf(control.spec);
  const until = options.until ?? (move.action === 'Failover' ? 'Available' : 'Completed');
  const startedAt = context.now();
  const interrupt = onInterrupt();
  const print = (text: string): void => {
    out(`${style.dim(`${((context.now() - startedAt) / 1000).toFixed(1)}s`.padStart(7))}  ${text}`);
  };
  const lines = startPlacementProgressPrinter(print, context.now);
  try {
    for await (const event of followObject<DRPlacementControl>(
      hub.kube,
      { ...key, type: DRPC },
      interrupt.signal,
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
      const state = moveStateOf(object, move, until);
      if (state.kind === 'failed') {
        out(`${style.sign('Failed')} ${state.reason}: ${oneLine(state.message)}`);
        return state.reason === 'WaitForUser' ? EXIT.waits : EXIT.runFailed;
      }
      if (state.kind === 'done') {
        const where = move.dryRun
          ? `is being tested on ${move.cluster}`
          : `runs on ${primaryClusterOf(object) ?? ''}`;
        print(`${style.sign('Succeeded')} ${key.name} ${oneLine(where)}: ${formatDrpcPhase(object)}`);
        return EXIT.ok;
      }
      const isGate = ['F1', 'R1'].includes(findRamenCondition(object, 'Progressing')?.reason ?? '');
      lines.show(oneLine(state.message), state.isStuck || isGate ? style.warn : undefined);
    }
  } finally {
    lines.stop();
    interrupt.dispose();
  }
  note(`stopped watching; the move continues: ${context.formatCommand(`placement watch ${key.name}`)}`);
  return EXIT.interrupted;
}
