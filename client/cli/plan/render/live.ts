import { isTerminalExecution } from '../../../../api/core/phase.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { findConditionsNeedingAttention, describeCondition } from './attention.js';
import { compactTree, executionTree } from './execution-tree.js';
import { progressText } from '../../../../api/plan/view/progress.js';
import type { Style } from '../../core/render/style.js';
import { clipLine, truncateToWidth, oneLine } from '../../core/render/text.js';
import { elapsed } from '../../core/render/time.js';
import { renderTree } from '../../core/render/tree.js';

/** The input for one frame of a run's live view. */
export interface LiveFrame {
  execution: DRPlanExecution;
  now: number;
  style: Style;
  columns: number;
  /** Available terminal lines. The view never uses more. */
  rows: number;
  /** A message about the watch itself, such as a lost connection. */
  notice?: string;
  /** The last line, shown while the run is in progress. */
  footer?: string;
}

/** Renders one frame of a run's live view. */
export function liveLines(frame: LiveFrame): string[] {
  const { execution, now, style, columns, rows } = frame;
  const { status } = execution;
  const ended = isTerminalExecution(status?.phase);
  const attention = findConditionsNeedingAttention(status?.conditions ?? [], ended).map(describeCondition);
  if (frame.notice !== undefined) attention.push(frame.notice);
  const top = [clipLine(headline(execution, now, style), columns, style.unicode)];
  if (!ended && status?.message)
    top.push(style.dim(truncateToWidth(oneLine(status.message), columns, style.unicode)));
  const bottom = attention.map((text) => style.warn(truncateToWidth(oneLine(text), columns, style.unicode)));
  if (!ended && frame.footer !== undefined)
    bottom.push(style.dim(truncateToWidth(frame.footer, columns, style.unicode)));

  const availableLines = Math.max(1, rows - top.length - bottom.length);
  const tree = compactTree(executionTree(status?.stageStatuses ?? [], now), availableLines);
  return [...top, ...renderTree(tree, { style, width: columns }), ...bottom].slice(0, rows);
}

/** `● web-x7k2p  Running  12s  3/7 actions`. */
export function headline(execution: DRPlanExecution, now: number, style: Style): string {
  const { metadata, spec, status } = execution;
  const phase = status?.phase ?? 'Pending';
  return [
    `${style.sign(phase)} ${style.bold(oneLine(metadata.name))}`,
    style.phase(phase),
    elapsed(status ?? {}, now),
    progressText(status),
    style.dim(`${spec.operationType === 'Revert' ? 'revert of plan' : 'plan'} ${oneLine(spec.planRef)}`),
  ]
    .filter((part) => part !== '')
    .join('  ');
}
