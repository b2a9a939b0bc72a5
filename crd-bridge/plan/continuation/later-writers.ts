/** Keeps a catch-up from overwriting what a later run has done, such as fencing a site after its failback (S9.9). */
import type { PlanRefusal } from '../../../api/plan/reasons.js';
import { canonicalJson } from '../../../api/core/json.js';
import { isRealRun } from '../../../api/plan/effects/recorded.js';
import { startedAt } from '../../../api/plan/runs/links.js';
import { isRevertedOrReversed } from '../../../api/plan/runs/reversal.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { parametersAt, resolveBody, workflowAt } from '../../../api/plan/snapshot/snapshot.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { parsePosition } from '../../../api/plan/steering/request.js';
import { isFinished } from '../../../api/plan/undo/action-effect.js';
import { listPlacedActions, type PlacedAction } from '../../../api/plan/undo/placed-actions.js';
import { formatActions } from '../../../api/plan/undo/revert-choices.js';
import { readSnapshot, type EffectDeps } from '../effects/load.js';
import { isOwed, repeatsOwedStops } from '../../../api/plan/runs/owed-steps.js';
import { readLiveExecution } from '../executions.js';
import { findLaterWriter } from '../effects/query.js';
import { mayHaveActed } from '../status/stub.js';
import { catchesUp } from './catch-up.js';
import type { Succession } from './predecessor.js';

export async function checkLaterWriters(
  deps: EffectDeps,
  { execution: { spec }, predecessor }: Succession,
  snapshot: Snapshot,
): Promise<PlanRefusal | undefined> {
  if (!catchesUp({ predecessor })) return undefined;
  const isListed = ({ name, path, position }: PlacedAction, entries: readonly string[] = []): boolean =>
    entries.some((entry) => [name, path, position].includes(entry));
  const reopened = listPlacedActions(predecessor.status?.stageStatuses ?? []).filter((action) =>
    isFinished(action.status) && !(repeatsOwedStops(spec) && isOwed(action.status))
      ? isListed(action, spec.repeatActions)
      : !isListed(action, spec.skipActions),
  );
  for (const action of reopened.filter((one) => !isLogin(snapshot, one))) {
    const later =
      (await findLaterWriter(deps, predecessor, snapshot, action.position)) ??
      (await findMirroredRun(deps, predecessor, snapshot, action.position));
    if (later === undefined) continue;
    const writer = later.name === undefined ? 'a run in another namespace' : `execution "${later.name}"`;
    return {
      reason: 'NotContinuable',
      message: `${formatActions([action])} cannot run now, because ${writer} has since written ${later.subject}; if the step is still needed, do it by hand, then continue with --skip ${action.position}`,
    };
  }
  return undefined;
}

/**
 * A script does not show what it changes. A later run of the same workflow with its values exchanged has moved the other way.
 */
async function findMirroredRun(
  deps: EffectDeps,
  predecessor: DRPlanExecution,
  snapshot: Snapshot,
  position: string,
): Promise<{ name: string; subject: string } | undefined> {
  const { stage = 0, workflow = 0 } = parsePosition(position) ?? {};
  const own = describeUse(snapshot, { stage, workflow });
  const { namespace } = predecessor.metadata;
  const later = deps.caches.executions
    .list()
    .filter((run) => run.metadata.namespace === namespace && startedAt(run) > startedAt(predecessor))
    .filter((run) => isRealRun(run) && !isRevertedOrReversed(run) && mayHaveActed(run));
  for (const { metadata } of later) {
    const run = await readLiveExecution(deps.kube, namespace, metadata.name);
    const its = run && (await readSnapshot(deps, run));
    const uses = (its?.plan.spec.stages ?? []).flatMap(({ workflows }, index) =>
      workflows.flatMap((_, each) => (its ? describeUse(its, { stage: index, workflow: each }) : [])),
    );
    if (
      uses.some(
        ({ name, values, mapping }) => name === own.name && values === own.values && mapping !== own.mapping,
      )
    )
      return { name: metadata.name, subject: `the targets of workflow ${own.name}, in the other direction` };
  }
  return undefined;
}

function describeUse(
  snapshot: Snapshot,
  at: { stage: number; workflow: number },
): Record<'name' | 'values' | 'mapping', string> {
  const { values } = parametersAt(snapshot, at);
  const { namespace, name } = workflowAt(snapshot, at) ?? {};
  return {
    name: `${namespace}/${name}`,
    values: canonicalJson(Object.values(values).map(String).sort()),
    mapping: canonicalJson(values),
  };
}

/** Every run logs in at the same address, without overwriting anything. */
function isLogin(snapshot: Snapshot, { position, status }: PlacedAction): boolean {
  const { stage = 0, workflow = 0, action = 0 } = parsePosition(position) ?? {};
  const { secretOutputs } = resolveBody(snapshot, { stage, workflow, action }).action;
  return status.phase === 'Succeeded' && secretOutputs !== undefined;
}
