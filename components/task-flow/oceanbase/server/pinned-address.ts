/** Keeps the address of a server that has no Service, on network plugins that let a Pod request its IP (F7.21). */
import type { ObjectOf, Pod } from 'drover/operator';
import type { OBServer } from '../kinds/cluster.js';
import { usesService } from './service.js';

type Server = ObjectOf<typeof OBServer>;

interface NetworkPlugin {
  /** The value of `status.cni`, which ob-operator writes too. */
  name: string;
  /** An annotation that the plugin sets on each of its Pods. */
  marker: string;
  request: (address: string) => Record<string, string>;
}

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

export const detectNetworkPlugin = ({ metadata }: ObjectOf<typeof Pod>): string | undefined =>
  PLUGINS.find(({ marker }) => metadata.annotations?.[marker] !== undefined)?.name;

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
