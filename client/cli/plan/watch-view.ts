import type { DRPlanExecution } from '../../../api/plan/types.js';
import type { CommandContext } from '../core/context.js';
import { createLiveScreen } from '../core/live-screen.js';
import { printValue, withoutManagedFields } from '../core/output.js';
import type { OutputFormat } from '../core/output-format.js';
import { renderTree } from '../core/render/tree.js';
import type { Screen } from '../core/terminal.js';
import { pauseHint } from './render/attention.js';
import { compactTree, executionTree } from './render/execution-tree.js';
import { liveLines } from './render/live.js';
import { outcomeLines } from './render/outcome.js';
import { transitionLine } from './render/transition-line.js';
import { transitionsBetween } from './transitions.js';

/** Displays a run while it is being watched. */
export interface WatchView {
  show(execution: DRPlanExecution): void;
  /** Shows a notice, such as a lost connection. */
  showNotice(text: string): void;
  /** Stops drawing. Called before {@link WatchView.end}, and also when the watch is aborted. */
  close(): void;
  /** Shows the run's result. */
  end(execution: DRPlanExecution): Promise<void>;
}

/** Warn if the bridge has not picked up an execution after this long. */
const PICKUP_WARNING_AFTER_MS = 10_000;
const FRAME_MS = 200;
const PICKUP_CHECK_MS = 1000;
/** Maximum number of lines in the final tree. */
const MAX_FINAL_LINES = 100;

/** Creates a live view on a terminal, otherwise a view that prints one line per transition. */
export function createWatchView(context: CommandContext, format: OutputFormat | undefined): WatchView {
  const { screen } = context.terminal;
  return format !== undefined || screen === undefined
    ? createLineView(context, format)
    : createLiveView(context, screen);
}

/** Returns a function that produces a warning once an execution has waited too long to be picked up. */
function createPickupWarning({
  now,
  program,
}: CommandContext): (execution: DRPlanExecution | undefined) => string | undefined {
  const started = now();
  return (execution) =>
    execution !== undefined &&
    execution.status?.phase === undefined &&
    now() - started > PICKUP_WARNING_AFTER_MS
      ? `this execution has not been picked up yet; is the bridge running? (${program} status)`
      : undefined;
}

function createLineView(context: CommandContext, format: OutputFormat | undefined): WatchView {
  const { terminal, now, formatCommand } = context;
  const pickupWarning = createPickupWarning(context);
  // With an output format, standard output contains only the final object.
  const print = (text: string): void => (format === undefined ? terminal.out(text) : terminal.note(text));
  const style = format === undefined ? terminal.outStyle : terminal.noteStyle;
  let before: DRPlanExecution | undefined;
  const timer = setInterval(() => {
    const text = pickupWarning(before);
    if (text === undefined) return;
    print(text);
    clearInterval(timer);
  }, PICKUP_CHECK_MS);
  return {
    show(execution) {
      for (const transition of transitionsBetween(before, execution, new Date(now()).toISOString())) {
        print(transitionLine(transition, style));
      }
      const hint = pauseHint(execution, formatCommand);
      if (hint !== undefined && (before === undefined || pauseHint(before, formatCommand) === undefined))
        terminal.note(hint);
      before = execution;
    },
    showNotice: (text) => terminal.note(text),
    close: () => clearInterval(timer),
    async end(execution) {
      for (const line of outcomeLines(execution, { style: terminal.noteStyle, formatCommand, now: now() }))
        terminal.note(line);
      if (format !== undefined) await printValue(terminal, withoutManagedFields(execution), format);
    },
  };
}

function createLiveView(context: CommandContext, screen: Screen): WatchView {
  const { terminal, now, formatCommand } = context;
  const { outStyle: style } = terminal;
  const pickupWarning = createPickupWarning(context);
  const live = createLiveScreen(screen);
  let current: DRPlanExecution | undefined;
  let notice: string | undefined;
  const draw = (): void => {
    if (current === undefined) return;
    const { columns, rows } = screen.size();
    const text = notice ?? pickupWarning(current) ?? pauseHint(current, formatCommand);
    live.draw(
      liveLines({
        execution: current,
        now: now(),
        style,
        columns: columns - 1,
        rows: rows - 1,
        footer: 'Ctrl-C stops watching; the run continues',
        ...(text !== undefined && { notice: text }),
      }),
    );
  };
  const timer = setInterval(draw, FRAME_MS);
  return {
    show(execution) {
      current = execution;
      notice = undefined;
      draw();
    },
    showNotice(text) {
      notice = text;
      draw();
    },
    close() {
      clearInterval(timer);
      live.close();
    },
    end(execution) {
      const { columns } = screen.size();
      const tree = compactTree(executionTree(execution.status?.stageStatuses ?? [], now()), MAX_FINAL_LINES);
      for (const line of renderTree(tree, { style, width: columns })) terminal.out(line);
      for (const line of outcomeLines(execution, { style, formatCommand, now: now() })) terminal.out(line);
      return Promise.resolve();
    },
  };
}
