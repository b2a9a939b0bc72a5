/** The actions that move the workloads of an application in one direction (O12.15). */
import { nameWorkload } from '../../../../api/plan/workloads.js';
import type { ObjectKey } from '../../../../kube/object.js';
import { chooseReplicas, KEDA_PAUSE, KEDA_PAUSE_AT } from './application.js';
import { COMMENT, formatObjectList } from './commented-yaml.js';
import {
  buildTarget,
  listResumedSyncers,
  listSyncers,
  nameAfter,
  type Direction,
  type Side,
} from './direction.js';
import { buildSuspendedTest, buildSyncSpec, type LiveWorkload, type Syncer } from './gitops.js';
import { SCALED_OBJECT } from './site.js';

export type GeneratedAction = { name: string } & Record<string, unknown>;

/** Few enough that one action writes them within its emergency limit. */
const GROUP_SIZE = 25;
const TOLERATED = { timeout: '10s', retryLimit: 0, tolerateFailure: true };
/** Longer than a pod's default grace period. */
const TOLERATED_POD_WAIT = { ...TOLERATED, timeout: '40s' };

const OWNER = 'object.metadata.ownerReferences[0].name';
/** How to find the pods of named workloads, whatever labels they share with others. */
const POD_RULES: Record<string, { label: string; ownerName: string }> = {
  Deployment: {
    label: 'pod-template-hash',
    ownerName: 'name + "-" + object.metadata.labels["pod-template-hash"]',
  },
  StatefulSet: { label: 'statefulset.kubernetes.io/pod-name', ownerName: 'name' },
};

const toManifest = (
  { apiVersion, kind, namespace, name }: Partial<ObjectKey>,
  more: object,
  metadata?: object,
): object => ({
  apiVersion,
  kind,
  metadata: { namespace, name, ...metadata },
  ...more,
});

const toKey = ({ apiVersion, kind, metadata: { namespace, name } }: LiveWorkload): Partial<ObjectKey> => ({
  apiVersion,
  kind,
  namespace,
  name,
});

/** Splits items into the groups of one action each, and numbers the further ones. */
function splitInGroups<T>(name: string, items: readonly T[]): { name: string; items: T[] }[] {
  return Array.from({ length: Math.ceil(items.length / GROUP_SIZE) }, (_, index) => ({
    name: index === 0 ? name : `${name}-${index + 1}`,
    items: items.slice(index * GROUP_SIZE, (index + 1) * GROUP_SIZE),
  }));
}

const groupByKind = (
  workloads: readonly LiveWorkload[],
): { name: string; kind: string; items: LiveWorkload[] }[] =>
  ['StatefulSet', 'Deployment'].flatMap((kind) =>
    splitInGroups(
      `${kind.toLowerCase()}s`,
      workloads.filter((one) => one.kind === kind),
    ).map((group) => ({ ...group, kind })),
  );

const listNames = (workloads: readonly LiveWorkload[]): string =>
  workloads.map(({ metadata }) => JSON.stringify(metadata.name)).join(', ');

/** Every step at the old site has a short limit in an Emergency run, which goes on without it. */
const buildStep = (side: Side, name: string, type: string): GeneratedAction => ({
  name,
  type,
  target: buildTarget(side),
  emergency: side === 'from' ? TOLERATED : undefined,
});

const buildPatch = (
  side: Side,
  name: string,
  objects: object[],
  fields: object = { onConflict: 'Fail' },
): GeneratedAction => ({
  ...buildStep(side, name, 'KubernetesResource'),
  // A release may have removed a workload since the run's snapshot was taken. It then needs no stop.
  resource: {
    operation: 'Patch',
    allowEmpty: side === 'from' || undefined,
    ...fields,
    manifest: formatObjectList(objects),
  },
});

const buildPatches = (side: Side, name: string, objects: object[], fields?: object): GeneratedAction[] =>
  splitInGroups(name, objects).map((group) => buildPatch(side, group.name, group.items, fields));

const withComment = (comment: string, [first, ...others]: GeneratedAction[]): GeneratedAction[] =>
  first === undefined ? [] : [{ [COMMENT]: comment, ...first }, ...others];

const listSyncPatches = (syncers: readonly Syncer[], isActive: boolean): object[] =>
  syncers.map(({ key }) => toManifest(key, { spec: buildSyncSpec(key, isActive) }));

const listCronPatches = ({ app }: Direction, suspend: boolean): object[] =>
  app.cronJobs.map((one) => toManifest(toKey(one), { spec: { suspend } }));

const listKedaPatches = ({ app }: Direction, annotations: object): object[] =>
  app.scaledObjects.map(({ metadata: { namespace, name } }) =>
    toManifest({ ...SCALED_OBJECT, namespace, name }, {}, { annotations }),
  );

const after = (earlier: readonly GeneratedAction[], actions: GeneratedAction[]): GeneratedAction[] =>
  earlier.length === 0
    ? actions
    : actions.map((action) => ({ ...action, dependsOn: earlier.map(({ name }) => name) }));

