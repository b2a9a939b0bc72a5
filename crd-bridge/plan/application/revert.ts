/** Finds what makes the revert of a move unsafe, so that the way back is the other plan (O13.7). */
import { formatTruncatedList } from '../../../api/core/text.js';
import { changesNothing } from '../../../api/plan/actions/action-defaults.js';
import { applyLosses, indexItems, isLive } from '../../../api/plan/application/losses.js';
import {
  findDestination,
  findOtherSite,
  findRestartedSite,
  findSiteState,
  movePlanName,
  runsWholeApplication,
} from '../../../api/plan/application/moves.js';
import { hasMovedData, hasMoveEffect } from '../../../api/plan/application/runs.js';
import type { DRApplication } from '../../../api/plan/application/schema.js';
import { formatRisk, type Risk } from '../../../api/plan/consent.js';
import { resolveBody } from '../../../api/plan/snapshot/snapshot.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { listPlacedActions, type PlacedAction } from '../../../api/plan/undo/placed-actions.js';
import type { DrDeps } from '../types.js';
import { findApplicationOf } from './owned.js';

const MAX_NAMED = 3;

const listAllStageActions = ({ status }: DRPlanExecution, stage: string): PlacedAction[] =>
  listPlacedActions(status?.stageStatuses ?? []).filter(({ path }) => path.startsWith(`${stage}/`));

const listStageActions = (run: DRPlanExecution, stage: string): PlacedAction[] =>
  listAllStageActions(run, stage).filter(({ position }) => run.status?.undone?.includes(position) !== true);

const listEffects = (run: DRPlanExecution, stage: string): PlacedAction[] =>
  listStageActions(run, stage).filter(({ status }) => hasMoveEffect(status));

/** Only a new survey shows whether the revert of such a run would move all of the application. */
export const hasStartedNewSite = (run: DRPlanExecution): boolean => listEffects(run, 'start').length > 0;

/** @returns undefined if a step has not recorded its objects */
function listMovedObjects(runs: readonly DRPlanExecution[], stage: 'stop' | 'start'): string[] | undefined {
  const lists = runs
    .flatMap((run) => listEffects(run, stage))
    .map(({ status }) => (status.phase === 'Succeeded' ? status.outputs?.resourceRefs : undefined));
  return lists.includes(undefined)
    ? undefined
    : lists.flatMap((list = []) => list.map(({ namespace, kind, name }) => `${namespace}/${kind}/${name}`));
}

/** @param runs the run to revert, and its earlier attempts */
function findIncompleteReturn(
  application: DRApplication,
  to: string,
  runs: readonly DRPlanExecution[],
): string | undefined {
  const { inventory, held = [], gaps = [] } = application.status ?? {};
  const from = findOtherSite(application, to);
  if (!runs.some(hasStartedNewSite)) return undefined;
  const items = inventory === undefined ? [] : [...indexItems(applyLosses(inventory, held))];
  const listOmitted = (moved: readonly string[] | undefined): string[] =>
    items.flatMap(([subject, item]) => (isLive(item) && moved?.includes(subject) === false ? subject : []));
  const left = listOmitted(listMovedObjects(runs, 'start'));
  if (left.length > 0)
    return `${formatTruncatedList(left, MAX_NAMED)} has started at ${to} since, and a revert would leave it there`;
  const lacking = gaps.filter(
    ({ site, reason }) => site === from && ['TwinMissing', 'MissingNamespace'].includes(reason),
  );
  if (lacking.length > 0)
    return `${from} lacks ${formatTruncatedList(
      lacking.map(({ subject }) => subject),
      MAX_NAMED,
    )}`;
  const state = findSiteState(application, from);
  if ((state !== 'Stopped' && state !== 'Running') || runsWholeApplication(application, from))
    return undefined;
  const stopped = listMovedObjects(runs, 'stop');
  const isStopDone = runs.some((run) =>
    listEffects(run, 'stop').some(({ status }) => status.phase === 'Succeeded'),
  );
  const idle = listOmitted(stopped ?? (isStopDone ? undefined : []));
  return idle.length > 0 || (stopped?.length === 0 && state === 'Stopped')
    ? `a revert starts only what its run has stopped, which leaves out ${formatTruncatedList(idle, MAX_NAMED) || 'everything'} at ${from}`
    : undefined;
}

export function listRevertRisks(
  deps: Pick<DrDeps, 'caches'>,
  target: DRPlanExecution,
  snapshot: Snapshot,
  attempts: readonly DRPlanExecution[],
): Risk[] {
  const { planRef } = target.spec;
  const plan = deps.caches.plans.get(target.metadata.namespace, planRef);
  const application = plan && findApplicationOf(deps, plan);
  const to = application && findDestination(application, planRef);
  if (application === undefined || to === undefined) return [];
  const from = findOtherSite(application, to);
  const toRisk = ({ path }: PlacedAction, refusal: string | undefined): Risk => ({
    entry: formatRisk('NoRollback', `${planRef}/${path}`),
    refusal,
  });
  const formatRun = (site: string): string =>
    `drover run ${movePlanName(application.metadata.name, site)} -n ${target.metadata.namespace}`;
  const withFailback = (cause: string | undefined): string | undefined =>
    cause && `${cause}, so fail back instead: ${formatRun(from)}`;
  const writes = ({ position, type, status }: PlacedAction): boolean => {
    const [stage = 0, workflow = 0, action = 0] = position.split('/').map(Number);
    return (
      hasMoveEffect(status) &&
      (type === 'Approval' || !changesNothing(resolveBody(snapshot, { stage, workflow, action }).action))
    );
  };
  const findStopRefusal = (runs: readonly DRPlanExecution[]): string | undefined => {
    const { activeSite, move } = application.status ?? {};
    // Otherwise nothing has moved, or the revert of a newer attempt has made these checks.
    if (activeSite !== to || move?.running === true) return undefined;
    const steps = runs.flatMap((run) =>
      ['data', 'start'].flatMap((stage) => listAllStageActions(run, stage)),
    );
    return steps.some(({ status }) => hasMoveEffect(status))
      ? withFailback(findIncompleteReturn(application, to, runs))
      : `${to} was the active site before this run, and a revert would make it ${from}, so finish the move instead: ${formatRun(to)}`;
  };
  const findDataRefusal = ({ position }: PlacedAction): string | undefined => {
    if (findRestartedSite(application) === from)
      return `the data had moved to ${to}, and ${from} has run again since; a revert keeps the data of ${from}, so check that it is the newer`;
    if (hasMovedData(target))
      return withFailback(
        `the data has moved to ${to}, and a revert would start ${from} without what was written since`,
      );
    // The other plan would copy incomplete data back. The steps of a workflow that has not ended can still be undone.
    const [stage = 0, workflow = 0] = position.split('/').map(Number);
    return target.status?.stageStatuses?.[stage]?.workflowExecutions?.[workflow]?.phase === 'Succeeded'
      ? `a part of the data has moved to ${to}, so finish the move instead: drover continue ${target.metadata.name} -n ${target.metadata.namespace}`
      : undefined;
  };
  const stop = listStageActions(target, 'stop').find(({ type }) => type === 'Workloads');
  return [
    ...listStageActions(target, 'data')
      .filter(writes)
      .map((step) => toRisk(step, findDataRefusal(step))),
    ...(stop === undefined ? [] : [toRisk(stop, findStopRefusal([target, ...attempts]))]),
  ];
}
