/** Starts the workloads of a site as its inventory has them, and waits until they are ready (S18.5 to S18.7). */
import { formatDuration } from '../../../../api/core/duration.js';
import type { Refusal } from '../../../../api/core/refusal.js';
import { countOf } from '../../../../api/core/text.js';
import { listActionStatuses } from '../../../../api/plan/status-actions.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { CRON_JOB } from '../../../../api/plan/workloads.js';
import { keyOf } from '../../../../kube/client.js';
import { ignoring, isForbidden, isKindNotFound } from '../../../../kube/error.js';
import { describeKey } from '../../../../kube/object.js';
import type { KubeObject } from '../../../../kube/object.js';
import { sleepUnlessAborted } from '../../../../runtime/poll.js';
import { refuseAction } from '../../attempt/failure.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { hasSyncer } from '../../gitops/syncers.js';
import type { ObjectTask } from '../../objects/object-task.js';
import { watchObjectsUntil } from '../../objects/observe.js';
import { evaluateReadiness } from '../wait/readiness.js';
import type { Change, StartPlan } from './changes.js';
import { formatNames } from './session.js';
import type { Session } from './session.js';
import { countReadyReplicas, formatName, isOfType, isSameName, statusOf } from './site.js';
import type { Site } from './site.js';
import { API_VERSION } from '../../../../api/core/group.js';

const POLL_MS = 2_000;
const READINESS = { ignoreGeneration: false, expectsStatus: true };

export const describeMissing = ({ missing }: StartPlan): string =>
  `the inventory has ${formatNames(missing.map(describeKey))}, which this site lacks; deploy that here, or add it to exclude`;

export const findStartObstacle = ({ changes }: StartPlan, { scope }: Session): Refusal | undefined =>
  changes.length > 0
    ? undefined
    : {
        reason: 'NothingSelected',
        message: `namespace ${formatNames(scope.namespaces)} has nothing to start; deploy the application there, with zero replicas`,
      };

/** Where the counts come from, unless the inventory has them all. */
export function describeDefaults({ guessed, left }: StartPlan, { facts }: Session): string[] {
  const lack = facts.inventory === undefined ? 'there is no inventory' : 'the inventory does not have them';
  return [
    guessed.length > 0 &&
      `${lack}, so these start at their autoscaler's minimum or 1: ${formatNames(guessed)}`,
    left.length > 0 && `${lack}, so these stay stopped: ${formatNames(left)}`,
  ].filter((note) => note !== false);
}

export async function startWorkloads(plan: StartPlan, session: Session): Promise<AttemptResult> {
  const inGroups = (...groups: Change['group'][]): Change[] =>
    groups.flatMap((group) => plan.changes.filter((change) => change.group === group));
  const schedulers = inGroups('scheduler');
  const ended =
    // A ScaledObject that is still paused may hold its workload at zero.
    (await session.write(inGroups('scaler', 'statefulSet', 'workload'))) ??
    session.failure ??
    (await awaitReady(plan.changes, session)) ??
    // A Job needs the workloads as any client does.
    (await session.write(schedulers, await createScheduleWriter(schedulers, session))) ??
    session.failure;
  if (ended !== undefined) return ended;
  const { inventory } = session.facts;
  const age =
    inventory &&
    formatDuration(Math.max(1, Math.round((Date.now() - Date.parse(inventory.takenAt)) / 1000)) * 1000);
  const message = [
    `${countOf(plan.changes.length - plan.stopped.length, 'object')} started${inventory ? ` from the inventory of ${inventory.site}, which is ${age} old` : ''}`,
    plan.missing.length > 0 && describeMissing(plan),
    plan.stopped.length > 0 && `stopped, as in the inventory: ${formatNames(plan.stopped)}`,
    ...describeDefaults(plan, session),
    ...session.notes,
  ];
  return { kind: 'succeeded', message: message.filter(Boolean).join('; ') };
}

interface Unready {
  object: KubeObject;
  why: string;
  isFinal?: boolean | undefined;
  /** Its syncer may have stopped it, so waiting does not help. */
  isPutBack?: boolean;
}

function findUnready({ object: started, isOnDemand, enough = Infinity }: Change, site: Site): Unready[] {
  const workload = site.workloads.find(({ object }) => isSameName(object, started));
  // A release has removed it.
  if (workload === undefined) return [];
  const { object, replicas } = workload;
  if (replicas === 0)
    return isOnDemand === true
      ? []
      : [{ object, why: 'another client has scaled it to zero', isPutBack: hasSyncer(object) }];
  const ready = countReadyReplicas(workload, site);
  if (ready >= enough) return [];
  if (object.apiVersion === 'apps/v1') {
    const { holds, why = 'it is not ready', isTerminal } = evaluateReadiness(object, READINESS);
    return holds ? [] : [{ object, why, isFinal: isTerminal }];
  }
  return ready >= replicas ? [] : [{ object, why: `${ready} of ${replicas} pods are ready` }];
}