const buildSiteCheck = (direction: Direction, side: Side, name: string, more: object): GeneratedAction => ({
  name,
  type: 'Wait',
  target: buildTarget(side),
  ...more,
  wait: {
    for: { apiVersion: 'v1', kind: 'Namespace', name: direction.app.namespace },
    condition: 'object != null',
  },
});

const REVERT_GUARD = { hookType: 'pre-rollback', timeout: '10s', retryPolicy: { limit: 0 } };
/** A Wait needs a name or a selector, and an empty selector is refused. */
const ALL = { matchExpressions: [{ key: 'no-such-label', operator: 'DoesNotExist' }] };

/** Ends a workflow that writes at the new site. */
const buildRevertGuard = (direction: Direction): GeneratedAction =>
  buildSiteCheck(direction, 'from', 'old-site-answers', {
    [COMMENT]:
      'Only a revert runs this. If the old site does not answer, it stops before it touches the new one.',
    ...REVERT_GUARD,
  });

/** For a workflow that starts something at the new site. */
function withStartGuards(direction: Direction, writes: GeneratedAction[]): GeneratedAction[] {
  const { started, namespace } = direction.app;
  const marker = {
    [COMMENT]: 'A revert has no run mode, so this step records it.',
    name: 'is-emergency',
    type: 'Wait',
    when: 'runMode == "Emergency"',
    wait: { duration: '1ms' },
  };
  const guards = groupByKind(started).map(({ name, kind, items }) => ({
    name: `old-${name}-run`,
    type: 'Wait',
    target: buildTarget('from'),
    ...REVERT_GUARD,
    when: `phases["${marker.name}"] == "Succeeded"`,
    wait: {
      for: { apiVersion: 'apps/v1', kind, namespace, selector: ALL },
      condition: `object.spec.replicas > 0 || !(object.metadata.name in [${listNames(items)}])`,
    },
  }));
  return [
    marker,
    ...writes,
    buildRevertGuard(direction),
    ...withComment(
      'A revert may not start what was stopped around an Emergency run. Fail back instead.',
      guards,
    ),
    ...buildGitOpsGuards(direction),
  ];
}

/** Users resume these only after they have moved the counts in Git, which a revert cannot put back. */
function buildGitOpsGuards({ app, to }: Direction): GeneratedAction[] {
  const resumed = listResumedSyncers(app, to);
  const guards = listSyncers(app, to)
    .filter((one) => !resumed.includes(one))
    .map(({ key }) => ({
      name: nameAfter('still-suspended', key.kind.toLowerCase(), key.namespace ?? '', key.name),
      type: 'Wait',
      target: buildTarget('to'),
      ...REVERT_GUARD,
      wait: { for: key, condition: `object == null || ${buildSuspendedTest(key)}` },
    }));
  return withComment(
    'After a revert, resumed GitOps would start the new site again. Fail back instead.',
    guards,
  );
}

/** A revert must not resume a syncer that also applies other applications, which may have moved meanwhile. */
function buildSuspensions(direction: Direction, side: Side, name: string): GeneratedAction[] {
  const syncers = listSyncers(direction.app, direction[side]);
  const build = (ownName: string, isShared: boolean): GeneratedAction[] =>
    buildPatches(
      side,
      ownName,
      listSyncPatches(
        syncers.filter((one) => one.mayApplyOthers === isShared),
        false,
      ),
      // Users resume it at the new site once Git has the new counts.
      side === 'to' ? { onConflict: 'Fail', readBack: false } : undefined,
    );
  const shared = build(`${name}-shared`, true).map((action) => ({
    ...action,
    rollback: { resource: action['resource'] },
  }));
  return [...build(name, false), ...shared];
}

const LAST_SCHEDULE =
  'object != null && has(object.status.lastScheduleTime) ? object.status.lastScheduleTime : ""';
const nameJobsWait = ({ metadata }: LiveWorkload): string => nameAfter('jobs-of', metadata.name);

/**
 * Kubernetes counts the schedules that passed during a suspension as missed, also those that the other site has run. A time
 * only moves forward, because a run in the wrong direction would otherwise make the live site repeat a Job.
 */
function buildScheduleCopy(cronJob: LiveWorkload): GeneratedAction[] {
  const [key, jobs] = [toKey(cronJob), nameJobsWait(cronJob)];
  const read = {
    ...buildStep('to', nameAfter('last-run-of', cronJob.metadata.name), 'Wait'),
    dependsOn: [jobs],
    // A user may skip the wait for a long Job, which then has no outputs.
    when: `runMode != "Emergency" && phases["${jobs}"] == "Succeeded"`,
    wait: { for: key, condition: 'true' },
    outputs: { isBehind: `object != null && (${LAST_SCHEDULE}) < outputs["${jobs}"].values.last` },
  };
  const status = { lastScheduleTime: `{{ .outputs.${jobs}.values.last }}` };
  const fields = { subresource: 'status', readBack: false };
  const copy = {
    ...buildPatch(
      'to',
      nameAfter('copy-last-run-of', cronJob.metadata.name),
      [toManifest(key, { status })],
      fields,
    ),
    dependsOn: [read.name],
    when: `phases["${read.name}"] == "Succeeded" && outputs["${read.name}"].values.isBehind`,
    // The time stays true after a revert, which therefore need not wait for the new site.
    rollback: { type: 'Wait', target: buildTarget('from'), wait: read.wait },
  };
  return [read, copy];
}

