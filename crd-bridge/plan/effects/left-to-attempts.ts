/**
 * What several attempts have done is undone once, by the oldest of them (S5.65). Otherwise a newer attempt's undo would
 * lift a fence, or start the old site, while the workload that the oldest one started still runs.
 */
import { isDeepStrictEqual } from 'node:util';
import { rollbackOf } from '../../../api/plan/actions/action-defaults.js';
import { takesAllAttempts } from '../../../api/plan/effects/attempts.js';
import { listPlannedActions } from '../../../api/plan/effects/planned-actions.js';
import {
  isControllerKey,
  isObjectKey,
  planKeyOf,
  type WriteRoute,
} from '../../../api/plan/effects/recorded.js';
import { listWrites } from '../../../api/plan/effects/writes.js';
import { isOpenRun } from '../../../api/plan/runs/links.js';
import { hasRecovered } from '../../../api/plan/runs/owed-steps.js';
import { findRoot } from '../../../api/plan/runs/relations.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { RenderError } from '../../../api/plan/template/render-scope.js';
import { renderValue } from '../../../api/plan/template/render.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { listPlacedActions } from '../../../api/plan/undo/placed-actions.js';
import { isFencedDrill } from '../drill/result.js';
import { readLiveExecution } from '../executions.js';
import {
  listAttemptsBeneath,
  listWriteKeys,
  isInEffect,
  listUnrevertedFamily,
  runsWholePlan,
} from './attempts.js';
import { readSnapshot, toComparedRun, type EffectDeps } from './load.js';
import { isUnobserved } from '../../../api/plan/undo/action-effect.js';

/**
 * Finds the actions that a revert leaves to the revert of an earlier attempt.
 *
 * @returns the name of that attempt, by position
 * @throws KubeError
 */
export async function findActionsOfAttempts(
  deps: EffectDeps,
  revert: DRPlanExecution,
  target: DRPlanExecution,
  snapshot: Snapshot,
): Promise<Map<string, string>> {
  const { graph } = deps.caches;
  const request = findRoot<DRPlanExecution>(graph, revert);
  const isNested = request !== revert;
  const own = takesAllAttempts(revert) ? await listAttemptsBeneath(deps, target, isNested) : [];
  const root = findRoot<DRPlanExecution>(graph, target);
  const takesOuter =
    isNested && !isOpenRun(root) && [revert, request].some(({ spec }) => spec.allAttempts === true);
  const outer = takesOuter ? await listAttemptsBeneath(deps, root, false) : [];
  return findSharedActions(deps, [...own, ...outer], target, snapshot);
}

/** @param attempts newest first */
export async function findSharedActions(
  deps: EffectDeps,
  attempts: readonly DRPlanExecution[],
  target: DRPlanExecution,
  snapshot: Snapshot,
): Promise<Map<string, string>> {
  const { caches, kube } = deps;
  const left = new Map<string, string>();
  if (isFencedDrill(target.status)) return left;
  const own = describeUndos(target, snapshot, true);
  for (const { metadata, spec } of attempts.flatMap((attempt) => listUnrevertedFamily(caches, attempt))) {
    if (spec.planRef !== target.spec.planRef) continue;
    const attempt = await readLiveExecution(kube, metadata.namespace, metadata.name);
    const itsSnapshot = attempt && (await readSnapshot(deps, attempt));
    for (const [position, undo] of attempt && itsSnapshot ? describeUndos(attempt, itsSnapshot, false) : [])
      if (isDeepStrictEqual(undo, own.get(position))) left.set(position, metadata.name);
  }
  return left;
}

/** Describes, by position, the undos that two runs can share: equal rollbacks, and those of equal writes. */
function describeUndos(run: DRPlanExecution, snapshot: Snapshot, isNewer: boolean): Map<string, unknown> {
  const compared = toComparedRun(run, snapshot);
  const writes = listWrites(compared);
  const statuses = new Map(
    listPlacedActions(run.status?.stageStatuses ?? []).map((one) => [one.position, one.status]),
  );
  const undos = new Map<string, unknown>();
  for (const { position, action, scope } of listPlannedActions(compared)) {
    const isCustom = rollbackOf(action) !== undefined;
    const targets = writes
      .filter((write) => write.position === position && write.isUndo === isCustom)
      .map(({ target, fields, body }) => ({ name: action.name, target, fields, body }));
    const status = statuses.get(position);
    // The revert of a lost run leaves out what it may have done unobserved.
    if (status !== undefined && isUnobserved(status)) continue;
    const { phase, outputs } = status ?? {};
    // Only the run that has created an object deletes it.
    const isShared = phase === 'Succeeded' && !(isNewer && (outputs?.created ?? []).length > 0);
    try {
      if (isCustom && targets.length > 0)
        undos.set(position, [targets, renderValue(rollbackOf(action), scope)]);
      else if (!isCustom && isShared && action.resource !== undefined)
        undos.set(position, [targets, renderValue(action.resource, scope)]);
    } catch (error) {
      // It wrote the outputs of its own run.
      if (!(error instanceof RenderError)) throw error;
    }
  }
  return undos;
}

/**
 * Finds the run that is in effect while a new run of its plan starts. An upgrade builds on it instead.
 *
 * @param predecessor the run that the new one continues
 */
export async function findRunBeneath(
  deps: EffectDeps,
  run: DRPlanExecution,
  predecessor: DRPlanExecution | undefined,
): Promise<string | undefined> {
  const own = [run, predecessor].map((one) => one?.metadata.uid);
  for (const earlier of deps.caches.writes.walk(planKeyOf(run.metadata.namespace, run.spec.planRef))) {
    if (own.includes(earlier.metadata.uid)) continue;
    const hasState = listWriteKeys(deps.caches, earlier).some(
      (key) => isObjectKey(key) || isControllerKey(key),
    );
    // Without state, nothing shows that a request has ended, and it may have been a promotion.
    const lasting: WriteRoute[] = hasState ? ['object', 'controller'] : ['request'];
    const isBeneath = [earlier, run].every(runsWholePlan) && (await isInEffect(deps, earlier, lasting));
    if (isBeneath) return earlier.metadata.name;
    if (hasState || hasRecovered(earlier)) return undefined;
  }
  return undefined;
}
