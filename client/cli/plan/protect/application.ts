/** Derives from two sites what a plan must move, and what it leaves to others. The functions are pure. */
import { FIELD_MANAGER } from '../../../../api/core/group.js';
import { isObject } from '../../../../api/core/json.js';
import { formatTruncatedList } from '../../../../api/core/text.js';
import {
  hasReplicas,
  isRunning,
  listContainers,
  nameOwner,
  nameWorkload,
  podSpecOf,
} from '../../../../api/plan/workloads.js';
import type { KubeMeta } from '../../../../kube/object.js';
import { CliError, usageError } from '../../core/cli-error.js';
import type { LiveWorkload } from './gitops.js';
import type { Autoscaler, Site } from './site.js';

export interface Application {
  namespace: string;
  /** The site on which it runs now. */
  live: Site;
  /** The Deployments and StatefulSets to stop, as the live site has them. */
  stopped: LiveWorkload[];
  /** Those of them to start. */
  started: LiveWorkload[];
  /** The active CronJobs, and the KEDA ScaledObjects that are not paused. */
  cronJobs: LiveWorkload[];
  scaledObjects: Autoscaler[];
  /** For `protects.exclude`. */
  excluded: string[];
  /** Claims, databases and StatefulSets, and the recipes for them. */
  data: { names: string[]; recipes: string[] };
  entryPoints: string[];
}

export const MAX_NAMED = 10;
export const KEDA_PAUSE = 'autoscaling.keda.sh/paused';
export const KEDA_PAUSE_AT = 'autoscaling.keda.sh/paused-replicas';

/** By the last part of an image's name. */
const DATABASES: readonly (readonly [pattern: RegExp, recipe?: string])[] = [
  [/^(mariadb|mysql|percona)/, 'mariadb'],
  [/^(valkey|redis)/, 'valkey'],
  [/^vault/, 'vault'],
  [/^(zeebe|camunda)/, 'camunda'],
  [
    /^(postgres|postgis|timescale|spilo|mongo|cassandra|scylla|elasticsearch|opensearch|clickhouse|cockroach|couchdb|etcd|kafka|cp-kafka|rabbitmq|minio|neo4j|influxdb|mssql)/,
  ],
];
const CLOUDNATIVE_PG_LABEL = 'cnpg.io/cluster';

/** @throws CliError if it is not clear which site is live, or a stop would lose data */
export function deriveApplication(
  namespace: string,
  sites: readonly [Site, Site],
  exclude: readonly string[],
): Application {
  assertExcluded(sites, exclude);
  const listMovable = ({ workloads }: Site): LiveWorkload[] =>
    workloads.filter((one) => nameOwner(one.metadata) === undefined && !exclude.includes(nameWorkload(one)));
  const live = findLiveSite(namespace, sites, (site) => listMovable(site).filter(hasReplicas));
  assertNotHalfMoved(live, listMovable(live));
  const other = new Set(sites.flatMap((site) => (site === live ? [] : site.workloads)).map(nameWorkload));
  const stopped = listMovable(live).filter(
    (one) => hasReplicas(one) && (isRunning(one) || other.has(nameWorkload(one))),
  );
  const scaledObjects = live.scaledObjects.filter(
    (one) => !isPaused(one) && stopped.some((workload) => scales(one, workload)),
  );
  // KEDA would take such a workload back to zero while the plan waits for it.
  const onDemand = stopped.filter((workload) =>
    scaledObjects.some((one) => scales(one, workload) && (one.spec?.minReplicaCount ?? 0) === 0),
  );
  return {
    namespace,
    live,
    stopped,
    started: stopped.filter((one) => isRunning(one) && !onDemand.includes(one)),
    cronJobs: listMovable(live).filter((one) => one.kind === 'CronJob' && isRunning(one)),
    scaledObjects,
    excluded: [...exclude, ...onDemand.map(nameWorkload)],
    data: findData(live),
    entryPoints: live.entryPoints.map(nameWorkload),
  };
}

function assertExcluded(sites: readonly Site[], exclude: readonly string[]): void {
  const known = [...new Set(sites.flatMap(({ workloads }) => workloads.map(nameWorkload)))];
  const unknown = exclude.find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw usageError(
      `--exclude is ${JSON.stringify(unknown)}, but neither cluster has that workload`,
      `the workloads are ${formatTruncatedList(known, MAX_NAMED) || 'none'}`,
    );
}

