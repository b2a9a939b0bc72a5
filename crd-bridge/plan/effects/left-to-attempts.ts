/**
 * What several attempts have done is undone once, by the oldest of them (S5.65). Otherwise a newer attempt's undo would
 * lift a fence, or start the old site, while the workload that the oldest one started still runs.
 */
import { isDeepStrictEqual } from 'node:util';
import { rollbackOf } from '../../../api/plan/actions/action-defaults.js';
import { takesAllAttempts } from '../../../api/plan/effects/attempts.js';
import { listPlannedActions } from '../../../api/plan/effects/planned-actions.js';
import { isControllerKey, isObjectKey, planKeyOf } from '../../../api/plan/effects/recorded.js';
import { listWrites } from '../../../api/plan/effects/writes.js';
import { isOpenRun, startedAt } from '../../../api/plan/runs/links.js';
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
import { isUnobserved, mayHaveEffect } from '../../../api/plan/undo/action-effect.js';
import { formatTarget } from '../../../api/plan/effects/targets.js';
import type { CachedExecution } from '../types.js';

/** The undos of a run that concern an earlier one. Each names that run, by position. */
interface SharedUndos {
  /** The earlier run has the same undo. */
  equal: Map<string, string>;
  /** A rollback could lift what the earlier run relies on, and it is not certain that the revert of that run replaces it. */
  contested: Map<string, string>;
}

/**
 * Finds the actions that a revert leaves to an earlier run. It starts only with consent for the contested ones.
 *
 * @throws KubeError
 */
export async function findActionsOfAttempts(
  deps: EffectDeps,
  revert: DRPlanExecution,
  target: DRPlanExecution,
  snapshot: Snapshot,
): Promise<SharedUndos> {
  const { graph } = deps.caches;
  const request = findRoot<DRPlanExecution>(graph, revert);
  const isNested = request !== revert;
  const own = takesAllAttempts(revert) ? await listAttemptsBeneath(deps, target, isNested) : [];
  const root = findRoot<DRPlanExecution>(graph, target);
  const takesOuter =
    isNested && !isOpenRun(root) && [revert, request].some(({ spec }) => spec.allAttempts === true);
  const outer = takesOuter ? await listAttemptsBeneath(deps, root, false) : [];
  const attempts = [...own, ...outer];
  if (attempts.length > 0 || isNested || !takesAllAttempts(revert) || hasRecovered(target))
    return findSharedActions(deps, attempts, target, snapshot);
  // The revert does not take a successful run of which only requests are left. A failed rerun has not repeated them all.
  const beneath = await findRunBeneath(deps, target, undefined);
  const { equal, contested } = await findSharedActions(deps, beneath ? [beneath] : [], target, snapshot);
  return { equal: new Map(), contested: new Map([...equal, ...contested]) };
}

/** @param attempts newest first */
export async function findSharedActions(
  deps: EffectDeps,
  attempts: readonly DRPlanExecution[],
  target: DRPlanExecution,
  snapshot: Snapshot,
): Promise<SharedUndos> {
  const { caches, kube } = deps;
  const shared: SharedUndos = { equal: new Map(), contested: new Map() };
  if (attempts.length === 0 || isFencedDrill(target.status)) return shared;
  const own = describeUndos(target, snapshot, true);
  for (const { metadata, spec } of attempts.flatMap((attempt) => listUnrevertedFamily(caches, attempt))) {
    if (spec.planRef !== target.spec.planRef) continue;
    const attempt = await readLiveExecution(kube, metadata.namespace, metadata.name);
    const itsSnapshot = attempt && (await readSnapshot(deps, attempt));
    for (const theirs of attempt && itsSnapshot ? describeUndos(attempt, itsSnapshot, false) : []) {
      // The plan may have been edited between the attempts, which moves or renames its actions.
      const mine =
        own.find(({ path }) => path === theirs.path) ??
        own.find((one) => hasSubjectOf(one, theirs) && isDeepStrictEqual(one.undo, theirs.undo));
      if (mine === undefined) continue;
      if (isDeepStrictEqual(mine.undo, theirs.undo)) shared.equal.set(mine.position, metadata.name);
      else if (theirs.isBuiltOn && hasSubjectOf(mine, theirs))
        shared.contested.set(mine.position, metadata.name);
    }
  }
  for (const position of shared.equal.keys()) shared.contested.delete(position);
  return shared;
}

