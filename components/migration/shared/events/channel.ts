/** CloudEvents between programs, over any transport. */
import { randomUUID } from 'node:crypto';
import { CloudEvent } from 'cloudevents';

/** The attributes of an event, and its `data` as parsed JSON. */
export type Fields = Record<string, unknown>;

/** An event that has come in. */
export interface Delivery {
  /** Undefined where it is no CloudEvent with JSON in it, or is too large. */
  event: Fields | undefined;
  /** What the transport vouches for: the topic, or the peer whose token came with it. */
  via: string;
}

/** Takes an event. It counts as delivered when this resolves; after a rejection it comes again. */
export type Receiver = (delivery: Delivery) => Promise<void>;

/** An open transport. */
export interface Channel {
  /** Resolves once a topic or a peer has taken the event. */
  send(to: string, event: Fields): Promise<void>;
  close(): Promise<void>;
}

/** A send that the receiver has turned down: repeating it does not help. */
export class SendRefused extends Error {
  override readonly name = 'SendRefused';
}

/** A peer is silent, or too busy. */
export class PeerUnavailable extends Error {
  override readonly name = 'PeerUnavailable';
}

/** Largest data of an event, in bytes. */
export const MAX_EVENT_BYTES = 4 * 1024 * 1024;

/** A valid event of these fields, with a new id unless they have one. */
export const toCloudEvent = (fields: Fields): CloudEvent<unknown> =>
  new CloudEvent<unknown>({ id: randomUUID(), ...fields, datacontenttype: 'application/json' });

/** What a binding reads, if it is one event with an object as its data. */
export function readEvent(read: () => unknown): Fields | undefined {
  try {
    const event = { ...(read() as Fields) };
    const data: unknown = typeof event.data === 'string' ? JSON.parse(event.data) : event.data;
    return typeof data === 'object' && data !== null ? { ...event, data } : undefined;
  } catch {
    return undefined;
  }
}
