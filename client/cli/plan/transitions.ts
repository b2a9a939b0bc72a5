import type { ViewStep } from '../../../api/core/view/model.js';
import { joinParts } from '../../../api/core/view/parts.js';
import { listRunSteps } from '../../../api/plan/view/steps.js';
import type { StepNode } from '../core/render/steps.js';
import { formatStepTime, nestSteps } from '../core/render/steps.js';
import { elapsed } from '../core/render/time.js';
import type { Condition } from '../../../api/core/schema.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { isTerminalExecution, isTerminalItem } from '../../../api/core/phase.js';
import { withoutRepeats } from '../core/render/repeats.js';
import { actionMessages, formatOutcomeNote } from './render/execution-tree.js';

/** A user-visible change in a run. */
export interface Transition {
  /** When it happened, in RFC 3339. If the status has no timestamp, the time it was observed. */
  time: string;
  /** `run`, `condition`, or the level of a step. */
  level: string;
  /** An item path such as `drain/switch-traffic/tm-drain`, the run's name, or a condition's type. */
  path: string;
  /** The new phase, a condition's status, or `Retry` for a new attempt of a running action. */
  phase: string;
  /** Set once the item has finished. */
  duration?: string;
  note?: string;
}

/** A stage, workflow or action of a run, with its path of names. */
interface RunItem extends StepNode {
  path: string;
}

/** Conditions that only repeat the phase. */
const PHASE_CONDITIONS = new Set(['Succeeded', 'Finished']);

/**
 * Returns the transitions between two states of an execution, in chronological order. If `before` is undefined, returns
 * all transitions so far. An item that passed through several phases between the two states appears once, with its
 * latest phase.
 */
export function transitionsBetween(
  before: DRPlanExecution | undefined,
  after: DRPlanExecution,
  seenAt: string,
): Transition[] {
  const earlier = new Map(listRunItemEdges(before).map(({ item }) => [item.path, item.step]));
  const edges = listRunItemEdges(after);
  const fallbackTimes = inferItemTimes(edges, after, seenAt);
  const items = edges.flatMap(({ edge, item }, index) =>
    edge === (isTerminalItem(item.step.phase) ? 'end' : 'start')
      ? itemTransition(earlier.get(item.path), item, fallbackTimes[index] ?? seenAt)
      : [],
  );
  // The sort is stable, so transitions with the same timestamp stay in tree order, and the run's end comes last.
  const rest = [...items, ...conditionTransitions(before, after, seenAt), ...runEnd(before, after, seenAt)];
  return [
    ...runStart(before, after, seenAt),
    ...rest.sort((a, b) => Date.parse(a.time) - Date.parse(b.time)),
  ];
}

/**
 * A skipped item has no timestamp. It gets the last time that precedes it in the tree.
 * The time of observation would put it after everything else, and after the end of a finished run.
 */
function inferItemTimes(
  edges: readonly RunItemEdge[],
  { status }: DRPlanExecution,
  seenAt: string,
): string[] {
  const recorded = edges.map(({ edge, item }) => (edge === 'start' ? item.step.start : item.step.end));
  const lastRecorded = recorded.findLastIndex((time) => time !== undefined);
  let previous = status?.startTime;
  return edges.map(({ item }, index) => {
    previous = recorded[index] ?? previous;
    const isPast =
      isTerminalItem(item.step.phase) && (isTerminalExecution(status?.phase) || index < lastRecorded);
    return (isPast ? previous : undefined) ?? status?.completionTime ?? seenAt;
  });
}

function runStart(before: DRPlanExecution | undefined, after: DRPlanExecution, seenAt: string): Transition[] {
  const phase = after.status?.phase;
  if (phase === undefined || isTerminalExecution(phase) || phase === before?.status?.phase) return [];
  return [
    {
      time: after.status?.startTime ?? seenAt,
      level: 'run',
      path: after.metadata.name,
      phase,
      note: after.status?.message,
    },
  ];
}

