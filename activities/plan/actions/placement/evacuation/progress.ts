/** The state of each application in an evacuation or its undo, and the messages that report them. Pure. */
import { truncateWithEllipsis } from '../../../../../api/core/text.js';
import {
  countEvacuationStages,
  evacuationProgressOf,
  formatEvacuationTotals,
  formatMissingData,
  type EvacuationStage,
  type EvacuationTotals,
} from '../../../../../api/placement/evacuation.js';
import {
  moveOf,
  moveStateOf,
  type MoveWaitCondition,
  type PlacementMove,
} from '../../../../../api/placement/move.js';
import type { DRPlacementControl } from '../../../../../api/placement/types.js';
import type { CopyRisk } from '../../../../../api/placement/copy-risk.js';

export interface MoveRequest {
  control: DRPlacementControl;
  move: PlacementMove;
  annotations?: Record<string, string>;
}

export interface MoveProgress {
  stage: EvacuationStage | 'leftOut';
  /** Why it is stuck or left out. */
  message?: string;
  /** Waiting does not help a stuck application. */
  hasFailed?: boolean;
  /** What is still to be sent. */
  request?: MoveRequest;
  promotesTest?: boolean;
  risk?: CopyRisk | undefined;
}

export interface ApplicationProgress extends MoveProgress {
  name: string;
  warning?: string;
}

/** Leaves room for the totals in an attempt's message. */
const MAX_NOTES_LENGTH = 1150;
const MAX_CAUSE_LENGTH = 330;

export const DELETED_PROGRESS: MoveProgress = { stage: 'stuck', message: 'it was deleted', hasFailed: true };

export const leaveOut = (message: string): MoveProgress => ({ stage: 'leftOut', message });

export const isUnderway = ({ stage, hasFailed }: MoveProgress): boolean =>
  stage !== 'available' && stage !== 'leftOut' && hasFailed !== true;

/** Whether the spec leads to the same cluster, as it does after a user has failed a stuck relocation over. */
export function isHeadedFor({ spec }: DRPlacementControl, move: PlacementMove): boolean {
  const { action, cluster, dryRun } = moveOf(spec);
  return action !== undefined && cluster === move.cluster && dryRun === move.dryRun;
}

export function followMove(
  control: DRPlacementControl,
  wanted: PlacementMove,
  until: MoveWaitCondition,
): MoveProgress {
  const move = isHeadedFor(control, wanted) ? moveOf(control.spec) : wanted;
  return {
    ...evacuationProgressOf(control, move, until),
    hasFailed: moveStateOf(control, move, until).kind === 'failed',
  };
}

export function countProgress(all: readonly MoveProgress[]): EvacuationTotals & { leftOut: number } {
  const moves = all.flatMap(({ stage }) => (stage === 'leftOut' ? [] : { stage }));
  return { ...countEvacuationStages(moves), leftOut: all.length - moves.length };
}

export function describeProgress(all: readonly ApplicationProgress[]): string {
  const totals = countProgress(all);
  const leftOut = totals.leftOut === 0 ? '' : `, ${totals.leftOut} left out`;
  const missing = formatMissingData(all.map(({ risk }) => risk));
  return [formatEvacuationTotals(totals) + leftOut + missing, ...describeProblems(all)].join('; ');
}

/** Gives the applications that are only slow a message, so that a final report names them too. */
export const explainUnfinished = (all: readonly ApplicationProgress[]): ApplicationProgress[] => [
  ...all.filter(({ message }) => message !== undefined),
  ...all
    .filter(({ message }) => message === undefined)
    .map((one) => (isUnderway(one) ? { ...one, message: `it is still ${one.stage}` } : one)),
];

/** Names as many applications as fit, grouped by cause, and counts the rest. Warnings come last. */
export function describeProblems(all: readonly ApplicationProgress[]): string[] {
  const notes = (['message', 'warning'] as const).flatMap((field) =>
    all.flatMap(({ name, [field]: cause }) =>
      cause === undefined ? [] : { name, cause: truncateWithEllipsis(cause, MAX_CAUSE_LENGTH) },
    ),
  );
  const groups = new Map<string, string[]>();
  let [length, omitted] = [0, 0];
  for (const { name, cause } of notes) {
    length += `${name}, ${groups.has(cause) ? '' : `: ${cause}`}`.length;
    if (length > MAX_NOTES_LENGTH) omitted += 1;
    else groups.set(cause, [...(groups.get(cause) ?? []), name]);
  }
  const named = [...groups].map(([cause, names]) => `${names.join(', ')}: ${cause}`);
  return omitted === 0 ? named : [...named, `and ${omitted} more`];
}
