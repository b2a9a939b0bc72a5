import { sameJson } from '../../../api/core/documents/json-diff.js';
import { movePlanName } from '../../../api/plan/application/moves.js';
import { listNewMoves, recordMove, type MoveRecord } from '../../../api/plan/application/runs.js';
import type { DRApplication } from '../../../api/plan/application/schema.js';
import { isOpenRun } from '../../../api/plan/runs/links.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { refOf } from '../../core/object-ref.js';
import { readLiveExecution } from '../executions.js';
import { readLivePlan } from '../start/find-plan.js';
import type { DrDeps } from '../types.js';
import { listOwnedPlans } from './owned.js';

export type MoveDeps = Pick<DrDeps, 'caches' | 'kube' | 'writer'>;

/** The cache has only stubs of finished executions. */
async function readRun(
  { caches, kube }: MoveDeps,
  namespace: string,
  { name, uid }: MoveRecord,
): Promise<DRPlanExecution | undefined> {
  const cached = caches.executions.get(namespace, name);
  const run =
    cached !== undefined && isOpenRun(cached) ? cached : await readLiveExecution(kube, namespace, name);
  return run?.metadata.uid === uid ? run : undefined;
}

/** An execution that gives the lock back before its run starts leaves no entry. A stale cache lacks that entry too. */
async function hasLeftHistory(deps: MoveDeps, application: DRApplication): Promise<boolean> {
  const { metadata, spec, status: { move } = {} } = application;
  const isListed = (plan: DRPlan | undefined): boolean =>
    plan?.status?.executionHistory?.some(({ name }) => name === move?.execution) === true;
  if (move?.running !== true || listOwnedPlans(deps, application).some(isListed)) return false;
  const live = spec.sites.map((site) =>
    readLivePlan(deps, metadata.namespace ?? '', movePlanName(metadata.name, site)),
  );
  return !(await Promise.all(live)).some(isListed);
}

/**
 * Brings the active site and `status.move` up to the histories of the two plans (O13.6).
 *
 * @returns the application with that status, unless it has been deleted
 */
export async function followMoves(
  deps: MoveDeps,
  application: DRApplication,
): Promise<DRApplication | undefined> {
  const { namespace = '' } = application.metadata;
  const { move } = application.status ?? {};
  const isWithdrawn = await hasLeftHistory(deps, application);
  const plans = listOwnedPlans(deps, application);
  const runs = new Map<string | undefined, DRPlanExecution | undefined>();
  for (const record of listNewMoves(application, plans))
    runs.set(record.uid, await readRun(deps, namespace, record));
  const result = await deps.writer.status(deps.caches.applications, refOf(application), (current) => {
    let { status = {} } = current;
    for (const record of listNewMoves(current, plans).filter(({ uid }) => runs.has(uid)))
      status = recordMove({ ...current, status }, record, runs.get(record.uid));
    return isWithdrawn && sameJson(status.move, move)
      ? { ...status, move: { ...move, running: undefined } }
      : status;
  });
  return result.kind === 'gone' ? undefined : result.object;
}
