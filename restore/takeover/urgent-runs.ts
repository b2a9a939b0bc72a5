/** Finds the executions that a takeover restores first, and concludes the interrupted ones among them (S10.6). */
import { LABELS } from '../../api/core/group.js';
import { positionLabel, snapshotPartName } from '../../api/plan/naming.js';
import { createRunGraph } from '../../api/plan/runs/graph.js';
import {
  earlierExecutionOf,
  hasStarted,
  isOpenRun,
  listReferencedExecutions,
  parentNameOf,
} from '../../api/plan/runs/links.js';
import { compileRun } from '../../api/plan/snapshot/compile.js';
import type { StageInput } from '../../api/plan/snapshot/run.js';
import { decodeSnapshot } from '../../api/plan/snapshot/snapshot.js';
import type { DRPlan, DRPlanExecution } from '../../api/plan/types.js';
import type { PlacedAction } from '../../api/plan/undo/placed-actions.js';
import {
  applyToEarlierRun,
  concludeInterruptedRun,
  findLastStatus,
  hasCompleteRecords,
  type InterruptedRun,
} from './recovery/interrupted-run.js';
import { objectRecordId, readExecutionTags, type RecordName } from '../../runtime/journal/names.js';
import type { RunRecord } from '../../workflows/plan/contract/journal.js';
import type { Catalog } from './catalog.js';
import { markUnseenContinuations } from './unseen-continuations.js';

/** By record ID. */
export type ExecutionsById = Map<string, DRPlanExecution>;

/** Open executions, the last run of each plan unless it succeeded, and all that belong to those. */
export async function readUrgentRuns(catalog: Catalog, plans: readonly DRPlan[]): Promise<ExecutionsById> {
  const records = [...catalog.current('drplanexecutions').values()];
  const wanted = new Set(records.filter((record) => readExecutionTags(record).isOpen).map(({ id }) => id));
  for (const {
    metadata: { namespace },
    status,
  } of plans) {
    const [last] = status?.executionHistory ?? [];
    if (last !== undefined && last.phase !== 'Succeeded')
      wanted.add(objectRecordId({ namespace, name: last.name }));
  }
  const found: ExecutionsById = new Map();
  for (let count = -1; count < found.size;) {
    count = found.size;
    const next = records.filter(
      (record) =>
        !found.has(record.id) && (wanted.has(record.id) || found.has(readExecutionTags(record).parent ?? '')),
    );
    for (const execution of await catalog.readAll<DRPlanExecution>(next)) {
      const { metadata } = execution;
      const status = isOpenRun(execution)
        ? findLastStatus(execution, await readRunRecords(catalog, execution))
        : execution.status;
      found.set(objectRecordId(metadata), { ...execution, status });
      for (const name of listReferencedExecutions(execution))
        wanted.add(objectRecordId({ ...metadata, name }));
    }
  }
  return found;
}

export const isUnstartedContinuation = (execution: DRPlanExecution): boolean =>
  execution.spec.continueExecutionRef !== undefined && !hasStarted(execution);

const readRunRecords = (catalog: Catalog, { metadata }: DRPlanExecution): Promise<RunRecord[]> =>
  catalog.readAll(catalog.all('attempts').filter(({ id }) => id === metadata.uid));

export function listSnapshotRecords(
  catalog: Catalog,
  { metadata: { namespace }, status }: DRPlanExecution,
): RecordName[] {
  const parts: RecordName[] = [];
  for (;;) {
    const name = snapshotPartName(status?.snapshotRef?.name ?? '', parts.length);
    const part = catalog.current('snapshots').get(objectRecordId({ namespace, name }));
    if (part === undefined) return parts;
    parts.push(part);
  }
}

async function readStageInputs(
  catalog: Catalog,
  execution: DRPlanExecution,
): Promise<StageInput[] | undefined> {
  const parts = await catalog.readAll<{ data: unknown }>(listSnapshotRecords(catalog, execution));
  try {
    const compiled = compileRun({
      snapshot: decodeSnapshot(
        parts.map(({ data }) => data),
        execution.status?.snapshotRef?.digest ?? '',
      ),
    });
    return compiled.ok ? compiled.stages : undefined;
  } catch {
    // The run then counts as one with gaps, and its continuation names the snapshot.
    return undefined;
  }
}

/**
 * Gives every open execution its final status, in place.
 *
 * @returns those executions, each with the undo steps that are in doubt
 */
export async function concludeUrgentRuns(
  catalog: Catalog,
  executions: ExecutionsById,
  { now, mayHaveGaps }: { now: string; mayHaveGaps: () => boolean },
): Promise<Map<DRPlanExecution, PlacedAction[]>> {
  const findEarlier = ({ metadata, spec }: DRPlanExecution): DRPlanExecution | undefined =>
    executions.get(objectRecordId({ ...metadata, name: earlierExecutionOf(spec) ?? '' }));
  const interrupted = new Set([...executions.values()].filter(isOpenRun));
  // Its parent creates it again under the same name.
  for (const [id, one] of executions)
    if (isOpenRun(one) && !hasStarted(one) && parentNameOf(one) !== undefined) executions.delete(id);
  const open = [...executions.values()].filter(isOpenRun);
  const concluded = new Map<DRPlanExecution, PlacedAction[]>();
  for (const execution of open) {
    const run = {
      execution,
      records: await readRunRecords(catalog, execution),
      inputs: await readStageInputs(catalog, execution),
      forward: findEarlier(execution)?.status?.stageStatuses,
      hasDamage: catalog.damage.size > 0,
    };
    const { status, undoInDoubt = [] } = concludeInterruptedRun(
      withoutIdleIntents(run, [...executions.values()]),
      now,
    );
    execution.status = status;
    concluded.set(execution, undoInDoubt);
  }
  for (const later of open) {
    const earlier = findEarlier(later);
    if (earlier?.status !== undefined) earlier.status = applyToEarlierRun(earlier.status, later);
  }
  const graph = createRunGraph(executions.values(), 'name');
  for (const run of interrupted) {
    const hasGaps = hasStarted(run) ? run.status?.reason === 'JournalGap' : mayHaveGaps();
    if (hasGaps) markUnseenContinuations(graph, interrupted, run, now);
  }
  return concluded;
}

/** A nested run stores its own start, so a Plan action without one has done nothing. */
function withoutIdleIntents(run: InterruptedRun, executions: readonly DRPlanExecution[]): InterruptedRun {
  if (!hasCompleteRecords(run)) return run;
  const started = executions
    .filter(({ metadata }) => metadata.labels?.[LABELS.execution] === run.execution.metadata.uid)
    .map(({ metadata }) => metadata.labels?.[LABELS.action]);
  const isIdle = (record: RunRecord): boolean =>
    record.kind === 'intent' &&
    !record.isUndo &&
    run.inputs?.[record.at.stage]?.workflows[record.at.workflow]?.actions[record.at.action]?.type ===
      'Plan' &&
    !started.includes(positionLabel(record.at));
  return { ...run, records: run.records.filter((record) => !isIdle(record)) };
}
