/** Decides what Stop and Start write (S18.2, S18.5). Pure. */
import { FIELD_MANAGER } from '../../../../api/core/group.js';
import type { Inventory } from '../../../../api/plan/application/inventory.js';
import { indexItems, isLive } from '../../../../api/plan/application/losses.js';
import { CRON_JOB, ROLLOUT, SCALED_OBJECT } from '../../../../api/plan/workloads.js';
import type { KubeObject, ObjectKey } from '../../../../kube/object.js';
import type { ObjectTask } from '../../objects/object-task.js';
import { isStatefulSet } from '../objects/losses/stateful-set.js';
import {
  findTarget,
  formatName,
  isNamedIn,
  isOfType,
  isPaused,
  isSameName,
  isSuspended,
  KEDA_PAUSE,
  KEDA_PAUSE_AT,
  listManagers,
  numberOr,
  readPausedReplicas,
  specOf,
} from './site.js';
import type { ObjectName, Site, SiteWorkload, SurveyScope } from './site.js';

/** Stands for a label selector in the records, so that an object that a release has removed is no conflict. */
export const SELECTED_BY = 'Workloads';

export interface Change {
  /** As it was read. */
  object: KubeObject;
  /** A `scheduler` starts Jobs, and a `scaler` changes a count. */
  group: 'scheduler' | 'scaler' | 'workload' | 'statefulSet';
  task: ObjectTask;
  /** False if the object has the wanted state. It is still recorded, so that it is read back. */
  isNeeded: boolean;
  /** Start waits until it is ready. */
  isAwaited?: boolean;
  /** This many ready pods suffice, because the old site had no more. */
  enough?: number | undefined;
  /** Its autoscaler may take it to zero, and start it again. */
  isOnDemand?: boolean;
}

function toChange(
  object: KubeObject,
  group: Change['group'],
  fields: Partial<KubeObject>,
  isNeeded: boolean,
): Change {
  const {
    apiVersion,
    kind,
    metadata: { namespace, name },
  } = object;
  const task: ObjectTask = {
    operation: 'Patch',
    object: { apiVersion, kind, ...fields, metadata: { ...fields.metadata, namespace, name } },
    selected: { by: SELECTED_BY, object },
  };
  return { object, group, task, isNeeded };
}

function scaleTo({ object, replicas: current }: SiteWorkload, replicas: number): Change {
  const group = isStatefulSet(object) ? 'statefulSet' : 'workload';
  const { task, ...change } = toChange(object, group, { spec: { replicas } }, replicas !== current);
  const selected = { by: SELECTED_BY, object, replicas: current };
  return { ...change, task: { ...task, subresource: 'scale', selected } };
}

const suspend = (cronJob: KubeObject, value: boolean): Change =>
  toChange(cronJob, 'scheduler', { spec: { suspend: value } }, isSuspended(cronJob) !== value);

/** Null removes an annotation. */
function annotate(object: KubeObject, group: Change['group'], wanted: Record<string, string | null>): Change {
  const isNeeded = Object.entries(wanted).some(
    ([name, value]) => (object.metadata.annotations?.[name] ?? null) !== value,
  );
  const metadata = { name: object.metadata.name, annotations: wanted as Record<string, string> };
  return toChange(object, group, { metadata }, isNeeded);
}

/** With `paused-replicas`, KEDA would scale a StatefulSet down itself, too early and without the check of its claims. */
function pause(object: KubeObject, group: Change['group']): Change {
  const heldAt = readPausedReplicas(object) ?? 0;
  if (heldAt > 0) return annotate(object, group, { [KEDA_PAUSE]: 'true', [KEDA_PAUSE_AT]: null });
  const { annotations = {} } = object.metadata;
  const kept = [KEDA_PAUSE, KEDA_PAUSE_AT].flatMap((name) =>
    name in annotations ? [[name, annotations[name]]] : [],
  );
  return annotate(
    object,
    group,
    isPaused(object) ? (Object.fromEntries(kept) as Record<string, string>) : { [KEDA_PAUSE]: 'true' },
  );
}

/** Flux would bring back a removed annotation that it ignores with an empty value, which pauses KEDA again. */
function resume(object: KubeObject, group: Change['group']): Change {
  const { labels = {}, annotations = {} } = object.metadata;
  const keepsKey = 'kustomize.toolkit.fluxcd.io/name' in labels && KEDA_PAUSE in annotations;
  return annotate(object, group, { [KEDA_PAUSE]: keepsKey ? 'false' : null, [KEDA_PAUSE_AT]: null });
}

/** The order of the records, which an undo reverses. */
function sortByGroup(changes: readonly Change[], order: readonly Change['group'][]): Change[] {
  return order.flatMap((group) =>
    changes
      .filter((change) => change.group === group)
      .sort((a, b) => (a.object.kind ?? '').localeCompare(b.object.kind ?? '')),
  );
}

