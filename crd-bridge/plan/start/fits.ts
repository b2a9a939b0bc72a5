/** Checks in advance that a run and its revert fit within Temporal's payload limit. */
import { findDescriptor } from '../../../api/plan/actions/table.js';
import type { PlanRefusal } from '../../../api/plan/reasons.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { ActionStatus, DRPlanExecution, StageStatus } from '../../../api/plan/types.js';
import { MAX_STATUS_BYTES } from '../status/size-guard.js';
import { checkRunInputSize, compileWork } from './work.js';
import type { RunWork } from './work.js';
import { valuePlanOf } from '../../../api/plan/snapshot/snapshot.js';

/** Maximum size in bytes of an action in the run input, excluding its own strings. */
const ACTION_BYTES = 1024;
/** Maximum size in bytes of an action's outputs, if its type declares no limit. */
const OUTPUT_BYTES = 700;
/** An input whose estimate is below this size fits, so it does not need to be built and measured. */
const SMALL_INPUT_BYTES = 512 * 1024;

/**
 * Checks that Temporal will accept both a run of the plan and the revert of the completed run, because a run that
 * cannot be undone must not start (S6.10). Action outputs are not known yet. Those that custom rollbacks read are
 * counted at their maximum size. A revert omits the other outputs if they do not fit.
 *
 * @param snapshot a snapshot that compiles
 */
export function checkRunFitsPayloadLimit(snapshot: Snapshot): PlanRefusal | undefined {
  if (isSnapshotSmall(snapshot)) return undefined;
  const work = compileWork(snapshot, undefined);
  const tooLarge = checkRunInputSize(work);
  if (tooLarge !== undefined) return tooLarge;
  const { plan } = snapshot;
  const done: DRPlanExecution = {
    metadata: { name: plan.name, namespace: plan.namespace, uid: plan.uid },
    spec: { planRef: plan.name, operationType: 'Execute' },
    status: { phase: 'Succeeded', stageStatuses: work.statuses.map(markSucceeded) },
  };
  const revert = compileWork(snapshot, done);
  const more = estimateRollbackOutputBytes(revert) + valuePlanOf(snapshot).keptBytes;
  return checkRunInputSize(revert, { isForeseen: true, more });
}

/**
 * Returns the maximum total size of the outputs that rollbacks read. A revert carries each output once, and the total
 * cannot exceed the status size limit.
 */
function estimateRollbackOutputBytes({ input }: RunWork): number {
  const bytes = input.undo.flatMap((stage) => {
    const types = new Map<string, string>();
    const read = new Set<string>();
    for (const { at, input: action, outputs } of stage.steps) {
      types.set(`${at.workflow}/${action.name}`, action.type);
      for (const name of Object.keys(outputs)) read.add(`${at.workflow}/${name}`);
    }
    return [...read].map((key) => findDescriptor(types.get(key))?.outputBytes ?? OUTPUT_BYTES);
  });
  return Math.min(
    MAX_STATUS_BYTES,
    bytes.reduce((sum, one) => sum + one, 0),
  );
}

/** Whether a snapshot is small enough that its run is known to fit without compiling it. Nearly all are. */
export const isSnapshotSmall = (snapshot: Snapshot): boolean =>
  estimateMaxInputBytes(snapshot) < SMALL_INPUT_BYTES;

/** Returns an upper bound for the run input: the workflow and parameter text for each use, plus per-action overhead. */
function estimateMaxInputBytes({ plan, workflows, params }: Snapshot): number {
  const sizes = new Map(
    Object.entries(workflows).map(([key, { spec }]) => [
      key,
      JSON.stringify(spec).length + spec.actions.length * ACTION_BYTES,
    ]),
  );
  const given = JSON.stringify([plan.spec.globalParams ?? [], params]).length;
  const uses = plan.spec.stages.flatMap((stage) => stage.workflows);
  return uses.reduce((sum, { workflowRef, params: own }) => {
    const key = `${workflowRef.namespace || plan.namespace}/${workflowRef.name}`;
    return sum + (sizes.get(key) ?? 0) + given + JSON.stringify(own ?? []).length;
  }, JSON.stringify(plan.spec.stages).length);
}

function markSucceeded(stage: StageStatus): StageStatus {
  let order = 0;
  const action = (status: ActionStatus): ActionStatus => ({
    ...status,
    phase: 'Succeeded',
    effect: 'Done',
    round: 0,
    order: (order += 1),
  });
  return {
    ...stage,
    phase: 'Succeeded',
    workflowExecutions: (stage.workflowExecutions ?? []).map((workflow) => ({
      ...workflow,
      phase: 'Succeeded',
      actionStatuses: (workflow.actionStatuses ?? []).map(action),
    })),
  };
}