async function awaitReady(changes: readonly Change[], session: Session): Promise<AttemptResult | undefined> {
  const awaited = changes.filter(({ isAwaited }) => isAwaited);
  for (let isProgress = true; awaited.length > 0; isProgress = false) {
    const site = await session.read({ isProgress });
    const unready = awaited.flatMap((change) => findUnready(change, site));
    if (unready.length === 0) break;
    const zeroed = unready.filter(({ isPutBack }) => isPutBack).map(({ object }) => formatName(object));
    if (zeroed.length > 0)
      return refuseAction(
        'Conflict',
        `another client has scaled ${formatNames(zeroed)} to zero; suspend it, and continue the run`,
      );
    const final = unready.filter(({ isFinal }) => isFinal);
    const shown = formatNames(
      (final.length > 0 ? final : unready).map(({ object, why }) => `${formatName(object)} (${why})`),
    );
    const timeoutMs = session.nextWaitMs();
    if (final.length > 0 || timeoutMs <= 0)
      return refuseAction(
        'NotReady',
        `not ready: ${shown}; check their pods and Events, and continue the run`,
      );
    session.attempt.reportProgress(`waiting for ${shown}`);
    await awaitChange(unready, timeoutMs, session.attempt);
  }
  return undefined;
}

/** Only the status of a built-in kind shows that it is ready, and only after its count has been seen. */
async function awaitChange(
  unready: readonly Unready[],
  timeoutMs: number,
  { kube, signal }: Attempt,
): Promise<void> {
  const watched = unready
    .map(({ object }) => object)
    .filter((object) => object.apiVersion === 'apps/v1' && !evaluateReadiness(object, READINESS).holds);
  if (watched.length === 0) return sleepUnlessAborted(Math.min(timeoutMs, POLL_MS), signal);
  const uids = new Set(watched.map(({ metadata }) => metadata.uid));
  const selections = watched
    .map(keyOf)
    .map(({ name: _, ...type }) => [`${type.namespace}/${type.kind}`, type] as const);
  const areReady = (lists: Record<string, KubeObject[]>): true | undefined =>
    Object.values(lists).every((list) =>
      list.every((one) => !uids.has(one.metadata.uid) || evaluateReadiness(one, READINESS).holds),
    ) || undefined;
  await watchObjectsUntil(kube, Object.fromEntries(selections), areReady, { signal, timeoutMs });
}

/**
 * Kubernetes counts the schedules during a suspension as missed, also those that the old site has run. So a CronJob's last
 * schedule moves forward to the time until which that site may have run it. No revert takes this back, as it stays true.
 */
async function createScheduleWriter(
  changes: readonly Change[],
  session: Session,
): Promise<((task: ObjectTask, attempt: Attempt) => Promise<void>) | undefined> {
  if (!changes.some(({ object, isNeeded }) => isNeeded && isOfType(object, CRON_JOB))) return undefined;
  const stoppedAt = (await findStopTime(session)) ?? session.attempt.kube.now();
  return async ({ object, selected }, attempt) => {
    if (!isOfType(object, CRON_JOB) || selected === undefined) return;
    const { namespace, name } = object.metadata;
    const entry = session.facts.inventory?.cronJobs.find(
      (one) => one.namespace === namespace && one.name === name,
    );
    const times = [entry?.lastScheduleTime, statusOf(selected.object).lastScheduleTime];
    const latest = Math.max(stoppedAt, ...times.map((time) => Date.parse(String(time)) || 0));
    const status = { lastScheduleTime: new Date(latest).toISOString().replace(/\.\d+/, '') };
    const { kube, manager, signal } = attempt;
    attempt.beforeEffect();
    await kube.patch(
      keyOf(object),
      { status },
      { kind: 'merge', subresource: 'status', fieldManager: manager, signal },
    );
  };
}

/** When a Planned run has stopped the old site. The new one makes up for a schedule since then, if it may read its run. */
async function findStopTime({ attempt }: Session): Promise<number | undefined> {
  const { task, kube, planKube = kube, signal } = attempt;
  const { namespace, name, runMode } = task.run;
  if (runMode !== 'Planned' || task.direction !== 'forward') return undefined;
  const key = { apiVersion: API_VERSION, kind: 'DRPlanExecution', namespace, name };
  const run = await planKube
    .get<DRPlanExecution>(key, { signal })
    .catch(ignoring(isForbidden, isKindNotFound));
  const times = listActionStatuses(run?.status?.stageStatuses ?? [])
    .filter(
      ({ type, phase, outputs }) =>
        type === 'Workloads' && phase === 'Succeeded' && outputs?.priorRef !== undefined,
    )
    .map(({ completionTime }) => Date.parse(completionTime ?? '') || 0);
  return Math.max(0, ...times) || undefined;
}