export const planStop = (site: Site): Change[] =>
  sortByGroup(
    [
      ...site.cronJobs.map((cronJob) => suspend(cronJob, true)),
      ...site.scaledJobs.map((scaledJob) => pause(scaledJob, 'scheduler')),
      ...site.scaledObjects.map((scaledObject) => pause(scaledObject, 'scaler')),
      ...site.workloads.map((workload) => scaleTo(workload, 0)),
    ],
    ['scheduler', 'scaler', 'workload', 'statefulSet'],
  );

/** The names of what a Stop would change. */
export const listRunning = (site: Site): string[] =>
  planStop(site).flatMap(({ object, isNeeded }) => (isNeeded ? formatName(object) : []));

/** The opposite of one of Stop's changes. It keeps a higher count. */
export function planResume({ object, group, task }: Change, replicas: number): Change[] {
  const current = task.selected?.replicas;
  const change =
    current !== undefined
      ? scaleTo({ object, replicas: current }, Math.max(current, replicas))
      : isOfType(object, CRON_JOB)
        ? suspend(object, false)
        : resume(object, group);
  return change.isNeeded ? [change] : [];
}

export interface StartPlan {
  changes: Change[];
  /** What the inventory runs, and the site does not have. */
  missing: ObjectKey[];
  /** What the inventory does not have, and so gets a default. */
  guessed: string[];
  /** What the inventory does not have, and stays stopped. */
  left: string[];
  /** What the inventory has stopped, and the site runs. */
  stopped: string[];
}

interface StartContext {
  site: Site;
  inventory: Inventory | undefined;
  isEmergency: boolean;
  plan: StartPlan;
}

const toObjectName = ({
  namespace,
  kind = CRON_JOB.kind,
  name,
}: {
  namespace: string;
  kind?: string;
  name: string;
}): ObjectName => ({
  kind,
  metadata: { namespace, name },
});

const findEntry = <Entry extends { namespace: string; name: string }>(
  entries: readonly Entry[] | undefined,
  object: KubeObject,
): Entry | undefined => entries?.find((entry) => isSameName(toObjectName(entry), object));

/** Releases still reach the standby while the active site is down, and a Planned run has a current inventory. */
function startsUnknown(
  object: KubeObject,
  { inventory, isEmergency, plan }: StartContext,
  mayGuess = true,
): boolean {
  // A creation time has no fractions of a second.
  const isNewer =
    Date.parse(object.metadata.creationTimestamp ?? '') + 1000 > Date.parse(inventory?.takenAt ?? '');
  const starts = mayGuess && (inventory === undefined || (isEmergency && isNewer));
  (starts ? plan.guessed : plan.left).push(formatName(object));
  return starts;
}

function resumeAutoscaler(object: KubeObject, group: Change['group'], context: StartContext): Change[] {
  const entry = findEntry(context.inventory?.autoscalers, object);
  if (entry === undefined && isPaused(object) && !startsUnknown(object, context)) return [];
  if (entry?.paused !== true) return [resume(object, group)];
  // It stays paused, but must not hold its workload at another count than the old site did.
  return readPausedReplicas(object) === undefined
    ? []
    : [
        annotate(object, group, {
          [KEDA_PAUSE]: 'true',
          [KEDA_PAUSE_AT]: entry.pausedReplicas?.toString() ?? null,
        }),
      ];
}

/** A CronJob may be suspended on purpose, so without any inventory only one that Drover has suspended is resumed. */
function resumeCronJob(cronJob: KubeObject, context: StartContext): Change[] {
  const entry = findEntry(context.inventory?.cronJobs, cronJob);
  const isOfStop = listManagers(cronJob, ['spec', 'suspend']).some(
    (one) => one.split('/', 1)[0] === FIELD_MANAGER,
  );
  const isActive =
    entry === undefined
      ? !isSuspended(cronJob) || startsUnknown(cronJob, context, isOfStop || context.inventory !== undefined)
      : !entry.suspended;
  return isActive ? [suspend(cronJob, false)] : [];
}

interface Range {
  least: number;
  most: number;
  reachesZero: boolean;
}

function findRange(workload: KubeObject, { site, inventory }: StartContext): Range | undefined {
  const scales = (one: KubeObject): boolean => isSameName(findTarget(one), workload);
  const scaledObject = site.scaledObjects.find(scales);
  if (scaledObject !== undefined) {
    if (findEntry(inventory?.autoscalers, scaledObject)?.paused === true) return undefined;
    const { minReplicaCount, maxReplicaCount, idleReplicaCount } = specOf(scaledObject);
    const least = numberOr(minReplicaCount, 0);
    return {
      least,
      most: numberOr(maxReplicaCount, Infinity),
      reachesZero: least === 0 || idleReplicaCount === 0,
    };
  }
  const horizontal = site.horizontalAutoscalers.find(scales);
  if (horizontal === undefined) return undefined;
  const { minReplicas, maxReplicas } = specOf(horizontal);
  return {
    least: numberOr(minReplicas, 1),
    most: numberOr(maxReplicas, Infinity),
    reachesZero: minReplicas === 0,
  };
}

