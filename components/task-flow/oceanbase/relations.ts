/**
 * How clusters, zones, servers and parameters relate to each other. Labels, annotations and finalizers match
 * ob-operator's.
 */
import { failed, isTerminating, pending } from 'drover/operator';
import type { Kind, ReadContext, ObjectOf, Pending, Resource, ResourceType } from 'drover/operator';
import { connectToCluster } from './database/session.js';
import type { Session } from './database/session.js';
import { isNewCluster } from './database/login.js';
import { SYS_TENANT_ID } from './database/views/view.js';
import { OBCluster } from './kinds/cluster.js';
import type { OBServer, ServerTemplate } from './kinds/cluster.js';
import { API } from './kinds/shared.js';

export const MAX_RETRY = 99;

export const FINALIZERS = {
  zone: 'finalizers.oceanbase.com.deleteobzone',
  server: 'finalizers.oceanbase.com.deleteobserver',
  tenant: 'finalizers.oceanbase.com.deleteobtenant',
  backupPolicy: 'obtenantbackuppolicy.finalizers.oceanbase.com',
  operation: 'finalizers.oceanbase.com/operation',
};

export const INHERITED = ['mode', 'single-pvc', 'independent-pvc-lifecycle'] as const;

export const getOceanbaseAnnotation = (
  { metadata }: Resource,
  name:
    | (typeof INHERITED)[number]
    | 'deletion-priority'
    | 'source-cluster-address'
    | 'root-secret'
    | 'independent'
    | 'pin-pod-ip'
    | 'ignore-deletion',
): string | undefined => metadata.annotations?.[`${API.group}/${name}`];

/** The address by which a standalone database knows its only server. */
export const STANDALONE_ADDRESS = '127.0.0.1';

export const isStandalone = (object: Resource): boolean =>
  getOceanbaseAnnotation(object, 'mode') === 'standalone';

/** Returns the annotations that a cluster passes on to its zones and servers. */
export const inheritedAnnotations = ({ metadata }: Resource): Record<string, string> =>
  Object.fromEntries(
    Object.entries(metadata.annotations ?? {}).filter(([key]) =>
      INHERITED.some((name) => key === `${API.group}/${name}`),
    ),
  );

/** The name of the OBCluster of a zone, server or parameter. */
export const clusterNameOf = ({ metadata }: Resource): string => metadata.labels?.['ref-obcluster'] ?? '';

/** Creates a session with the database that a zone, server or parameter belongs to. */
export async function connectToOwnCluster(c: ReadContext): Promise<Session> {
  const name = clusterNameOf(c.object);
  if (name === '')
    throw failed(
      'ClusterNotFound',
      'metadata.labels.ref-obcluster is missing; it must name an OBCluster in this namespace',
    );
  return connectToCluster(c, name);
}

/** Lists the zones, servers or parameters of the same cluster that are not being deleted. */
export const listSiblings = async <T extends Resource>(c: ReadContext, type: ResourceType<T>): Promise<T[]> =>
  (await c.list(type, { 'ref-obcluster': clusterNameOf(c.object) })).filter((one) => !isTerminating(one));

export const oldestFirst = (a: Resource, b: Resource): number =>
  Date.parse(a.metadata.creationTimestamp ?? '') - Date.parse(b.metadata.creationTimestamp ?? '');

export type ZonePool = { zone: string; name: string; unitNum: number };

/** Lists each pool once for each of its zones. The pool of `sys` is left out, because the OBCluster moves it. */
export const listZonePools = async (db: Session): Promise<ZonePool[]> =>
  (await db.read('pools'))
    .filter(({ tenantId }) => tenantId !== SYS_TENANT_ID)
    .flatMap(({ name, zones, unitNum }) => zones.map((zone) => ({ zone, name, unitNum })));

/** A zone that has a pool could be stopped but never emptied. */
export const zoneInUse = ({ zone, name }: ZonePool): Pending =>
  pending(
    `zone ${zone} still has the pool ${name}; remove the pool from its OBTenant first. If that is deleted, purge the tenant from the recycle bin and drop the pool`,
    {
      reason: 'ZoneInUse',
    },
  );

/** A watch that reconciles a zone, server or parameter when its cluster changes. */
export const ownClusterWatch = {
  type: OBCluster,
  concerns: (cluster: Resource, object: Resource): boolean => cluster.metadata.name === clusterNameOf(object),
};

/** Whether a new zone or server is preparing for the bootstrap rather than joining a running database. */
export async function isBeforeBootstrap(c: ReadContext): Promise<boolean> {
  const cluster = await c.get(OBCluster, clusterNameOf(c.object));
  return cluster !== undefined && isNewCluster(cluster);
}

/** Whether a server counts toward its zone's replicas (F7.5). */
export const isViableServer = (server: ObjectOf<typeof OBServer>): boolean =>
  !isTerminating(server) && !['observer unrecoverable', 'Failed'].includes(server.status?.status ?? '');

/** The address by which the database knows a server, taken from the server's status. */
export const serverAddress = ({ status }: ObjectOf<typeof OBServer>): string =>
  status?.serviceIp || status?.podIp || '';

/** A server is replaced when its storage classes differ from the desired ones. */
export const storageClassesOf = ({ storage }: ServerTemplate): string =>
  [storage.dataStorage, storage.redoLogStorage, storage.logStorage]
    .map(({ storageClass }) => storageClass ?? '')
    .join();

/** For `until`: whether all objects have one of the given statuses. With no statuses: whether no objects are left. */
export function allHaveStatus(
  objects: readonly (Resource & { status?: { status?: string } })[],
  ...statuses: string[]
): true | Pending {
  const waiting = objects.filter(({ status }) => !statuses.includes(status?.status ?? ''));
  return (
    waiting.length === 0 ||
    pending(
      waiting.map(({ metadata, status }) => `${metadata.name} is "${status?.status ?? 'new'}"`).join(', '),
    )
  );
}

/** What a parent reports while it waits for a child. A problem of the child keeps its reason. */
export function describeChild({ kind }: ResourceType, { metadata, status }: ObjectOf<Kind>): Pending {
  const { conditions = [], operationContext } = status ?? {};
  const problem = conditions.find(({ type, status: holds, reason }) =>
    operationContext === undefined
      ? type === 'Ready' && holds !== 'True' && !['Waiting', 'Reconciling'].includes(reason)
      : type === 'Progressing' && holds === 'False',
  );
  const wait =
    operationContext ?? conditions.find(({ type, reason }) => type === 'Ready' && reason === 'Waiting');
  const detail = (problem ?? wait)?.message;
  const state = `${kind} "${metadata.name}" is ${status?.status || 'new'}`;
  return pending(detail ? `${state}: ${detail}` : state, { reason: problem?.reason });
}

/** Reports the first child that is not Ready. One with a problem comes before one that is only busy (F7.25). */
export function findUnreadyChild(
  type: ResourceType,
  children: readonly ObjectOf<Kind>[],
  idleStatus: string,
): Pending | undefined {
  const unready = children
    .filter(({ status }) => {
      // An installed CRD may prune the conditions.
      const ready = status?.conditions?.find((one) => one.type === 'Ready');
      return ready === undefined ? status?.status !== idleStatus : ready.status !== 'True';
    })
    .map((child) => describeChild(type, child));
  return unready.find(({ reason }) => reason !== 'Waiting') ?? unready[0];
}

/**
 * A no-op for an ob-operator task that is not supported here. The task keeps its position, so that a flow can be
 * resumed at it.
 */
export const NO_OP_TASK = { run: (): Promise<void> => Promise.resolve() };
