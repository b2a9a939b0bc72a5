/** Exchanges CloudEvents between components over any transport. */
import { randomUUID } from 'node:crypto';
import { CloudEvent } from 'cloudevents';

/** The attributes of an event, and its `data` as parsed JSON. */
export type Fields = Record<string, unknown>;

export interface Delivery {
  /** Undefined if the payload is too large or is not a CloudEvent with JSON data. */
  event: Fields | undefined;
  /** The origin that the transport authenticated: the topic, or the peer whose token was presented. */
  via: string;
}

/** Handles an event. The event counts as delivered when the promise resolves, and is redelivered if it rejects. */
export type Receiver = (delivery: Delivery) => Promise<void>;

/** An open transport. */
export interface Channel {
  /** Resolves once the topic or peer has accepted the event. */
  send(to: string, event: Fields): Promise<void>;
  close(): Promise<void>;
}

/** The receiver rejected the event, and retrying will not help. */
export class SendRefused extends Error {
  override readonly name = 'SendRefused';
}

/** A peer is not responding or is overloaded. */
export class PeerUnavailable extends Error {
  override readonly name = 'PeerUnavailable';
}

/** Maximum size of an event's data, in bytes. */
export const MAX_EVENT_BYTES = 4 * 1024 * 1024;

/** Builds a valid event from the fields, and generates an ID if they have none. */
export const toCloudEvent = (fields: Fields): CloudEvent<unknown> =>
  new CloudEvent<unknown>({ id: randomUUID(), ...fields, datacontenttype: 'application/json' });

/**
 * Returns the event that a protocol binding reads, or undefined unless it is a single event whose data is an object.
 */
export function readEvent(read: () => unknown): Fields | undefined {
  try {
    const event = { ...(read() as Fields) };
    const data: unknown = typeof event.data === 'string' ? JSON.parse(event.data) : event.data;
    return typeof data === 'object' && data !== null ? { ...event, data } : undefined;
  } catch {
    return undefined;
  }
}