function startWorkload(workload: SiteWorkload, context: StartContext): Change[] {
  const { object, replicas: current } = workload;
  const entry = findEntry(context.inventory?.workloads, object);
  // A Rollout runs the pods of the Deployment whose template it uses.
  const isTemplate = (): boolean =>
    context.site.workloads.some(
      (one) => isOfType(one.object, ROLLOUT) && isSameName(findTarget(one.object), object),
    );
  if (entry === undefined && current === 0 && (isTemplate() || !startsUnknown(object, context))) return [];
  const range = findRange(object, context);
  const recorded = entry?.replicas ?? 1;
  // KEDA raises a zero to its minimum by itself. A HorizontalPodAutoscaler leaves it alone.
  const isKedas =
    range !== undefined && context.site.scaledObjects.some((one) => isSameName(findTarget(one), object));
  const isIdle = recorded === 0 && (range?.reachesZero === true || !isKedas);
  const wanted = isIdle ? 0 : Math.max(range?.least ?? 0, Math.min(range?.most ?? Infinity, recorded));
  const isOnDemand = range?.reachesZero === true;
  if (wanted === 0 && !isOnDemand) return [];
  const enough = entry?.ready === false ? entry.readyReplicas : undefined;
  const isAwaited =
    recorded > 0 && (enough !== undefined || (entry?.ready ?? context.inventory === undefined));
  return [{ ...scaleTo(workload, Math.max(current, wanted)), isAwaited, enough, isOnDemand }];
}

function listMissing(
  { workloads, cronJobs, autoscalers }: Inventory,
  site: Site,
  scope: SurveyScope,
): ObjectKey[] {
  const keys = [
    ...workloads.filter(({ replicas }) => replicas > 0),
    ...cronJobs.filter(({ suspended }) => !suspended).map((one) => ({ ...one, ...CRON_JOB })),
    ...autoscalers
      .filter(({ paused }) => !paused)
      .map((one) => ({ ...one, apiVersion: SCALED_OBJECT.apiVersion })),
  ].map(({ apiVersion, kind, namespace, name }) => ({ apiVersion, kind, namespace, name }));
  const { cronJobs: own, scaledObjects, scaledJobs } = site;
  const present = new Set(
    [...site.workloads.map(({ object }) => object), ...own, ...scaledObjects, ...scaledJobs].map(formatName),
  );
  const isWanted = (key: (typeof keys)[number]): boolean =>
    scope.namespaces.includes(key.namespace) && !isNamedIn(scope.exclude, toObjectName(key));
  return keys.filter((key) => isWanted(key) && !present.has(formatName(toObjectName(key))));
}

/** A release without a count starts its workload at the standby too. An Emergency run's inventory is too old to stop one. */
function planStrays(starts: readonly Change[], { site, inventory, isEmergency }: StartContext): Change[] {
  if (inventory === undefined || isEmergency || starts.length === 0) return [];
  const [entries, started] = [indexItems(inventory), new Set(starts.map(({ object }) => object))];
  return planStop(site).filter(({ object, isNeeded }) => {
    const entry = entries.get(formatName(object));
    return isNeeded && !started.has(object) && entry !== undefined && !isLive(entry);
  });
}

export function planStart(
  site: Site,
  scope: SurveyScope,
  { inventory, isEmergency }: { inventory: Inventory | undefined; isEmergency: boolean },
): StartPlan {
  const missing = inventory === undefined ? [] : listMissing(inventory, site, scope);
  const plan: StartPlan = { changes: [], missing, guessed: [], left: [], stopped: [] };
  const context = { site, inventory, isEmergency, plan };
  const changes = [
    ...site.workloads.flatMap((workload) => startWorkload(workload, context)),
    ...site.scaledObjects.flatMap((one) => resumeAutoscaler(one, 'scaler', context)),
    ...site.scaledJobs.flatMap((one) => resumeAutoscaler(one, 'scheduler', context)),
    ...site.cronJobs.flatMap((cronJob) => resumeCronJob(cronJob, context)),
  ];
  const strays = scope.switch === undefined ? planStrays(changes, context) : [];
  return {
    ...plan,
    changes: sortByGroup([...changes, ...strays], ['statefulSet', 'workload', 'scaler', 'scheduler']),
    stopped: strays.map(({ object }) => formatName(object)),
  };
}
