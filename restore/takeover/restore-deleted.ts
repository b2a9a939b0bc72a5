/**
 * Restores what the old site has deleted within the last days: plans, their workflows, and the runs that were in effect
 * (S10.14). None of these starts anything. A spec that exists here stays.
 */
import { isRealRun } from '../../api/plan/effects/recorded.js';
import {
  hasStarted,
  isOpenRun,
  listPartLinks,
  parentLinkOf,
  priorStateOwnerOf,
} from '../../api/plan/runs/links.js';
import { isRevertedOrReversed } from '../../api/plan/runs/reversal.js';
import type { DRPlan, DRPlanExecution } from '../../api/plan/types.js';
import { hasEffects } from '../../api/plan/undo/effects.js';
import type { KubeObject } from '../../kube/object.js';
import {
  objectRecordId,
  readExecutionTags,
  type RecordCategory,
  type RecordName,
} from '../../runtime/journal/names.js';
import { hasNoHistory, stripServerFields } from '../restorable.js';
import { createCatalog, listDeletedRecords, type Catalog, type CatalogSource } from './catalog.js';
import { describeObject, restorePlanStates } from './restore-definitions.js';
import { restoreRuns } from './restore-runs.js';
import type { Restorer } from './restorer.js';
import type { Survey } from './survey.js';
import { listSnapshotRecords } from './urgent-runs.js';

/** @param restorer has the UIDs of the executions that are restored already */
export async function restoreDeleted(
  source: CatalogSource,
  restorer: Restorer,
  survey: Survey,
  now: string,
): Promise<{ restored: string[]; problems: string[] }> {
  const catalog = withDeletedRecords(createCatalog(source, survey.catalog.names, { isFixed: false }));
  const listGone = (category: RecordCategory): RecordName[] =>
    [...catalog.current(category).values()].filter(({ id }) => !survey.catalog.current(category).has(id));
  const created: KubeObject[] = [];
  for (const category of ['drplans', 'drworkflows'] as const)
    await restorer.each(
      `deleted ${category}`,
      await catalog.readAll<KubeObject>(listGone(category)),
      async (object) => {
        if ((await restorer.create(stripServerFields(object))) !== undefined) created.push(object);
      },
    );

  const deletedPlans = await catalog.readAll<DRPlan>(listDeletedRecords(catalog, 'drplans'));
  const runs = await readRunsInEffect(catalog, listRestorableRuns(survey.catalog), [
    ...deletedPlans.flatMap((plan) => listNamedRuns(plan, { withHistory: true })),
    ...survey.plans.flatMap((plan) => listNamedRuns(plan, { withHistory: false })),
  ]);
  const owners = new Set([...runs.values()].map(priorStateOwnerOf));
  const set = {
    executions: [...runs.keys()],
    snapshots: [...runs.values()].flatMap((run) => listSnapshotRecords(catalog, run)),
    priorState: [...catalog.current('prior-state').values()].filter(({ tags }) => owners.has(tags[0] ?? '')),
  };
  await restoreRuns(restorer, { catalog, urgent: new Map() }, set, [...restorer.uids.values()]);
  // A plan that was applied again at the old site keeps its state, because as Executed it would refuse the next failover.
  const plans = await catalog.readAll<DRPlan>(listGone('drplans'));
  await restorePlanStates(restorer, { plans }, { hasRunHere: (status) => !hasNoHistory(status), now });
  return {
    restored: [
      ...created,
      ...[...runs.values()].filter(({ metadata }) => restorer.uids.has(metadata.uid ?? '')),
    ].map(describeObject),
    problems: [...restorer.failures, ...restorer.collisions, ...catalog.damage],
  };
}

/** A view in which the newest record of a deleted object counts, unless another object has its name. */
function withDeletedRecords(catalog: Catalog): Catalog {
  const merged = new Map<RecordCategory, ReadonlyMap<string, RecordName>>();
  return {
    ...catalog,
    current(category) {
      const records =
        merged.get(category) ??
        new Map([
          ...listDeletedRecords(catalog, category).map((record) => [record.id, record] as const),
          ...catalog.current(category),
        ]);
      merged.set(category, records);
      return records;
    },
  };
}

/** By UID. A run that was copied on its deletion counts only with its last copy, which may exist or be reverted. */
function listRestorableRuns(catalog: Catalog): Map<string, RecordName> {
  const live = catalog.current('drplanexecutions');
  const existing = new Set([...live.values()].map((record) => readExecutionTags(record).origin));
  const orderOf = ({ name, version }: RecordName): string =>
    `${name.split('/')[0]}/${version.padStart(20, '0')}`;
  const deleted = listDeletedRecords(catalog, 'drplanexecutions').sort((a, b) =>
    orderOf(a) < orderOf(b) ? -1 : 1,
  );
  const last = new Map(deleted.map((record) => [readExecutionTags(record).origin, record]));
  const lastOfName = new Map(deleted.map((record) => [record.id, record]));
  return new Map(
    [...last]
      .filter(
        ([origin, record]) =>
          !existing.has(origin) && !live.has(record.id) && lastOfName.get(record.id) === record,
      )
      .map(([, record]) => [readExecutionTags(record).uid, record]),
  );
}

/** @param options.withHistory false for a plan that exists, because retention has deleted its older runs on purpose */
function listNamedRuns({ status = {} }: DRPlan, { withHistory }: { withHistory: boolean }): string[] {
  const { executedBy, unrevertedAttempts = [], executionHistory = [] } = status;
  const reverted = new Set(
    executionHistory.flatMap(({ phase, revertOf }) => (phase === 'Succeeded' ? revertOf : [])),
  );
  return [executedBy, ...unrevertedAttempts, ...(withHistory ? executionHistory : [])]
    .flatMap((link) => link?.uid ?? [])
    .filter((uid) => !reverted.has(uid));
}

/** The named runs that are in effect, with the earlier parts of their chains and their nested runs. */
async function readRunsInEffect(
  catalog: Catalog,
  records: ReadonlyMap<string, RecordName>,
  named: readonly string[],
): Promise<Map<RecordName, DRPlanExecution>> {
  const runs = new Map<RecordName, DRPlanExecution>();
  const add = async (
    record: RecordName | undefined,
    isWanted: (run: DRPlanExecution) => boolean,
  ): Promise<void> => {
    if (record === undefined || runs.has(record)) return;
    const [run] = await catalog.readAll<DRPlanExecution>([record]);
    if (run !== undefined && hasStarted(run) && isWanted(run)) runs.set(record, run);
  };
  for (const uid of named) await add(records.get(uid), isInEffect);
  for (const run of runs.values()) {
    for (const link of [...listPartLinks(run), run.status?.continuedBy])
      await add(records.get(link?.uid ?? ''), () => true);
    for (const record of records.values())
      if (readExecutionTags(record).parent === objectRecordId(run.metadata))
        await add(record, (nested) => parentLinkOf(nested)?.uid === run.metadata.uid);
  }
  return runs;
}

const isInEffect = (run: DRPlanExecution): boolean =>
  isRealRun(run) &&
  !isRevertedOrReversed(run) &&
  (isOpenRun(run) || run.status?.phase === 'Succeeded' || hasEffects(run.status));
