/** The actions of an execution, as its continuation sees them. */
import type { UndoneAction } from '../../../api/plan/read-back/types.js';
import { hasUnknownEnd, mayLackLaterRuns } from '../../../api/plan/reasons/properties.js';
import type { ActionAddress, StageInput } from '../../../api/plan/snapshot/run.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { parsePosition } from '../../../api/plan/steering/request.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from '../../../api/plan/types.js';
import { listPlacedActions, type PlacedAction } from '../../../api/plan/undo/placed-actions.js';
import { formatActions } from '../../../api/plan/undo/revert-choices.js';
import { rejectStart } from '../../../api/plan/runs/start-rejected.js';
import { locateEffects } from '../status/locate-effects.js';
import type { NestedRun, RecordedAction, Treatment } from './treatment.js';
import type { Definitions } from '../../../api/plan/own-cluster-writes.js';

export interface ContinuationRequest {
  spec: DRPlanExecutionSpec;
  /** Undefined unless admission has verified the user. */
  requester: string | undefined;
  /** The bridge has created it, so it runs only the steps that it names, with their emergency settings (S9.22). */
  isAutomatic?: boolean;
  predecessor: DRPlanExecution;
  snapshot: Snapshot;
  /** The ID of the cluster in which it will run. */
  cluster: string;
  /** By the position of the Plan action. */
  nested?: ReadonlyMap<string, NestedRun>;
  /** The predecessor's writes that no longer hold. Admission has no time to read them back. */
  undone?: readonly UndoneAction[];
  /** For `--owed`: the writes of the whole recovery that no longer hold, as a phrase. Also unknown at admission. */
  undoneRecovery?: string | undefined;
  /** The plans that it may nest. */
  definitions?: Definitions;
}

export interface LocatedAction extends PlacedAction, RecordedAction {
  at: ActionAddress;
}

export interface OutlinedAction extends LocatedAction {
  treatment: Treatment;
}

export const isReopened = ({ treatment }: OutlinedAction): boolean =>
  treatment !== 'keep' && treatment !== 'skip';

export const locateActions = (
  { predecessor, snapshot, cluster, nested, undone }: ContinuationRequest,
  stages: readonly StageInput[],
): LocatedAction[] =>
  listPlacedActions(locateEffects(predecessor, snapshot, cluster)).map((placed) => {
    const { stage = -1, workflow = -1, action = -1 } = parsePosition(placed.position) ?? {};
    const input = stages[stage]?.workflows[workflow]?.actions[action];
    const { phase, reason } = placed.status;
    const use = predecessor.status?.stageStatuses?.[stage]?.workflowExecutions?.[workflow];
    const end = predecessor.status?.reason ?? '';
    const wasLostOpen = hasUnknownEnd(end) && use?.reason === 'Interrupted';
    // A lost continuation may have run a nested plan again, and leaves no mark on its action.
    const mayBeContinued = placed.type === 'Plan' && end === 'JournalGap';
    const hasFailed = phase === 'Failed' && reason !== 'Interrupted';
    const mayBeRetried =
      (hasFailed && (wasLostOpen || mayBeContinued || placed.status.unobserved === true)) ||
      // A plan that was undone starts again from its first step, so no continuation of it asks about its actions.
      (mayLackLaterRuns(end) && nested?.get(placed.position)?.hasUndoBegun === true);
    return input?.name === placed.name
      ? {
          ...placed,
          input,
          mayBeRetried,
          nested: nested?.get(placed.position),
          undone: undone?.find(({ at }) => at === placed.position),
          isInFinally: stages[stage]?.finally,
          at: { stage, workflow, action },
        }
      : rejectStart(
          'NotContinuable',
          `the status of execution "${predecessor.metadata.name}" lists ${formatActions([placed])}, which is not in its snapshot; run the plan again`,
        );
  });
