/** How clusters, zones, servers and parameters belong together. Labels, annotations and finalizers are those of ob-operator. */
import { failed, isGoing, pending } from 'drover/operator';
import type { Look, ObjectOf, Pending, Resource, ResourceType } from 'drover/operator';
import { connect } from './database/session.js';
import type { Session } from './database/session.js';
import type { PoolRow } from './database/statements.js';
import { OBCluster } from './kinds/cluster.js';
import type { OBServer, Template } from './kinds/cluster.js';
import { API } from './kinds/shared.js';

export const MAX_RETRY = 99;

export const FINALIZERS = {
  zone: 'finalizers.oceanbase.com.deleteobzone',
  server: 'finalizers.oceanbase.com.deleteobserver',
  tenant: 'finalizers.oceanbase.com.deleteobtenant',
  operation: 'finalizers.oceanbase.com/operation',
};

const INHERITED = ['mode', 'single-pvc', 'independent-pvc-lifecycle'] as const;

export const annotationOf = (
  { metadata }: Resource,
  name:
    | (typeof INHERITED)[number]
    | 'deletion-priority'
    | 'source-cluster-address'
    | 'root-secret'
    | 'ignore-deletion',
): string | undefined => metadata.annotations?.[`${API.group}/${name}`];

/** The annotations that pass from a cluster to its zones and servers. */
export const inheritedFrom = ({ metadata }: Resource): Record<string, string> =>
  Object.fromEntries(
    Object.entries(metadata.annotations ?? {}).filter(([key]) =>
      INHERITED.some((name) => key === `${API.group}/${name}`),
    ),
  );

/** The name of the OBCluster of a zone, server or parameter. */
export const clusterNameOf = ({ metadata }: Resource): string => metadata.labels?.['ref-obcluster'] ?? '';

/** A session with the database of a zone, server or parameter. */
export async function databaseOf(c: Look): Promise<Session> {
  const name = clusterNameOf(c.object);
  if (name === '')
    throw failed(
      'ClusterNotFound',
      'metadata.labels.ref-obcluster is missing; it has to name an OBCluster of this namespace',
    );
  return connect(c, name);
}

/** The zones, servers or parameters of the same cluster that are not being deleted. */
export const kinOf = async <T extends Resource>(c: Look, type: ResourceType<T>): Promise<T[]> =>
  (await c.list(type, { 'ref-obcluster': clusterNameOf(c.object) })).filter((one) => !isGoing(one));

/** For sorting. */
export const oldestFirst = (a: Resource, b: Resource): number =>
  Date.parse(a.metadata.creationTimestamp ?? '') - Date.parse(b.metadata.creationTimestamp ?? '');

/** A zone that has a pool could be stopped, but never emptied. */
export const zoneInUse = ({ zone, name }: PoolRow): Pending =>
  pending(`zone ${zone} still has the pool ${name}; take it out of its OBTenant first`, {
    reason: 'ZoneInUse',
  });

/** Wakes a zone, server or parameter when its cluster changes. */
export const ownCluster = {
  type: OBCluster,
  concerns: (cluster: Resource, object: Resource): boolean => cluster.metadata.name === clusterNameOf(object),
};

/** Whether a new zone or server prepares for the bootstrap, rather than joining a database that runs. */
export async function isBeforeBootstrap(c: Look): Promise<boolean> {
  const cluster = await c.get(OBCluster, clusterNameOf(c.object));
  return cluster !== undefined && ['', 'new', 'failed'].includes(cluster.status?.status ?? '');
}

/** Whether there is no database left to clean up in (F7.6). */
export async function isClusterGone(c: Look, name = clusterNameOf(c.object)): Promise<boolean> {
  const cluster = await c.get(OBCluster, name);
  // A protected cluster goes on serving after it was deleted.
  return cluster === undefined || (isGoing(cluster) && annotationOf(cluster, 'ignore-deletion') !== 'true');
}

/** Whether a server counts for its zone (F7.5). */
export const isSound = (server: ObjectOf<typeof OBServer>): boolean =>
  !isGoing(server) && !['observer unrecoverable', 'Failed'].includes(server.status?.status ?? '');

/** The address under which the database knows a server, as its status shows it. */
export const shownAddress = ({ status }: ObjectOf<typeof OBServer>): string =>
  status?.serviceIp || status?.podIp || '';

/** Servers whose storage classes differ from those that are wanted are replaced. */
export const storageClassesOf = ({ storage }: Template): string =>
  [storage.dataStorage, storage.redoLogStorage, storage.logStorage]
    .map(({ storageClass }) => storageClass ?? '')
    .join();

/** For `until`: whether all objects have one of these statuses. Without statuses: whether there are no objects left. */
export function allAre(
  objects: readonly (Resource & { status?: { status?: string } })[],
  ...statuses: string[]
): true | Pending {
  const late = objects.filter(({ status }) => !statuses.includes(status?.status ?? ''));
  return (
    late.length === 0 ||
    pending(late.map(({ metadata, status }) => `${metadata.name} is "${status?.status ?? 'new'}"`).join(', '))
  );
}

/** A task of ob-operator for something that is not supported here. It keeps its place, so that a flow can be taken up at it. */
export const NOTHING_TO_DO = { run: (): Promise<void> => Promise.resolve() };
