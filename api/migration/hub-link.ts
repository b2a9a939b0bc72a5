/** How the global hub reaches a hub's agent, as configured by annotations on the hub's ManagedCluster (M8.5, M9.3). */
import type { HubObject } from './hub-kinds.js';
import { HUB_ANNOTATIONS } from './names.js';

/** `native` uses Temporal tasks. The other transports carry CloudEvents. */
export const TRANSPORTS = ['native', 'kafka', 'http'] as const;
/**
 * CloudEvent layouts: the one that Global Hub uses today, and an earlier one (`seed`, which users write as
 * `directional`).
 */
export const EVENT_PROTOCOLS = ['current', 'seed'] as const;
export type EventProtocol = (typeof EVENT_PROTOCOLS)[number];

/** Values that the protocol annotation accepts. `directional` is stored and signed as its older name, `seed`. */
export const PROTOCOL_NAMES = [...EVENT_PROTOCOLS, 'directional'] as const;

/** Reads the link annotations and applies their defaults. The Validating stage checks the values. */
export function readHubLink(hub: HubObject | undefined): {
  transport: string;
  protocol: string;
  key: string;
} {
  const annotations = hub?.metadata.annotations ?? {};
  return {
    transport: annotations[HUB_ANNOTATIONS.transport] ?? 'native',
    protocol: annotations[HUB_ANNOTATIONS.protocol] ?? 'current',
    key: annotations[HUB_ANNOTATIONS.key] ?? '',
  };
}

/** The part of a signed token that describes the agents of both hubs. */
export interface HubLinks {
  /** The trusted keys. A key is empty if the hub has none. */
  keys: { source: string; target: string };
  /** Absent if the agents use the native transport. */
  events?: { transport: 'kafka' | 'http'; source: EventProtocol; target: EventProtocol };
}

/** Reads the links of the source and the target, in that order. */
export function readHubLinks(hubs: readonly (HubObject | undefined)[]): HubLinks {
  const [source, target] = [readHubLink(hubs[0]), readHubLink(hubs[1])];
  const keys = { source: source.key, target: target.key };
  const { transport } = source;
  if (transport !== 'kafka' && transport !== 'http') return { keys };
  const protocolOf = ({ protocol }: typeof source): EventProtocol =>
    protocol === 'directional' || protocol === 'seed' ? 'seed' : 'current';
  return { keys, events: { transport, source: protocolOf(source), target: protocolOf(target) } };
}