interface Undo {
  position: string;
  path: string;
  /** Equal in two runs if one undo serves both. */
  undo: unknown;
  /** What an action with a rollback has changed, without the query of a URL. */
  subjects: string[];
  /** The run has changed something after this action. */
  isBuiltOn: boolean;
}

const hasSubjectOf = (one: Undo, other: Undo): boolean =>
  one.subjects.some((subject) => other.subjects.includes(subject));

/** Describes the undos that two runs can share: rollbacks, and those of writes. */
function describeUndos(run: DRPlanExecution, snapshot: Snapshot, isNewer: boolean): Undo[] {
  const compared = toComparedRun(run, snapshot);
  const writes = listWrites(compared);
  const placed = listPlacedActions(run.status?.stageStatuses ?? []);
  const indexes = new Map(placed.map(({ position }, index) => [position, index]));
  const changing = new Set(writes.filter((one) => !one.isUndo && !one.isFinally).map((one) => one.position));
  const last = placed.findLastIndex(
    ({ position, type, status }) => mayHaveEffect(status) && (changing.has(position) || type === 'Plan'),
  );
  return listPlannedActions(compared).flatMap(({ position, action, scope }): Undo[] => {
    const index = indexes.get(position) ?? -1;
    const { path, status } = placed[index] ?? {};
    // The revert of a lost run leaves out what it may have done unobserved.
    if (path === undefined || status === undefined || isUnobserved(status)) return [];
    const rollback = rollbackOf(action);
    const own = writes.filter((write) => write.position === position);
    const targets = own
      .filter(({ isUndo }) => isUndo === (rollback !== undefined))
      .map(({ target, fields, body }) => ({ target, fields, body }));
    const common = { position, path, isBuiltOn: index < last };
    try {
      if (rollback === undefined) {
        // Only the run that has created an object deletes it.
        const isShared =
          status.phase === 'Succeeded' && !(isNewer && (status.outputs?.created ?? []).length > 0);
        return isShared && action.resource !== undefined
          ? [{ ...common, undo: [action.name, targets, renderValue(action.resource, scope)], subjects: [] }]
          : [];
      }
      const { name: _n, timeout: _t, totalTimeout: _o, retryPolicy: _r, ...effect } = rollback;
      const subjects = own
        .filter(({ isUndo }) => !isUndo)
        .map(({ target }) => formatTarget(target).replace(/\?.*/, ''));
      return targets.length > 0 ? [{ ...common, undo: [targets, renderValue(effect, scope)], subjects }] : [];
    } catch (error) {
      // It wrote the outputs of its own run.
      if (error instanceof RenderError) return [];
      throw error;
    }
  });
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
): Promise<CachedExecution | undefined> {
  const own = [run, predecessor].map((one) => one?.metadata.uid);
  for (const earlier of deps.caches.writes.walk(planKeyOf(run.metadata.namespace, run.spec.planRef))) {
    if (own.includes(earlier.metadata.uid) || (!isOpenRun(run) && startedAt(earlier) > startedAt(run)))
      continue;
    const hasState = listWriteKeys(deps.caches, earlier).some(
      (key) => isObjectKey(key) || isControllerKey(key),
    );
    if (
      [earlier, run].every(runsWholePlan) &&
      (await isInEffect(deps, earlier, ['object', 'controller', 'request']))
    )
      return earlier;
    if (hasState || hasRecovered(earlier)) return undefined;
  }
  return undefined;
}
