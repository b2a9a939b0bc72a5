/** Reads and verifies all that a takeover restores before this site becomes active. */
import { isTerminalExecution } from '../../api/core/phase.js';
import { hasStarted, priorStateOwnerOf } from '../../api/plan/runs/links.js';
import type { DrillRecord } from '../../api/plan/schema/plan.js';
import type { DRPlan, DRPlanExecution } from '../../api/plan/types.js';
import { hasEffects } from '../../api/plan/undo/effects.js';
import type { PlacedAction } from '../../api/plan/undo/placed-actions.js';
import type { KubeObject } from '../../kube/object.js';
import type { JournalHeartbeat } from '../../runtime/journal/heartbeat.js';
import { readExecutionTags, type RecordCategory, type RecordName } from '../../runtime/journal/names.js';
import type { EncodedKeyringKeys } from '../../shared/records/seal-secret.js';
import type { RunRecord } from '../../workflows/plan/contract/journal.js';
import { listDeletedRecords, type Catalog } from './catalog.js';
import {
  concludeUrgentRuns,
  isUnstartedContinuation,
  listSnapshotRecords,
  readUrgentRuns,
  type ExecutionsById,
} from './urgent-runs.js';

/** In this order, admission also accepts a plan that a later workflow or policy has made Invalid. */
export const DEFINITION_KINDS = {
  drplans: 'DRPlan',
  drworkflows: 'DRWorkflow',
  drpolicies: 'DRPolicy',
  drtriggers: 'DRTrigger',
  drapplications: 'DRApplication',
} as const;

/** The records of some executions, with those that they need. */
export type RunRecordSet = Record<'executions' | 'snapshots' | 'priorState', RecordName[]>;

export interface Survey {
  catalog: Catalog;
  heartbeat: JournalHeartbeat | undefined;
  sealKeys: EncodedKeyringKeys;
  reportKeys: KubeObject[];
  definitions: KubeObject[];
  plans: DRPlan[];
  /** The executions of `first`, with the status to restore. */
  urgent: ExecutionsById;
  interrupted: DRPlanExecution[];
  undoInDoubt: ReadonlyMap<DRPlanExecution, PlacedAction[]>;
  /** `namespace/name` of runs that have left traces, but cannot be restored. */
  missing: string[];
  mayHaveGaps: boolean;
  first: RunRecordSet;
  later: RunRecordSet;
}

export async function surveyJournal(catalog: Catalog, now: string): Promise<Survey> {
  const current = (category: RecordCategory): RecordName[] => [...catalog.current(category).values()];
  const [heartbeat] = await catalog.readAll<JournalHeartbeat>(current('heartbeat'));
  const sealKeys = Object.fromEntries(
    (await catalog.readAll<EncodedKeyringKeys>(current('seal-ring'))).flatMap((keys) => Object.entries(keys)),
  );
  const reportKeys = await catalog.readAll<KubeObject>(current('report-keys'));
  const definitions = await catalog.readAll<KubeObject>(
    (Object.keys(DEFINITION_KINDS) as RecordCategory[]).flatMap(current),
  );
  const plans = await catalog.readAll<DRPlan>(current('drplans'));
  const urgent = await readUrgentRuns(catalog, plans);
  const owners = new Set([...urgent.values()].map(priorStateOwnerOf));
  const snapshots = new Set(
    [...urgent.values()].flatMap((execution) => listSnapshotRecords(catalog, execution)),
  );
  const select = (isFirst: boolean): RunRecordSet => ({
    executions: current('drplanexecutions').filter(
      (record) => urgent.has(record.id) === isFirst && (isFirst || !readExecutionTags(record).isOpen),
    ),
    snapshots: current('snapshots').filter((record) => snapshots.has(record) === isFirst),
    priorState: current('prior-state').filter(({ tags }) => owners.has(tags[0] ?? '') === isFirst),
  });
  // All damage must be known before a run is concluded from the absence of a record.
  await catalog.readAll([...snapshots, ...select(true).priorState]);
  const runs = listRestorableUids(catalog, urgent);
  // The records of a run outlast its deletion by a few minutes.
  const ended = heartbeat?.mode === 'Required' ? listEndedUids(plans) : new Set();
  const deleted = new Set(
    listDeletedRecords(catalog, 'drplanexecutions')
      .map(readExecutionTags)
      .flatMap(({ uid, isOpen }) => (isOpen ? [] : uid)),
  );
  const strays = await catalog.readAll<RunRecord>(
    catalog.all('attempts').filter(({ id }) => !runs.has(id) && !ended.has(id) && !deleted.has(id)),
  );
  // Their predecessors take the doubt, and can be continued again.
  const unstarted = new Set(
    [...urgent.values()].filter(isUnstartedContinuation).map(({ metadata }) => metadata.uid),
  );
  // Reading further records can find more damage.
  const mayHaveGaps = (): boolean => heartbeat?.mode !== 'Required' || catalog.damage.size > 0;
  const undoInDoubt = await concludeUrgentRuns(catalog, urgent, { now, mayHaveGaps });

  const interrupted = [...undoInDoubt.keys()];
  const isComplete = !mayHaveGaps();
  const isUnknown = ({ uid = '', phase }: { uid?: string; phase: string }): boolean =>
    !isTerminalExecution(phase) && !runs.has(uid);
  const holders = plans.flatMap(({ metadata, status }) =>
    (status?.executionHistory ?? []).filter(isUnknown).map(({ name }) => `${metadata.namespace}/${name}`),
  );
  return {
    catalog,
    heartbeat,
    sealKeys,
    reportKeys,
    definitions,
    // An execution that held the lock and has stored no start has done nothing.
    plans: plans.map(({ status, ...plan }) => ({
      ...plan,
      status: {
        ...status,
        executionHistory: status?.executionHistory?.filter(
          (entry) => !((isComplete || unstarted.has(entry.uid)) && isUnknown(entry)),
        ),
        drillHistory: status?.drillHistory?.map((row) => withLeftovers(row, interrupted)),
      },
    })),
    urgent,
    interrupted,
    undoInDoubt,
    missing: [...new Set([...strays.map(({ execution }) => execution), ...(isComplete ? [] : holders)])],
    mayHaveGaps: !isComplete,
    first: select(true),
    later: select(false),
  };
}

const listEndedUids = (plans: readonly DRPlan[]): Set<string | undefined> =>
  new Set(
    plans
      .flatMap(({ status }) => status?.executionHistory ?? [])
      .flatMap(({ uid, phase }) => (isTerminalExecution(phase) ? uid : [])),
  );

/** A real run replaces the objects of the drills that have not cleaned up. */
function withLeftovers(row: DrillRecord, interrupted: readonly DRPlanExecution[]): DrillRecord {
  const drill = interrupted.find(({ metadata }) => metadata.uid === row.uid);
  return drill?.status?.drillCoverage === undefined ? row : { ...row, cleanedUp: !hasEffects(drill.status) };
}

/** The UIDs, at any site, of the executions that have ended or whose start is known. */
function listRestorableUids(catalog: Catalog, urgent: ExecutionsById): Set<string> {
  const restorable = catalog.all('drplanexecutions').filter((record) => {
    const execution = urgent.get(record.id);
    return (
      !readExecutionTags(catalog.current('drplanexecutions').get(record.id) ?? record).isOpen ||
      (execution !== undefined && hasStarted(execution))
    );
  });
  return new Set(restorable.map((record) => readExecutionTags(record).uid));
}