export function buildSuspendActions(direction: Direction): GeneratedAction[] {
  const { app } = direction;
  const atOld = buildSuspensions(direction, 'from', 'suspend-old-gitops');
  const atNew = buildSuspensions(direction, 'to', 'suspend-new-gitops');
  const cronJobs = buildPatches('from', 'suspend-cronjobs', listCronPatches(direction, true));
  const keda = buildPatches('from', 'pause-keda', listKedaPatches(direction, { [KEDA_PAUSE]: 'true' }));
  const jobs = app.cronJobs.map((one) => ({
    ...buildStep('from', nameJobsWait(one), 'Wait'),
    timeout: '15m',
    wait: { for: toKey(one), condition: 'object == null || !has(object.status.active)' },
    outputs: { last: LAST_SCHEDULE },
  }));
  const check = buildSiteCheck(direction, 'to', 'new-site-answers', {
    [COMMENT]: 'Nothing is stopped unless the new site can take over.',
    timeout: '30s',
  });
  const checks = [check];
  return [
    ...checks,
    ...withComment(
      'GitOps would put back the replica counts on both sites.',
      after(checks, [...atOld, ...atNew]),
    ),
    ...after(atOld.length === 0 ? checks : atOld, [...cronJobs, ...keda]),
    ...withComment('Suspending a CronJob does not end the Jobs that it has started.', after(cronJobs, jobs)),
    ...withComment(
      'The new site would repeat the last Job of a CronJob, unless it learns when that was.',
      app.cronJobs.flatMap(buildScheduleCopy),
    ),
    ...(atNew.length === 0 ? [] : [buildRevertGuard(direction)]),
  ];
}

export function buildStopActions(direction: Direction): GeneratedAction[] {
  const { stopped, namespace } = direction.app;
  return groupByKind(stopped).flatMap(({ name, kind, items }, index) => {
    const objects = items.map((one) => toManifest(toKey(one), { spec: { replicas: 0 } }));
    const stop = buildPatch('from', `stop-${name}`, objects, { subresource: 'scale' });
    const { label, ownerName } = POD_RULES[kind] ?? {};
    const wait = {
      ...buildStep('from', `pods-of-${name}`, 'Wait'),
      emergency: TOLERATED_POD_WAIT,
      dependsOn: [stop.name],
      timeout: '10m',
      wait: {
        for: {
          apiVersion: 'v1',
          kind: 'Pod',
          namespace,
          selector: { matchExpressions: [{ key: label, operator: 'Exists' }] },
        },
        allowEmpty: true,
        condition: [
          'object.status.phase in ["Succeeded", "Failed"] || !has(object.metadata.ownerReferences) ||',
          `![${listNames(items)}].exists(name, ${OWNER} == ${ownerName})`,
        ].join('\n'),
      },
    };
    if (index > 0) return [stop, wait];
    return [
      ...withComment('A HorizontalPodAutoscaler leaves a workload at zero replicas alone.', [stop]),
      ...withComment('A terminating pod can still write.', [wait]),
    ];
  });
}

export function buildStartActions(direction: Direction): GeneratedAction[] {
  const { app, to } = direction;
  // The Wait for a missing workload fails, but the others run by then.
  const fields = { subresource: 'scale', allowEmpty: true, onlyIfStopped: true, onConflict: 'Overwrite' };
  const starts = groupByKind(app.started).map(({ name, items }) => {
    const objects = items.map((one) =>
      toManifest(toKey(one), { spec: { replicas: chooseReplicas(one, to) } }),
    );
    return buildPatch('to', `start-${name}`, objects, fields);
  });
  return withStartGuards(direction, [
    ...buildPatches(
      'to',
      'resume-keda',
      listKedaPatches(direction, { [KEDA_PAUSE]: null, [KEDA_PAUSE_AT]: null }),
      { onConflict: 'Fail', allowEmpty: true },
    ),
    ...withComment(
      'A workload that already runs keeps its replicas. A revert stops the others, also if they have been scaled since.',
      starts,
    ),
  ]);
}

export const buildWaitActions = (direction: Direction): GeneratedAction[] =>
  direction.app.started.map((one) => ({
    ...buildStep('to', nameAfter(nameWorkload(one).replace('/', '-').toLowerCase()), 'Wait'),
    timeout: '10m',
    wait: { for: toKey(one), ready: true },
  }));

export function buildResumeActions(direction: Direction): GeneratedAction[] {
  const syncers = listResumedSyncers(direction.app, direction.to);
  const actions = [
    ...buildPatches('to', 'resume-cronjobs', listCronPatches(direction, false)),
    ...withComment(
      'Only those whose manifests cannot reset the replica counts.',
      buildPatches('to', 'resume-gitops', listSyncPatches(syncers, true)),
    ),
  ];
  return actions.length === 0 ? [] : withStartGuards(direction, actions);
}
