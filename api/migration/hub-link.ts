/** How the global hub reaches a hub's agent, as configured by annotations on the hub's ManagedCluster (M8.5, M9.3). */
import type { HubObject } from './hub-kinds.js';
import { HUB_ANNOTATIONS } from './names.js';

/** `native` uses Temporal tasks. The other transports carry CloudEvents. */
export const TRANSPORTS = ['native', 'kafka', 'http'] as const;
/**
 * CloudEvent layouts: that of Global Hub 1.8 and later, that of 1.6 and 1.7, and `seed`, which only Drover's agent
 * uses.
 */
export const EVENT_PROTOCOLS = ['current', 'v1.7', 'seed'] as const;
export type EventProtocol = (typeof EVENT_PROTOCOLS)[number];

const PROTOCOL_ALIASES = new Map<string, EventProtocol>([
  ['v1.6', 'v1.7'],
  ['directional', 'seed'],
]);

/** Returns the protocol that a value of the annotation stands for, under the name that is stored and signed. */
export const findEventProtocol = (value: string): EventProtocol | undefined =>
  PROTOCOL_ALIASES.get(value) ?? EVENT_PROTOCOLS.find((protocol) => protocol === value);

/** Which value of the protocol annotation fits which agent. */
export const PROTOCOL_ADVICE =
  "use current for Drover's agent and for Global Hub 1.8 or later, v1.7 for Global Hub 1.6 and 1.7, and upgrade an older agent";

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
  const protocolOf = ({ protocol }: typeof source): EventProtocol => findEventProtocol(protocol) ?? 'current';
  return { keys, events: { transport, source: protocolOf(source), target: protocolOf(target) } };
}
