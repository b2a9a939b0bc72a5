/** Finds what makes the revert of a move unsafe, so that the way back is the other plan (O13.7). */
import { changesNothing } from '../../../api/plan/actions/action-defaults.js';
import {
  findDestination,
  findOtherSite,
  findSiteState,
  movePlanName,
} from '../../../api/plan/application/moves.js';
import { hasMoveEffect } from '../../../api/plan/application/runs.js';
import { formatRisk, type Risk } from '../../../api/plan/consent.js';
import { resolveBody } from '../../../api/plan/snapshot/snapshot.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { listPlacedActions, type PlacedAction } from '../../../api/plan/undo/placed-actions.js';
import type { DrDeps } from '../types.js';
import { findApplicationOf } from './owned.js';

const listStageActions = ({ status }: DRPlanExecution, stage: string): PlacedAction[] =>
  listPlacedActions(status?.stageStatuses ?? []).filter(
    ({ path, position }) => path.startsWith(`${stage}/`) && status?.undone?.includes(position) !== true,
  );

/** The Stop of a run that has started the new site without stopping the old one. Its undo would start nothing. */
export const findIdleStop = (run: DRPlanExecution): PlacedAction | undefined =>
  listStageActions(run, 'start').some(({ status }) => hasMoveEffect(status))
    ? listStageActions(run, 'stop').find(
        ({ type, status }) =>
          type === 'Workloads' && (status.phase !== 'Succeeded' || status.effect === 'None'),
      )
    : undefined;

export function listRevertRisks(
  deps: Pick<DrDeps, 'caches'>,
  target: DRPlanExecution,
  snapshot: Snapshot,
): Risk[] {
  const { planRef } = target.spec;
  const plan = deps.caches.plans.get(target.metadata.namespace, planRef);
  const application = plan && findApplicationOf(deps, plan);
  const to = application && findDestination(application, planRef);
  if (application === undefined || to === undefined) return [];
  const from = findOtherSite(application, to);
  const toRisk = ({ path }: PlacedAction, refusal: string | undefined): Risk => ({
    entry: formatRisk('NoRollback', `${planRef}/${path}`),
    refusal:
      refusal &&
      `${refusal}, so fail back instead: drover run ${movePlanName(application.metadata.name, from)} -n ${target.metadata.namespace}`,
  });
  const writes = ({ position, type, status }: PlacedAction): boolean => {
    const [stage = 0, workflow = 0, action = 0] = position.split('/').map(Number);
    return (
      hasMoveEffect(status) &&
      (type === 'Approval' || !changesNothing(resolveBody(snapshot, { stage, workflow, action }).action))
    );
  };
  const stop = findIdleStop(target);
  const isStopped = findSiteState(application, from) === 'Stopped';
  return [
    ...listStageActions(target, 'data')
      .filter(writes)
      .map((step) =>
        toRisk(
          step,
          `the data has moved to ${to}, and a revert would start ${from} without what was written since`,
        ),
      ),
    ...(stop === undefined
      ? []
      : [
          toRisk(
            stop,
            isStopped
              ? `nothing runs at ${from}, and a revert starts only what its run has stopped`
              : undefined,
          ),
        ]),
  ];
}
