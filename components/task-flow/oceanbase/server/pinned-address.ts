/** Keeps the address of a server that has no Service, on network plugins that let a Pod request its IP (F7.21). */
import type { ObjectOf, Pod, ReadContext } from 'drover/operator';
import { OBCluster } from '../kinds/cluster.js';
import type { OBServer } from '../kinds/cluster.js';
import { clusterNameOf, getOceanbaseAnnotation, isBeforeBootstrap } from '../relations.js';
import { usesService } from './service.js';

type Context = ReadContext<typeof OBServer>;
type Server = ObjectOf<typeof OBServer>;

interface NetworkPlugin {
  /** The value of `status.cni`, which ob-operator writes too. */
  name: string;
  /** An annotation that the plugin sets on each of its Pods. */
  marker: string;
  request: (address: string) => Record<string, string>;
}

/** How long an old Pod has to release a pinned address, and a scheduled one to get it. */
const ADDRESS_WAIT_MS = 600_000;
/**
 * A Pod with local volumes waits for its drained node. This outlasts the task's deadline, which is harmless: the retry
 * keeps the Pod, and the time counts from the Pod's creation.
 */
const SCHEDULING_WAIT_MS = 2 * 3_600_000;

const KUBE_OVN_ADDRESS = 'ovn.kubernetes.io/ip_address';
const PLUGINS: readonly NetworkPlugin[] = [
  {
    name: 'calico',
    marker: 'cni.projectcalico.org/podIP',
    request: (address) => ({ 'cni.projectcalico.org/ipAddrs': JSON.stringify([address]) }),
  },
  { name: 'kube-ovn', marker: KUBE_OVN_ADDRESS, request: (address) => ({ [KUBE_OVN_ADDRESS]: address }) },
];

const pluginOf = ({ status }: Server): NetworkPlugin | undefined =>
  PLUGINS.find(({ name }) => name === status?.cni);

/** Returns the next `status.cni`. That field pins the address, so it is empty while no database knows the address. */
export async function observeNetworkPlugin(
  c: Context,
  pod?: ObjectOf<typeof Pod>,
): Promise<string | undefined> {
  const recorded = c.object.status?.cni;
  const name =
    PLUGINS.find(({ marker }) => pod?.metadata.annotations?.[marker] !== undefined)?.name ?? recorded;
  if (!name || !['new', 'bootstrap ready'].includes(c.status) || !(await isBeforeBootstrap(c))) return name;
  // ob-operator records the plugin earlier, and an omitted field would keep that value.
  return recorded === undefined ? undefined : '';
}

/**
 * Calico without calico-ipam rejects a request for an IP, which only Events show, so the user has to opt out. The
 * annotation is read from the cluster, because existing servers do not inherit a new one.
 */
export async function isPinningDisabled(c: Context): Promise<boolean> {
  const cluster = await c.get(OBCluster, clusterNameOf(c.object));
  return cluster !== undefined && getOceanbaseAnnotation(cluster, 'pin-pod-ip') === 'false';
}

/** The IP that every Pod of this server must have, if there is one. */
export const pinnedAddressOf = (server: Server): string | undefined =>
  usesService(server) || pluginOf(server) === undefined ? undefined : server.status?.podIp || undefined;

/** The annotations with which a new Pod requests the server's address. */
export function buildAddressRequest(server: Server): Record<string, string> | undefined {
  const address = pinnedAddressOf(server);
  return address === undefined ? undefined : pluginOf(server)?.request(address);
}

/** A Pod can get another IP when its node restarts, or if the plugin ignores the request. */
export function hasWrongAddress(server: Server, { status }: ObjectOf<typeof Pod>): boolean {
  const address = pinnedAddressOf(server);
  return address !== undefined && status?.podIP !== undefined && status.podIP !== address;
}

const isOlderThan = (time: string | undefined, ms: number): boolean =>
  time !== undefined && Date.now() - Date.parse(time) > ms;

/** Whether a Pod that is terminating or has no IP has waited too long. */
export function isAddressOverdue({ metadata, status }: ObjectOf<typeof Pod>): boolean {
  if (metadata.deletionTimestamp !== undefined)
    return isOlderThan(metadata.deletionTimestamp, ADDRESS_WAIT_MS);
  const conditions: { type: string; status: string; lastTransitionTime?: string }[] =
    status?.conditions ?? [];
  const scheduled = conditions.find((one) => one.type === 'PodScheduled' && one.status === 'True');
  return scheduled === undefined
    ? isOlderThan(metadata.creationTimestamp, SCHEDULING_WAIT_MS)
    : isOlderThan(scheduled.lastTransitionTime ?? metadata.creationTimestamp, ADDRESS_WAIT_MS);
}
