import {
  builders,
  failed,
  goTo,
  isTerminating,
  isPodReady,
  pending,
  PersistentVolumeClaim,
  Pod,
  refOf,
  Service,
} from 'drover/operator';
import type { GoTo, Pending, ReadContext, ObjectOf, Ref, ResourceType, Step } from 'drover/operator';
import { requireCluster } from '../database/login.js';
import { isBootstrapped, noneBeforeBootstrap } from '../database/session.js';
import type { ServerRow } from '../database/views/cluster.js';
import {
  getOceanbaseAnnotation,
  clusterNameOf,
  connectToOwnCluster,
  isStandalone,
  isViableServer,
  serverAddress,
} from '../relations.js';
import { OBServer } from '../kinds/cluster.js';
import { buildServerClaims, buildServerPod, buildServerService } from './manifests.js';
import { findOnlyReplica } from './only-replica.js';
import { hasWrongAddress, isAddressOverdue, isPinningDisabled, pinnedAddressOf } from './pinned-address.js';
import { attachPodToService, findUnmatchedKeys, usesService } from './service.js';
import { ignoreFailures } from '../failures.js';

type Context = ReadContext<typeof OBServer>;
type Server = ObjectOf<typeof OBServer>;
const { task, wait } = builders(OBServer);

const keepsClaims = (c: Context): boolean =>
  getOceanbaseAnnotation(c.object, 'independent-pvc-lifecycle') === 'true';

/** The status that a server moves to when it loses its Pod (F7.5). */
export const statusAfterPodLoss = async (
  c: Context,
): Promise<'recover observer' | 'observer unrecoverable'> =>
  usesService(c.object) || (pinnedAddressOf(c.object) !== undefined && !(await isPinningDisabled(c)))
    ? 'recover observer'
    : 'observer unrecoverable';

export const isPodLost = (server: Server, pod: ObjectOf<typeof Pod>): boolean =>
  isTerminating(pod) || pod.status?.phase === 'Failed' || hasWrongAddress(server, pod);

interface ServerLocation {
  pod?: ObjectOf<typeof Pod>;
  service?: ObjectOf<typeof Service>;
  address?: string;
  /** The Service does not select the Pod, so the address leads nowhere. */
  isDetached?: boolean;
}

/** Returns a server's Pod, unless it is lost, and the server's address. */
export async function locateServer(c: Context): Promise<ServerLocation> {
  const pod = await c.get(Pod, c.name);
  const service = usesService(c.object) ? await c.get(Service, c.name) : undefined;
  if (pod === undefined || isPodLost(c.object, pod)) return { service };
  const isDetached = findUnmatchedKeys(service, pod.metadata.labels).length > 0;
  return { pod, service, isDetached, address: service?.spec.clusterIP ?? pod.status?.podIP };
}

/** Returns the database's row of the server at an address. */
export async function findServerRow(c: Context, address: string): Promise<ServerRow | undefined> {
  const db = await connectToOwnCluster(c);
  const rows = await noneBeforeBootstrap(db.read('servers'));
  // Every standalone server has the same address in its database, so only the server itself can report its row.
  if (rows.length > 0 && isStandalone(c.object)) return (await db.at(address).read('servers'))[0];
  return rows.find((row) => row.address === address);
}

const podLost = async (c: Context) =>
  goTo(await statusAfterPodLoss(c), { reason: 'PodLost', message: `Pod ${c.name} is gone` });

/** Has the zone replace a server that cannot get its pinned address back (F7.21). */
async function giveUpLostAddress(c: Context): Promise<GoTo<'observer unrecoverable'> | undefined> {
  const address = pinnedAddressOf(c.object);
  const pod = address === undefined ? undefined : await c.get(Pod, c.name);
  if (address === undefined || pod === undefined) return undefined;
  const isWaiting = isTerminating(pod) || pod.status?.podIP === undefined;
  const isLost = isWaiting
    ? isAddressOverdue(pod) || (await isPinningDisabled(c))
    : hasWrongAddress(c.object, pod);
  if (!isLost) return undefined;
  // This throws while the database is down, when no replacement could join and these volumes may hold the last copy.
  await findServerRow(c, address);
  return goTo('observer unrecoverable', {
    reason: 'AddressLost',
    message: `Pod ${c.name} did not return with the address ${address}, so the server is replaced`,
  });
}

/** Has the zone replace a server whose data is gone, for example with a node's local disks (F7.5). */
async function giveUpLostClaim(c: Context): Promise<GoTo<'observer unrecoverable'> | Pending | undefined> {
  if (c.status !== 'recover observer') return undefined;
  for (const { metadata } of buildServerClaims(c)) {
    const claim = await c.get(PersistentVolumeClaim, metadata.name);
    if (claim !== undefined && !isTerminating(claim)) continue;
    const reason = 'ClaimLost';
    const cause = `PersistentVolumeClaim ${metadata.name} is gone`;
    // While the database is down, no replacement could join.
    const servers = await ignoreFailures(['PeerUnreachable'], (await connectToOwnCluster(c)).read('servers'));
    return servers === undefined
      ? pending(
          `${cause}, and the database is down; bring the claim back, or restore the tenants into a new cluster`,
          { reason },
        )
      : goTo('observer unrecoverable', { reason, message: `${cause}, so the server is replaced` });
  }
  return undefined;
}