/** New plans would take what a failed run has suspended for something that is not meant to run. */
function assertNotHalfMoved({ context, scaledObjects }: Site, workloads: readonly LiveWorkload[]): void {
  const names = [
    ...workloads.filter(
      (one) => one.spec?.suspend === true && isSetByDrover(one.metadata, ['spec', 'suspend']),
    ),
    ...scaledObjects.filter(
      (one) => isPaused(one) && isSetByDrover(one.metadata, ['metadata', 'annotations', KEDA_PAUSE]),
    ),
  ].map(nameWorkload);
  if (names.length > 0)
    throw new CliError(
      `a run has suspended ${formatTruncatedList(names, MAX_NAMED)} on context "${context}", where the application still runs`,
      { hints: ['continue or revert that run first, or resume these by hand; nothing was written'] },
    );
}

const isSetByDrover = ({ managedFields = [] }: KubeMeta, path: readonly string[]): boolean =>
  managedFields.some(
    ({ manager = '', fieldsV1 }) =>
      manager.split('/', 1)[0] === FIELD_MANAGER &&
      path.reduce<unknown>(
        (fields, name) => (isObject(fields) ? fields[`f:${name}`] : undefined),
        fieldsV1,
      ) !== undefined,
  );

function findLiveSite(
  namespace: string,
  sites: readonly Site[],
  listScalable: (site: Site) => LiveWorkload[],
): Site {
  const empty = sites.find((site) => listScalable(site).length === 0);
  if (empty !== undefined)
    throw new CliError(
      `namespace "${namespace}" of context "${empty.context}" has no Deployment or StatefulSet that a plan could move`,
      {
        hints: [
          'check the name, and deploy the application to both clusters, with zero replicas on the standby',
        ],
      },
    );
  const [live, second] = sites.filter((site) => listScalable(site).some(isRunning));
  if (live === undefined)
    throw new CliError(
      `the application in namespace "${namespace}" runs on neither cluster, so there are no replica counts to record`,
      {
        hints: ['start it on the primary, and try again'],
      },
    );
  if (second === undefined) return live;
  const running = formatTruncatedList(listScalable(second).filter(isRunning).map(nameWorkload), MAX_NAMED);
  throw new CliError(
    `the application in namespace "${namespace}" runs on both clusters; context "${second.context}" runs ${running}`,
    {
      hints: [
        'if a site has returned after a failover, stop it with "drover continue EXECUTION --owed"',
        'otherwise, scale the site that serves no users to zero',
        'or pass --exclude KIND/NAME for each that must run on both, such as the replica of a database',
      ],
    },
  );
}

const isPaused = ({ metadata: { annotations = {} } }: Autoscaler): boolean =>
  KEDA_PAUSE_AT in annotations || (annotations[KEDA_PAUSE] ?? 'false') !== 'false';

const scales = ({ spec }: Autoscaler, { kind, metadata }: LiveWorkload): boolean =>
  (spec?.scaleTargetRef?.kind ?? 'Deployment') === kind && spec?.scaleTargetRef?.name === metadata.name;

/** The recorded count, within the range of the destination's autoscaler. */
export function chooseReplicas(workload: LiveWorkload, destination: Site): number {
  const { spec } =
    [...destination.scaledObjects, ...destination.autoscalers].find((one) => scales(one, workload)) ?? {};
  const [least, most] = [
    spec?.minReplicas ?? spec?.minReplicaCount ?? 1,
    spec?.maxReplicas ?? spec?.maxReplicaCount ?? Infinity,
  ];
  return Math.max(least, Math.min(most, workload.spec?.replicas ?? 1));
}

function findData({ workloads, claims, pods }: Site): Application['data'] {
  const databases = workloads.filter(hasReplicas).flatMap((workload) => {
    const images = listContainers(podSpecOf(workload)).map(({ image = '' }) =>
      image.slice(image.lastIndexOf('/') + 1),
    );
    const found = DATABASES.find(([pattern]) =>
      images.some((image) => pattern.test(image) && !image.includes('exporter')),
    );
    // Many teams build their own image of a database.
    const hasState = found !== undefined || workload.kind === 'StatefulSet';
    return hasState ? { name: nameWorkload(workload), recipe: found?.[1] } : [];
  });
  const clusters = new Set(pods.flatMap(({ metadata }) => metadata.labels?.[CLOUDNATIVE_PG_LABEL] ?? []));
  const all = [
    ...[...clusters].map((name) => ({ name: `Cluster/${name}`, recipe: 'cloudnative-pg' })),
    ...databases,
    ...claims.map((claim) => ({ name: nameWorkload(claim), recipe: 'velero-restore' })),
  ];
  return {
    names: all.map(({ name }) => name),
    recipes: [...new Set(all.flatMap(({ recipe }) => recipe ?? []))],
  };
}
