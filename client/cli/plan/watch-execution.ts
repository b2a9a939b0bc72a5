import { isTerminalExecution } from '../../../api/core/phase.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { describeUnskippedRemains } from '../../../api/plan/undo/report.js';
import type { KubeClient } from '../../../kube/client.js';
import { CliError } from '../core/cli-error.js';
import type { CommandContext } from '../core/context.js';
import { EXIT, exitCodeForPhase } from '../core/exit-codes.js';
import { oneLine } from '../core/render/text.js';
import { followExecution } from '../../shared/follow.js';
import { limitWatch } from '../core/watch-limit.js';
import type { OutputFormat } from '../core/output-format.js';
import { createWatchView } from './watch-view.js';

/**
 * Shows a run until it finishes: a live view on a terminal, otherwise one line per transition. Ctrl-C does not affect
 * the run, and prints the command to resume watching.
 *
 * @param options.isEnding the run is already being terminated, so the cancel hint is omitted
 * @param options.strict a revert fails if it leaves something that the user did not skip
 * @returns the exit code: 0 for Succeeded, 1 for Failed, 2 for Cancelled, 124 after --timeout, 130 if interrupted
 */
export async function watchExecution(
  context: CommandContext,
  kube: KubeClient,
  key: { namespace: string; name: string; uid?: string },
  format: OutputFormat | undefined,
  { isEnding = false, strict = true }: { isEnding?: boolean; strict?: boolean | undefined } = {},
): Promise<number> {
  const limit = limitWatch(context);
  const view = createWatchView(context, format);
  let last: DRPlanExecution | undefined;
  try {
    for await (const event of followExecution(kube, key, limit.signal)) {
      switch (event.kind) {
        case 'state':
          view.show(event.execution);
          last = event.execution;
          break;
        case 'unreachable':
          view.showNotice(`${event.message}; retrying`);
          break;
        case 'deleted':
          throw new CliError(
            `execution ${key.namespace}/${key.name} was deleted while it was being watched`,
            {
              hints: [
                `its result is in the plan's history: ${context.formatCommand(`describe plan/${last?.spec.planRef ?? 'NAME'}`)}`,
              ],
            },
          );
      }
      if (isTerminalExecution(last?.status?.phase)) break;
    }
  } finally {
    view.close();
    limit.dispose();
  }
  if (last === undefined || !isTerminalExecution(last.status?.phase)) {
    const code = limit.reportStop();
    const runState = isEnding ? 'the run is still being ended' : 'the run continues';
    context.terminal.note(
      `detached; ${runState}. To watch again: ${context.formatCommand(`watch ${key.name}`)}`,
    );
    if (!isEnding) context.terminal.note(`to cancel it: ${context.formatCommand(`cancel ${key.name}`)}`);
    return code;
  }
  await view.end(last);
  const remains = strict ? describeUnskippedRemains(last) : undefined;
  if (remains === undefined) return exitCodeForPhase(last.status?.phase);
  context.terminal.note(
    `execution "${last.spec.revertExecutionRef}" is not fully reverted: ${oneLine(remains)}`,
  );
  context.terminal.note(
    `to see how to undo each remaining step: ${context.formatCommand(`describe ${key.name}`)}; "drover revert --no-strict" accepts such a result`,
  );
  return EXIT.runFailed;
}
