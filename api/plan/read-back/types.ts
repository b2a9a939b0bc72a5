/** What is read back from the targets of a run (S14). Workflow code imports this file. */
import type { WriteEnd } from '../effects/ends.js';
import type { ActionOutputs, ParamOverride } from '../types.js';
import type { RecordedContents } from '../undo/contents.js';

/** An action that has written objects. */
export interface WritingAction extends Pick<ActionOutputs, 'priorRef' | 'created'> {
  /** The name of its execution. */
  execution: string;
  at: string;
  name: string;
  overrides?: ParamOverride[] | undefined;
  /** It may not have reached all its objects. */
  isUnfinished?: true | undefined;
  /** It belongs to an earlier attempt, and counts only for what the run has requested again. */
  isEarlierAttempt?: true | undefined;
  /** No undo touches it, because it is in a `finally` stage. */
  staysInEffect?: true | undefined;
  isUndone?: true | undefined;
  /** Only ask whether its target answers or, with `priorRef`, whether its applications can return. It has a reading only if not. */
  isProbe?: true | undefined;
  /** A check that has passed, and is evaluated once more. */
  isCheck?: true | undefined;
  /** The cluster that Drover was in when the action ran, if it has moved since. */
  ranIn?: string | undefined;
  /** Its writes that other runs have ended. */
  ends?: WriteEnd[] | undefined;
  /** For the forecast of a revert, if it has created a Namespace or CRD. */
  contents?: RecordedContents | undefined;
}

export const UNDO_FORECASTS = [
  'Conflict',
  'Delete',
  'Leave',
  'NotChecked',
  'Recreate',
  'Restore',
  'Rollback',
  'Nothing',
] as const;
export type UndoForecast = (typeof UNDO_FORECASTS)[number];

/** How an object compares with one action's write. Its texts have paths, never values. */
export interface Comparison {
  /** `Ignored`: a later write, a controller or a TTL accounts for the object. */
  result: 'Holds' | 'Undone' | 'Changed' | 'NotChecked' | 'Ignored';
  /** Follows the object's name, or gives the cause of `NotChecked`. */
  detail?: string | undefined;
  /** A started workload is at zero, a stopped one runs, a created object is lost, or a Subscription is not deployed. */
  endsRecovery?: true | undefined;
  /** The object has the write, so repeating it would not help, and a later action still can. */
  isUndeployed?: true | undefined;
  /** Running the action again would overwrite a later write, or would spare this object. */
  isUnrepeatable?: true | undefined;
  /** The old site may run or write again without this write. */
  mayFence?: true | undefined;
  /** For a catch-up: what `Holds` shows about the new site. */
  shows?: 'readyWorkload' | 'passedCheck' | 'stoppedWorkload' | undefined;
  /** `Undone` is true of only some of the fields. */
  isPartial?: true | undefined;
  undo?:
    | {
        forecast: UndoForecast;
        detail?: string | undefined;
        canOverwrite?: true | undefined;
        unaccepted?: string[] | undefined;
      }
    | undefined;
}

export interface Reading extends Comparison, Pick<WritingAction, 'execution' | 'at' | 'name'> {
  /** Absent if the action's objects are unknown. */
  object?: string | undefined;
  /** For a catch-up: the host of the action's `target`. A probe that has failed has it only if that was silent. */
  cluster?: string | undefined;
}

export interface Readings {
  /** The most important ones. */
  listed: Reading[];
  /** Of all. */
  counts: Partial<Record<Comparison['result'], number>>;
}

/** A successful action whose writes, or those of its nested runs, are no longer in effect. */
export interface UndoneAction extends Pick<WritingAction, 'execution' | 'at'> {
  /** Names the object, and what has happened to it. */
  detail: string;
  /** Whether a run may repeat it without a user's decision. */
  isRepeatable: boolean;
  mayFence: boolean;
}

/** The part of a condition that depends on the readings. */
export interface ReadBackVerdict {
  status: 'True' | 'False' | 'Unknown';
  reason: string;
  message: string;
}
