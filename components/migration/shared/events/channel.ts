/** Exchanges CloudEvents between components over any transport. */
import { randomUUID } from 'node:crypto';
import { CloudEvent } from 'cloudevents';

/** The attributes of an event, and its `data` as parsed JSON. */
export type CloudEventFields = Record<string, unknown>;

export interface EventDelivery {
  /** Undefined if the payload is too large or is not a CloudEvent with JSON data. */
  event: CloudEventFields | undefined;
  /** The origin that the transport authenticated: the topic, or the peer whose token was presented. */
  via: string;
}

/** Handles an event. The event counts as delivered when the promise resolves, and is redelivered if it rejects. */
export type EventReceiver = (delivery: EventDelivery) => Promise<void>;

/** An open transport. */
export interface EventChannel {
  /** Resolves once the topic or peer has accepted the event. */
  send(to: string, event: CloudEventFields): Promise<void>;
  close(): Promise<void>;
}

/** The receiver rejected the event, and retrying will not help. */
export class SendRejectedError extends Error {
  override readonly name = 'SendRefused';
}

/** A peer is not responding or is overloaded. */
export class PeerUnavailableError extends Error {
  override readonly name = 'PeerUnavailable';
}

/** Maximum size of an event's data, in bytes. */
export const MAX_EVENT_BYTES = 4 * 1024 * 1024;

/** Builds a valid event from the fields, and generates an ID if they have none. */
export const toCloudEvent = (fields: CloudEventFields): CloudEvent<unknown> =>
  new CloudEvent<unknown>({ id: randomUUID(), ...fields, datacontenttype: 'application/json' });

/**
 * Returns the event that a protocol binding reads, or undefined unless it is a single event whose data is an object.
 */
export function parseCloudEvent(read: () => unknown): CloudEventFields | undefined {
  try {
    const event = { ...(read() as CloudEventFields) };
    const data: unknown = typeof event.data === 'string' ? JSON.parse(event.data) : event.data;
    return typeof data === 'object' && data !== null ? { ...event, data } : undefined;
  } catch {
    return undefined;
  }
}