export const createService = task('create observer svc', {
  async run(c) {
    if (usesService(c.object)) await c.ensure(Service, buildServerService(c));
  },
});

export const createClaims = task('create observer pvc', {
  async run(c) {
    for (const claim of buildServerClaims(c))
      await c.ensure(PersistentVolumeClaim, claim, { outlives: keepsClaims(c) });
  },
});

export const createPod = task('create observer pod', {
  async run(c) {
    const { spec: cluster } = await requireCluster(c, clusterNameOf(c.object));
    const { service } = await locateServer(c);
    const pod = await c.ensure(Pod, buildServerPod(c, { cluster, serviceIp: service?.spec.clusterIP }));
    if (!isPodLost(c.object, pod)) return attachPodToService(c, pod, service);
    await c.remove(Pod, refOf(pod));
    throw failed('PodLost', `Pod ${c.name} has failed`);
  },
});

export const waitReady = wait('wait observer ready', {
  async until(c) {
    const givenUp = (await giveUpLostClaim(c)) ?? (await giveUpLostAddress(c));
    if (givenUp !== undefined) return givenUp;
    const { pod } = await locateServer(c);
    if (pod === undefined) throw failed('PodLost', `Pod ${c.name} is gone`);
    return (isPodReady(pod) && pod.status?.podIP !== undefined) || pending(`Pod ${c.name} is not ready`);
  },
});

export const waitBootstrapped = wait('wait obcluster bootstrapped', {
  deadline: '35m',
  async until(c) {
    if (await isBootstrapped(await connectToOwnCluster(c))) return true;
    // The database does not know this server yet, so the server can simply start over.
    if ((await locateServer(c)).pod === undefined)
      return goTo('new', { reason: 'PodLost', message: `Pod ${c.name} is gone` });
    return pending('the database is not bootstrapped yet');
  },
});

export const addServer = task('add server', {
  async run(c) {
    const { pod, service, address } = await locateServer(c);
    if (pod === undefined || address === undefined) return podLost(c);
    // A flow of an earlier release may be waiting here, with a Pod that its Service does not select.
    await attachPodToService(c, pod, service);
    if ((await findServerRow(c, address)) !== undefined) return undefined;
    // Record the address first: if the Pod disappears, nothing else identifies the server that must be removed from the
    // database.
    if (c.notes !== address) return pending(`adding ${address}`, { notes: address });
    return (await connectToOwnCluster(c)).run(c, 'add server', { address, zone: c.spec.zone });
  },
});

export const waitActive = wait('wait observer active in cluster', {
  async until(c) {
    const { address, isDetached } = await locateServer(c);
    if (address === undefined) return podLost(c);
    // A wait cannot write, so the flow has to start over.
    if (isDetached)
      throw failed('PodNotSelected', `Service ${c.name} does not select its Pod; the retry repairs that`);
    const row = await findServerRow(c, address);
    if (row?.status !== 'ACTIVE')
      return pending(`the database reports ${address} as ${row?.status ?? 'unknown'}`);
    return row.isServing || pending(`${address} has not started its service yet`);
  },
});

export const deletePod = task<{ lost: Ref[] }>('delete pod', {
  async run(c) {
    for (const pod of c.plan.lost) await c.remove(Pod, pod);
  },
});

export const waitPodDeleted = wait('wait for pod deleted', {
  until: async (c) =>
    !(await c.children(Pod)).some(isTerminating) ||
    (await giveUpLostAddress(c)) ||
    pending(`Pod ${c.name} still exists`),
});

/** Returns the database row of the server being deleted. The address of a lost Pod may now belong to another server. */
async function rowToDelete(c: Step<typeof OBServer>) {
  const live = (await locateServer(c)).address;
  const address = live ?? (typeof c.notes === 'string' ? c.notes : serverAddress(c.object));
  const others =
    live === undefined ? await c.list(OBServer, { 'ref-obcluster': clusterNameOf(c.object) }) : [];
  if (others.some((other) => isViableServer(other) && serverAddress(other) === address)) return undefined;
  return address === '' ? undefined : findServerRow(c, address);
}

export const deleteInCluster = task('delete observer in cluster', {
  async run(c) {
    const held = await findOnlyReplica(c, (await locateServer(c)).pod !== undefined);
    if (held !== undefined) return held;
    const row = await rowToDelete(c);
    if (row === undefined || row.status === 'DELETING') return undefined;
    return (await connectToOwnCluster(c)).run(c, 'delete server', { address: row.address });
  },
});

export const waitDeletedInCluster = wait('wait observer deleted in cluster', {
  deadline: '168h',
  until: async (c) =>
    (await rowToDelete(c)) === undefined || pending('the database is still migrating units off the server'),
});

export const cleanUp = task('clean owned resources', {
  async run(c) {
    const types: ResourceType[] = keepsClaims(c) ? [Pod, Service] : [Pod, Service, PersistentVolumeClaim];
    for (const type of types) for (const child of await c.children(type)) await c.remove(type, refOf(child));
  },
});
