/** Handles Workloads actions (docs/dev/contracts/plans/18-workloads.md). */
import { asWarning } from '../../../../api/core/warning.js';
import { keyOf } from '../../../../kube/client.js';
import { undoesRestoredRun } from '../../../../workflows/plan/contract.js';
import type { CaptureOutcome } from '../../../../workflows/plan/contract/tasks.js';
import type { Attempt, AttemptResult, Handler, PlannedWrites } from '../../attempt/handler.js';
import type { PriorDocument } from '../../objects/prior.js';
import { MAX_OBJECTS } from '../objects/documents.js';
import { withoutDrillClaims } from '../objects/drill-set-claims.js';
import { admitTasks } from '../objects/losses/writes.js';
import {
  FINALIZER_WAIT_MS,
  forwardOwner,
  interruptedUndoResult,
  isAutomaticUndo,
  refusalResult,
} from '../objects/object-action.js';
import { objectErrorToResult } from '../objects/object-errors.js';
import { loadRecordedState, undoObjectTasks } from '../objects/object-undo-all.js';
import { recordPriorState } from '../objects/prior-record.js';
import { adviseOnRunningPods } from '../objects/undo/scaled-workloads.js';
import { planStop } from './changes.js';
import { confirmStopped, recordChangeCounts } from './confirm-stopped.js';
import { moveWorkloads } from './move.js';
import { isStandbySwitch } from './moved-fields.js';
import { readPlan } from './plan.js';
import {
  buildDocuments,
  buildFactsDocument,
  buildMissingDocuments,
  findRecordedFacts,
  listStopped,
  loadRecord,
  readApplication,
} from './record.js';
import { restoreRecreated } from './recreated.js';
import { openSession } from './session.js';
import type { Session } from './session.js';
import { formatName } from './site.js';
import type { Site } from './site.js';
import { describeDefaults, describeMissing } from './start.js';
import { createPodWaiter } from './stop.js';
import { askSyncers, maySuspend, suspendBeforeMove } from './syncers.js';

export const workloadsHandler: Handler & Required<Pick<Handler, 'capture' | 'writes'>> = {
  writes,
  capture,
  run,
  undo,
  // Each write can be repeated, and an undo compares the objects with the record, so nothing needs to be found out.
  settle: (attempt) =>
    Promise.resolve(
      isAutomaticUndo(attempt)
        ? interruptedUndoResult()
        : {
            kind: 'failed',
            reason: 'Interrupted',
            message: 'some workloads may have been changed',
            effect: 'Unknown',
            outputs: { priorRef: attempt.task.direction === 'forward' ? attempt.task.prior : undefined },
          },
    ),
};

/** Nothing resumes a syncer, so a suspension has neither a record nor an undo, like a check. */
const hasNoRecord = ({ action }: Attempt): boolean =>
  ['SuspendGitOps', 'ConfirmStopped'].includes(action.workloads?.operation ?? '');

async function writes(attempt: Attempt): Promise<PlannedWrites> {
  if (hasNoRecord(attempt)) return { ok: true, tasks: [] };
  const session = openSession(attempt, await readApplication(attempt));
  const { changes, switched, start, obstacle } = await readPlan(session);
  if (obstacle !== undefined) return { ok: false, ...obstacle };
  const defaults = start === undefined ? [] : describeDefaults(start, session);
  return {
    ok: true,
    tasks: [...changes, ...switched].map(({ task }) => task),
    notStarted:
      start !== undefined && start.missing.length > 0 && switched.length === 0
        ? describeMissing(start)
        : undefined,
    ...(defaults.length > 0 && { warning: asWarning('NotInInventory', defaults.join('; ')) }),
  };
}

async function capture(attempt: Attempt): Promise<CaptureOutcome> {
  if (hasNoRecord(attempt)) return { kind: 'none' };
  const earlier =
    attempt.task.resume && (await attempt.priors.find(forwardOwner(attempt), undefined, { byDigest: false }));
  // The record of an earlier attempt stays. The action adds to it what it finds when it runs.
  if (earlier?.ok === true && earlier.state !== undefined)
    return recordPriorState(earlier.state.documents, attempt);
  const facts = await readApplication(attempt);
  const { changes, switched, start, obstacle } = await readPlan(openSession(attempt, facts));
  if (obstacle !== undefined) return { kind: 'failed', reason: obstacle.reason, message: obstacle.message };
  const documents = [
    buildFactsDocument(facts, attempt),
    // An undo goes backwards, and must restore the switch before the workloads.
    ...(await buildDocuments([...changes, ...switched], attempt)),
    ...buildMissingDocuments(start?.missing ?? []),
  ];
  return recordPriorState(documents, attempt);
}

async function run(attempt: Attempt): Promise<AttemptResult> {
  const record = await loadRecord(attempt);
  if (!record.ok) return refusalResult({ reason: record.reason, message: record.message });
  const recorded = record.state && findRecordedFacts(record.state);
  // A user may have covered more since an earlier attempt, and a release may have added or removed a workload.
  const current =
    recorded === undefined || attempt.task.resume !== undefined ? await readApplication(attempt) : recorded;
  let hasBegun = false;
  const beforeEffect = (): void => {
    attempt.beforeEffect();
    hasBegun = true;
  };
  const session = openSession(
    { ...attempt, beforeEffect },
    { ...current, inventory: current.inventory ?? recorded?.inventory },
  );
  const result = await perform(session).catch((error: unknown) =>
    objectErrorToResult(error, undefined, attempt, hasBegun ? 'Unknown' : 'None'),
  );
  const priorRef = record.state && attempt.task.prior;
  const outputs = { ...result.outputs, ...(priorRef && { priorRef }) };
  return 'effect' in result && session.hasWritten
    ? { ...result, outputs, effect: 'Done' }
    : { ...result, outputs };
}

