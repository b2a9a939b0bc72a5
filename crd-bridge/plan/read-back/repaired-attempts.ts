/** Finds the earlier attempts that someone has repaired by hand, which a revert must not undo again (S5.63). */
import { findRoute } from '../../../api/plan/effects/recorded.js';
import { countUnlisted } from '../../../api/plan/read-back/readings.js';
import type { Reading } from '../../../api/plan/read-back/types.js';
import { isPassive, mayHaveEffect } from '../../../api/plan/undo/action-effect.js';
import { listPlacedActions, type PlacedAction } from '../../../api/plan/undo/placed-actions.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { refOf } from '../../core/object-ref.js';
import type { DrDeps } from '../types.js';
import { readBack, type ReadBackDeps } from './request.js';
import { listSilent, listWithNested } from './subjects.js';

/** A revert starts that much later at most, if a target is silent. */
const LIMIT_MS = 4000;

/** An object that could not be read, or that has a third value, is no evidence of a repair. */
const showsRepair = (readings: readonly Reading[]): boolean =>
  readings.some(({ result }) => result === 'Undone') &&
  readings.every(
    ({ result, isPartial }) => result === 'Ignored' || (result === 'Undone' && isPartial !== true),
  );

/**
 * Returns the repaired attempts and the runs nested in them.
 *
 * @param newer the executions that ran on top of the attempts
 */
export async function findRepairedRuns(
  deps: ReadBackDeps,
  attempts: readonly DRPlanExecution[],
  { newer, occasion }: { newer: readonly DRPlanExecution[]; occasion: string },
): Promise<DRPlanExecution[]> {
  // Read-back cannot see a request, so one counts only if a newer run has repeated it and will undo it.
  const repeated = new Set(newer.flatMap(listRequests));
  const families = (await Promise.all(attempts.map((attempt) => readFamily(deps, attempt)))).filter(
    (family) => family.flatMap(listRequests).every((request) => repeated.has(request)),
  );
  if (families.length === 0) return [];
  const readings = await readBack(deps, {
    subjects: [...newer, ...families.flat()].map((execution) => ({ execution })),
    occasion: `attempts ${occasion}`,
    expects: 'found',
    limitMs: LIMIT_MS,
    silent: newer.flatMap((run) => listSilent(run) ?? []),
  });
  if (countUnlisted(readings) > 0) return [];
  const readingsOf = ({ metadata }: DRPlanExecution): Reading[] =>
    readings.listed.filter(({ execution }) => execution === metadata.name);
  return families.filter((family) => showsRepair(family.flatMap(readingsOf))).flat();
}

const readFamily = async (deps: ReadBackDeps, run: DRPlanExecution): Promise<DRPlanExecution[]> =>
  (await listWithNested(deps, run)).map(({ execution }) => execution);

const listEffects = ({ status }: DRPlanExecution): PlacedAction[] =>
  listPlacedActions(status?.stageStatuses ?? []).filter((action) => mayHaveEffect(action.status));

const listRequests = (run: DRPlanExecution): string[] =>
  listEffects(run)
    .filter(({ status }) => !isPassive(status) && findRoute(status) === 'request')
    .map(({ path }) => `${run.spec.planRef} ${path}`);

/** Records the actions of repaired attempts as undone, so that the nested reverts and every later one agree. Workspaces and placements stay. */
export async function recordRepairedAttempts(
  deps: ReadBackDeps & Pick<DrDeps, 'writer'>,
  target: DRPlanExecution,
  attempts: readonly DRPlanExecution[],
  occasion: string,
): Promise<void> {
  // An undo that has begun may have left actions to the attempts.
  if (attempts.length === 0 || (target.status?.undone ?? []).length > 0) return;
  const newer = await readFamily(deps, target);
  for (const run of await findRepairedRuns(deps, attempts, { newer, occasion })) {
    const isSettled = ({ status }: PlacedAction): boolean =>
      isPassive(status) || ['object', 'request'].includes(findRoute(status) ?? '');
    const positions = listEffects(run)
      .filter(isSettled)
      .map(({ position }) => position);
    await deps.writer.status(
      deps.caches.executions,
      refOf(run),
      ({ status }) => status && { ...status, undone: [...new Set([...(status.undone ?? []), ...positions])] },
    );
    deps.log.info(
      { namespace: run.metadata.namespace, execution: run.metadata.name },
      'an attempt was repaired by hand',
    );
  }
}
