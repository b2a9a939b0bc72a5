/** Handles Workloads actions (docs/dev/contracts/plans/18-workloads.md). */
import type { Refusal } from '../../../../api/core/refusal.js';
import { asWarning } from '../../../../api/core/warning.js';
import { keyOf } from '../../../../kube/client.js';
import { undoesRestoredRun } from '../../../../workflows/plan/contract.js';
import type { CaptureOutcome } from '../../../../workflows/plan/contract/tasks.js';
import type { NamedObject } from '../../../core/finding.js';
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
import { planStart, planStop } from './changes.js';
import type { Change, StartPlan } from './changes.js';
import {
  buildDocuments,
  buildFactsDocument,
  buildMissingDocuments,
  findRecordedFacts,
  listStopped,
  loadRecord,
  readApplication,
} from './record.js';
import { openSession } from './session.js';
import type { Session } from './session.js';
import { describeUnlistedKind, formatName } from './site.js';
import type { Site } from './site.js';
import { describeDefaults, describeMissing, findStartObstacle, startWorkloads } from './start.js';
import { createPodWaiter, describeMissingNamespaces, findStopObstacle, stopWorkloads } from './stop.js';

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

type Obstacle = Refusal & { object?: NamedObject | undefined };

interface Plan {
  site: Site;
  changes: Change[];
  /** Absent for a Stop. */
  start: StartPlan | undefined;
  /** Why nothing may be written. */
  obstacle: Obstacle | undefined;
}

async function readPlan(session: Session): Promise<Plan> {
  const { attempt, scope, facts, isEmergency } = session;
  const site = await session.read();
  const start =
    attempt.action.workloads?.operation === 'Start'
      ? planStart(site, scope, { inventory: facts.inventory, isEmergency })
      : undefined;
  const changes = start?.changes ?? planStop(site);
  const [refused] = changes.flatMap(({ task }) => attempt.policy.refuseObject(task.object, 'Patch') ?? []);
  const obstacle =
    refused === undefined
      ? ((isEmergency ? undefined : findPlannedObstacle(site, start)) ??
        (start && findStartObstacle(start, session)))
      : { reason: 'PolicyRefused', message: refused };
  // An earlier step of the plan may deploy what there is to start.
  const object = obstacle?.reason === 'NothingSelected' ? { kind: 'Deployment' } : undefined;
  return { site, changes, start, obstacle: obstacle && { object, ...obstacle } };
}

/** An Emergency run does what it can, and reports the rest afterwards. */
function findPlannedObstacle(site: Site, start: StartPlan | undefined): Obstacle | undefined {
  const [[namespace], [unlisted], [missing] = []] = [site.missingNamespaces, site.unlisted, start?.missing];
  if (namespace !== undefined) {
    const message = `${describeMissingNamespaces(site)}; correct workloads.namespaces`;
    return { reason: 'NotFound', message, object: { kind: 'Namespace', name: namespace } };
  }
  if (start === undefined) return findStopObstacle(site);
  if (unlisted !== undefined) return { reason: 'Forbidden', message: describeUnlistedKind(unlisted) };
  return missing && { reason: 'NotFound', message: describeMissing(start), object: missing };
}

async function writes(attempt: Attempt): Promise<PlannedWrites> {
  const session = openSession(attempt, await readApplication(attempt));
  const { changes, start, obstacle } = await readPlan(session);
  if (obstacle !== undefined) return { ok: false, ...obstacle };
  const defaults = start === undefined ? [] : describeDefaults(start, session);
  return {
    ok: true,
    tasks: changes.map(({ task }) => task),
    notStarted: start !== undefined && start.missing.length > 0 ? describeMissing(start) : undefined,
    ...(defaults.length > 0 && { warning: asWarning('NotInInventory', defaults.join('; ')) }),
  };
}

async function capture(attempt: Attempt): Promise<CaptureOutcome> {
  const earlier =
    attempt.task.resume && (await attempt.priors.find(forwardOwner(attempt), undefined, { byDigest: false }));
  // The record of an earlier attempt stays. The action adds to it what it finds when it runs.
  if (earlier?.ok === true && earlier.state !== undefined)
    return recordPriorState(earlier.state.documents, attempt);
  const facts = await readApplication(attempt);
  const { changes, start, obstacle } = await readPlan(openSession(attempt, facts));
  if (obstacle !== undefined) return { kind: 'failed', reason: obstacle.reason, message: obstacle.message };
  const documents = [
    buildFactsDocument(facts, attempt),
    ...(await buildDocuments(changes, attempt)),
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
  const { site, changes, start, obstacle } = await readPlan(session);
  if (obstacle !== undefined) return refusalResult({ reason: obstacle.reason, message: obstacle.message });
  // In an Emergency run, the check before each write leaves out only the StatefulSet that would lose its claims.
  const checked = session.isEmergency ? [] : changes.filter(({ isNeeded }) => isNeeded);
  const admitted = await admitTasks(
    checked.map(({ task }) => task),
    session.attempt,
  );
  if ('kind' in admitted) return admitted;
  const result = await (start === undefined ? stopWorkloads(site, session) : startWorkloads(start, session));
  if (result.kind !== 'succeeded' || changes.length > MAX_OBJECTS) return result;
  const resourceRefs = start
    ? changes.map(({ object }) => keyOf(object))
    : await listStopped(changes, session.attempt);
  return { ...result, outputs: { ...result.outputs, resourceRefs } };
}

async function undo(attempt: Attempt): Promise<AttemptResult> {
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
  if (action.workloads?.operation === 'Stop') return undoObjectTasks(attempt, options);
  return withoutDrillClaims(
    attempt,
    () => Promise.resolve(documents),
    async () => {
      // The wait below replaces the usual one, which knows neither Jobs nor blocked StatefulSets.
      const result = await undoObjectTasks(
        { ...attempt, task: { ...task, workloadWaitMs: undefined } },
        options,
      );
      if (result.kind !== 'succeeded' && result.kind !== 'skipped') return result;
      return task.forward?.ranIn === undefined
        ? ((await awaitUndoneStart(documents, attempt)) ?? result)
        : result;
    },
  );
}

/** Waits for the pods and Jobs of what was stopped before the action, and is stopped again. */
async function awaitUndoneStart(
  documents: readonly PriorDocument[],
  attempt: Attempt,
): Promise<AttemptResult | undefined> {
  const session = openSession(attempt, { covered: [] });
  const awaitPods = createPodWaiter(session);
  const recorded = new Set(documents.flatMap(({ object }) => (object === null ? [] : formatName(object))));
  try {
    for (let site = await session.read(); ;) {
      const stopped = new Set(
        planStop(site).flatMap(({ object, isNeeded }) => (isNeeded ? [] : formatName(object))),
      );
      const isAwaited = ({ owner }: Site['pods' | 'jobs'][number]): boolean =>
        recorded.has(formatName(owner)) && stopped.has(formatName(owner));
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
