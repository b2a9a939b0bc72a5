/** How the global hub reaches the agent of a hub, as annotations of the hub's ManagedCluster say (M8.5, M9.3). */
import type { HubObject } from './hub-kinds.js';
import { HUB_ANNOTATIONS } from './names.js';

/** `native`: tasks of Temporal. The others carry CloudEvents. */
export const TRANSPORTS = ['native', 'kafka', 'http'] as const;
/** Layouts of CloudEvents: that of Global Hub today, and an earlier one. */
export const EVENT_PROTOCOLS = ['current', 'seed'] as const;
/** One of {@link EVENT_PROTOCOLS}. */
export type EventProtocol = (typeof EVENT_PROTOCOLS)[number];

/** Values that the protocol annotation accepts. `directional` is stored and signed as its older name, `seed`. */
export const PROTOCOL_NAMES = [...EVENT_PROTOCOLS, 'directional'] as const;

/** The annotations with their defaults. They are checked in Validating. */
export function linkOf(hub: HubObject | undefined): { transport: string; protocol: string; key: string } {
  const annotations = hub?.metadata.annotations ?? {};
  return {
    transport: annotations[HUB_ANNOTATIONS.transport] ?? 'native',
    protocol: annotations[HUB_ANNOTATIONS.protocol] ?? 'current',
    key: annotations[HUB_ANNOTATIONS.key] ?? '',
  };
}

/** What a voucher says about the agents of two hubs. */
export interface Links {
  /** The trusted keys; empty where a hub has none. */
  keys: { source: string; target: string };
  /** Absent: the agents are native. */
  events?: { transport: 'kafka' | 'http'; source: EventProtocol; target: EventProtocol };
}

/** Reads that from both hubs. */
export function linksOf(hubs: readonly (HubObject | undefined)[]): Links {
  const [source, target] = [linkOf(hubs[0]), linkOf(hubs[1])];
  const keys = { source: source.key, target: target.key };
  const { transport } = source;
  if (transport !== 'kafka' && transport !== 'http') return { keys };
  const protocolOf = ({ protocol }: typeof source): EventProtocol =>
    protocol === 'directional' || protocol === 'seed' ? 'seed' : 'current';
  return { keys, events: { transport, source: protocolOf(source), target: protocolOf(target) } };
}