function runEnd(before: DRPlanExecution | undefined, after: DRPlanExecution, seenAt: string): Transition[] {
  const status = after.status;
  const phase = status?.phase;
  if (phase === undefined || !isTerminalExecution(phase) || phase === before?.status?.phase) return [];
  return [
    {
      time: status?.completionTime ?? seenAt,
      level: 'run',
      path: after.metadata.name,
      phase,
      duration: elapsed(
        { startTime: status?.startTime, completionTime: status?.completionTime ?? seenAt },
        0,
      ),
      note: withoutRepeats(formatOutcomeNote(status ?? {}), actionMessages(status?.stageStatuses ?? [])),
    },
  ];
}

function itemTransition(
  earlier: ViewStep | undefined,
  { step, path, note }: RunItem,
  seenAt: string,
): Transition[] {
  const { level, phase, start, end, retries, message } = step;
  if (phase === 'Pending') return [];
  if (phase !== earlier?.phase) {
    const ended = isTerminalItem(phase);
    const duration = ended && start !== undefined ? formatStepTime(step, Date.parse(seenAt)) : undefined;
    return [{ time: (ended ? end : start) ?? seenAt, level, path, phase, duration, note }];
  }
  if (level !== 'action' || phase !== 'Running') return [];
  if (retries > earlier.retries) return [{ time: seenAt, level, path, phase: 'Retry', note }];
  return message === undefined || message === earlier.message
    ? []
    : [{ time: seenAt, level, path, phase, note }];
}

function conditionTransitions(
  before: DRPlanExecution | undefined,
  after: DRPlanExecution,
  seenAt: string,
): Transition[] {
  const earlier = new Map((before?.status?.conditions ?? []).map((condition) => [condition.type, condition]));
  const ended = isTerminalExecution(after.status?.phase);
  return (after.status?.conditions ?? [])
    .filter(({ type }) => !(ended && type === 'Progressing'))
    .filter((condition) => isReportableChange(earlier.get(condition.type), condition))
    .map((condition) => ({
      time: condition.lastTransitionTime ?? seenAt,
      level: 'condition',
      path: condition.type,
      phase: condition.status,
      note: [condition.reason, condition.message].filter((part) => part !== '').join(': '),
    }));
}

function isReportableChange(before: Condition | undefined, now: Condition): boolean {
  if (PHASE_CONDITIONS.has(now.type)) return false;
  const changed = before?.status !== now.status || before.reason !== now.reason;
  // Progressing=True is normal, so it is reported only when it recovers from False.
  return changed && (now.type !== 'Progressing' || now.status !== 'True' || before?.status === 'False');
}

/** The start or end of an item in a depth-first traversal of the tree. */
export interface RunItemEdge {
  edge: 'start' | 'end';
  item: RunItem;
}

/**
 * Traverses a run's tree and returns each item twice, with its children between its start and its end. Skipped children
 * of a skipped item are omitted as redundant.
 */
export const listRunItemEdges = (execution: DRPlanExecution | undefined): RunItemEdge[] =>
  listEdges(nestSteps(listRunSteps(execution?.status ?? {})), '');

function listEdges(nodes: readonly StepNode[], parent: string): RunItemEdge[] {
  const names = disambiguateNames(nodes.map(({ step }) => step.name));
  return nodes.flatMap((node, index) => {
    const path = joinParts('/', parent, names[index]);
    return wrapChildren(
      { ...node, path },
      node.step.level === 'action' ? [] : listEdges(node.children, path),
    );
  });
}

function wrapChildren(item: RunItem, children: RunItemEdge[]): RunItemEdge[] {
  const isSkipped = item.step.phase === 'Skipped';
  return [
    { edge: 'start', item },
    ...children.filter((child) => !isSkipped || child.item.step.phase !== 'Skipped'),
    { edge: 'end', item },
  ];
}

/** A workflow can appear twice in a stage. The second occurrence is named `name#2`. */
function disambiguateNames(names: readonly string[]): string[] {
  const counts = new Map<string, number>();
  return names.map((name) => {
    const count = (counts.get(name) ?? 0) + 1;
    counts.set(name, count);
    return count === 1 ? name : `${name}#${count}`;
  });
}
