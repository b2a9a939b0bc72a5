/** How far each application has come on its way from one site, whose name is that of the topic (O10.19). */
import { GROUP, PLURALS } from '../../../../api/core/group.js';
import { listMovesFrom, listPlanKeys, planKeyOf } from '../../../../api/plan/application/group.js';
import { findStageOf, isApproval } from '../../../../api/plan/application/group-operations.js';
import type { Move } from '../../../../api/plan/application/next-move.js';
import { readMoveProgress } from '../../../../api/plan/application/progress.js';
import type { DRApplication } from '../../../../api/plan/application/schema.js';
import { listActionStatuses } from '../../../../api/plan/status-actions.js';
import { TOLERATED } from '../../../../api/plan/reasons/properties.js';
import { isAutomaticCatchUp } from '../../../../api/plan/runs/automatic-catch-up.js';
import { isCatchUp, listOwedSteps } from '../../../../api/plan/runs/owed-steps.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { listRunWaits } from '../../../../api/plan/view/waits.js';
import type { GroupRow, TopicMessage } from '../../protocol.js';
import { followCollection, toCollection, type Change } from '../cluster/follow.js';
import { toSlimRun } from '../cluster/slim-run.js';
import { requireApplications } from './applications.js';
import { merge } from './merge.js';
import { describeCause } from './runs.js';
import { shorten, toRowMessage, type TopicRequest } from './source.js';

const hasLeftOutStop = ({ status }: DRPlanExecution): boolean =>
  listActionStatuses(status?.stageStatuses).some(
    ({ type, reason }) => type === 'Workloads' && reason === TOLERATED,
  );

function toRow(move: Move): GroupRow {
  const { name, namespace = '' } = move.application.metadata;
  const { stage, run } = readMoveProgress(move);
  if (run === undefined) return { name, namespace, stage };
  // The application serves at its new site, whatever becomes of the stop of the old one.
  const isCatchingUp = stage === 'running' && (isCatchUp(run.status) || isAutomaticCatchUp(run));
  const waits = listRunWaits(run);
  const running = run.status?.stageStatuses?.find(({ phase }) => phase === 'Running');
  return {
    name,
    namespace,
    stage: isCatchingUp ? 'moved' : stage,
    run: run.metadata.name,
    owes: isCatchingUp || (stage === 'moved' ? listOwedSteps(run).length > 0 : hasLeftOutStop(run)),
    approvals: waits.filter(isApproval).map((wait) => findStageOf(run, wait) ?? ''),
    step: running?.name,
    message:
      waits[0] === undefined
        ? stage === 'moved'
          ? undefined
          : describeCause(run)
        : shorten(waits[0].message),
  };
}

const withoutInventory = ({ metadata, status, ...rest }: DRApplication): DRApplication => ({
  ...rest,
  metadata: { ...metadata, managedFields: undefined, annotations: undefined },
  status: { ...status, inventory: undefined },
});

function applyChange<T extends DRApplication | DRPlanExecution>(
  change: Exclude<Change<T>, { kind: 'unavailable' }>,
  mapOf: (object: T) => Map<string | undefined, T>,
): void {
  if (change.kind === 'deleted') mapOf(change.item).delete(change.item.metadata.uid);
  else
    for (const one of change.kind === 'all' ? change.items : [change.item])
      mapOf(one).set(one.metadata.uid, one);
}

export async function* streamGroup(request: TopicRequest): AsyncGenerator<TopicMessage> {
  requireApplications(request);
  const { user, topic, location, signal } = request;
  const address = { group: GROUP, plural: PLURALS.DRPlanExecution, namespace: topic.namespace, name: '' };
  const { collection } = await user.kinds.locate(user.api, address);
  const applications = new Map<string | undefined, DRApplication>();
  const runsByPlan = new Map<string, Map<string | undefined, DRPlanExecution>>();
  const owners = new Map<string, string | undefined>();
  /** The collections that have not been read since the start, or since an outage. */
  const unread = new Set([0, 1]);

  function runsOf(key: string): Map<string | undefined, DRPlanExecution> {
    if (!runsByPlan.has(key)) runsByPlan.set(key, new Map());
    return runsByPlan.get(key)!;
  }

  const toRows = (some: readonly DRApplication[]): [string, GroupRow][] =>
    listMovesFrom(some, topic.name).map((move) => {
      const [{ uid }, keys] = [move.application.metadata, listPlanKeys(move)];
      for (const key of keys) owners.set(key, uid);
      return [uid ?? '', toRow({ ...move, runs: keys.flatMap((key) => [...runsOf(key).values()]) })];
    });

  const changes = merge(
    followCollection(user.api, toCollection(location.collection, withoutInventory), signal),
    followCollection(user.api, toCollection(collection, toSlimRun), signal),
  );
  for await (const [source, change] of changes) {
    if (change.kind === 'unavailable') {
      unread.add(source);
      yield toRowMessage(change);
      continue;
    }
    if (change.kind === 'all') (source === 0 ? applications : runsByPlan).clear();
    if (source === 0) applyChange(change, () => applications);
    else applyChange(change, (run) => runsOf(planKeyOf(run)));
    if (change.kind === 'all') unread.delete(source);
    if (unread.size > 0) continue;
    if (change.kind === 'all' || (source === 0 && change.kind === 'deleted')) {
      yield toRowMessage({ kind: 'all', items: toRows([...applications.values()]) });
      continue;
    }
    const changed = applications.get(
      source === 0 ? change.item.metadata.uid : owners.get(planKeyOf(change.item)),
    );
    for (const item of toRows(changed === undefined ? [] : [changed]))
      yield toRowMessage({ kind: 'set', item });
  }
}
