/**
 * A custom rollback restores the original state, whereas an automatic undo restores what its own run found. After a second
 * attempt, a revert would thus lift a fence while the workload that the first attempt started still runs (S5.65).
 */
import { isDeepStrictEqual } from 'node:util';
import type { Write } from '../../../api/plan/effects/writes.js';
import { isOpenRun } from '../../../api/plan/runs/links.js';
import { findRoot } from '../../../api/plan/runs/relations.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { isFencedDrill } from '../drill/result.js';
import { keepInEffect, listObjectKeys, listRepeatedRuns, listUnrevertedFamily } from './attempts.js';
import { describeRun, loadRuns, type EffectDeps } from './load.js';

/**
 * Finds the rollbacks of a run that the revert of an earlier attempt sends too, in the right order.
 *
 * @param isNested whether the run is reverted as a part of its outer run
 * @returns the name of that attempt, by position
 * @throws KubeError
 */
export async function findRollbacksOfAttempts(
  deps: EffectDeps,
  target: DRPlanExecution,
  snapshot: Snapshot,
  isNested: boolean,
): Promise<Map<string, string>> {
  const { caches } = deps;
  const root = isNested ? findRoot<DRPlanExecution>(caches.graph, target) : target;
  const left = new Map<string, string>();
  if (isOpenRun(root) || isFencedDrill(target.status)) return left;
  const attempts = await keepInEffect(deps, listRepeatedRuns(deps, root));
  if (attempts.every((attempt) => listObjectKeys(caches, attempt).length === 0)) return left;
  const { writes } = describeRun(target, snapshot);
  const runs = attempts
    .flatMap((attempt) => listUnrevertedFamily(caches, attempt))
    .filter(({ spec }) => spec.planRef === target.spec.planRef);
  for (const attempt of await loadRuns(deps, runs))
    for (const { position } of writes.filter(({ isUndo }) => isUndo))
      if (isDeepStrictEqual(describeRollback(writes, position), describeRollback(attempt.writes, position)))
        left.set(position, attempt.run.metadata.name);
  return left;
}

const describeRollback = (writes: readonly Write[], at: string): unknown[] =>
  writes
    .filter(({ isUndo, position }) => isUndo && position === at)
    .map(({ action, target, fields, body }) => ({ action, target, fields, body }));