async function perform(session: Session): Promise<AttemptResult> {
  const { operation } = session.attempt.action.workloads ?? {};
  if (operation === 'ConfirmStopped') return confirmStopped(session);
  if (operation === 'SuspendGitOps') {
    const failures = maySuspend(session) ? await suspendBeforeMove(await session.read(), session) : [];
    return { kind: 'succeeded', message: [...session.notes, ...failures].join('; ') || 'nothing to suspend' };
  }
  const plan = await readPlan(session);
  const { obstacle } = plan;
  if (obstacle !== undefined) return refusalResult({ reason: obstacle.reason, message: obstacle.message });
  // In an Emergency run, the check before each write leaves out only the StatefulSet that would lose its claims.
  const checked = session.isEmergency ? [] : plan.changes.filter(({ isNeeded }) => isNeeded);
  const admitted = await admitTasks(
    checked.map(({ task }) => task),
    session.attempt,
  );
  if ('kind' in admitted) return admitted;
  const { result, changes } = await moveWorkloads(plan, session);
  if (result.kind === 'succeeded' && plan.start === undefined) await recordChangeCounts(session);
  if (result.kind !== 'succeeded' || changes.length > MAX_OBJECTS) return result;
  const resourceRefs = plan.start
    ? changes.map(({ object }) => keyOf(object))
    : await listStopped(changes, session.attempt);
  return { ...result, outputs: { ...result.outputs, resourceRefs } };
}

async function undo(attempt: Attempt): Promise<AttemptResult> {
  if (hasNoRecord(attempt))
    return {
      kind: 'skipped',
      reason: 'NothingToUndo',
      message: 'it has changed no workload, and Drover resumes no syncer',
    };
  const recorded = await loadRecordedState(attempt);
  if (!recorded.ok) return refusalResult({ reason: recorded.reason, message: recorded.message });
  const { task, action } = attempt;
  if (recorded.state === undefined && undoesRestoredRun(task.run)) {
    const message =
      'not undone: workloads may have been changed, and the backup has no prior state of them; restore them by hand';
    return { kind: 'skipped', reason: 'MayHaveRun', message };
  }
  const documents = recorded.state?.documents ?? [];
  const options = { bounds: { finalizerWaitMs: FINALIZER_WAIT_MS }, forwardTasks: () => Promise.resolve([]) };
  const restore = async (own: Attempt): Promise<AttemptResult> =>
    withSyncersAsked(
      await restoreRecreated(await undoObjectTasks(own, options), documents, attempt),
      attempt,
    );
  if (action.workloads?.operation === 'Stop') return restore(attempt);
  return withoutDrillClaims(
    attempt,
    () => Promise.resolve(documents),
    async () => {
      // The wait below replaces the usual one, which knows neither Jobs nor blocked StatefulSets.
      const result = await restore({ ...attempt, task: { ...task, workloadWaitMs: undefined } });
      if (result.kind !== 'succeeded' && result.kind !== 'skipped') return result;
      return task.forward?.ranIn === undefined
        ? ((await awaitUndoneStart(documents, attempt)) ?? result)
        : result;
    },
  );
}

/** Only Git can deploy or remove what a restored switch stands for. */
async function withSyncersAsked(result: AttemptResult, attempt: Attempt): Promise<AttemptResult> {
  if (attempt.action.workloads?.switch === undefined || result.kind !== 'succeeded') return result;
  const session = openSession(attempt, { covered: [] });
  try {
    await askSyncers(await session.read(), session);
    return result;
  } catch (error) {
    return objectErrorToResult(error, undefined, attempt, 'Done');
  }
}

/** Waits for the pods and Jobs of what was stopped before the action, and is stopped again. */
async function awaitUndoneStart(
  documents: readonly PriorDocument[],
  attempt: Attempt,
): Promise<AttemptResult | undefined> {
  const session = openSession(attempt, { covered: [] });
  const awaitPods = createPodWaiter(session);
  const recorded = new Set(documents.flatMap(({ object }) => (object === null ? [] : formatName(object))));
  // What the switch has deployed has no record of a stopped state.
  const wasStandby = documents.some(
    ({ object }) => object !== null && isStandbySwitch(object, session.scope),
  );
  try {
    for (let site = await session.read(); ;) {
      const stopped = new Set(
        planStop(site).flatMap(({ object, isNeeded }) => (isNeeded ? [] : formatName(object))),
      );
      const isAwaited = ({ owner }: Site['pods' | 'jobs'][number]): boolean =>
        recorded.has(formatName(owner)) && (wasStandby || stopped.has(formatName(owner)));
      const [pods, jobs] = [site.pods.filter(isAwaited), site.jobs.filter(isAwaited)];
      if (pods.length + jobs.length === 0) return undefined;
      const next = await awaitPods(site, pods, jobs);
      if ('reason' in next)
        return {
          kind: 'failed',
          reason: next.reason,
          message: `${next.message}; ${adviseOnRunningPods(attempt)}`,
          effect: 'Done',
        };
      site = next;
    }
  } catch (error) {
    return objectErrorToResult(error, undefined, attempt, 'Done');
  }
}
