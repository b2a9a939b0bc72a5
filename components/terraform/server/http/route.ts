/** Types for routes and their responses. */
import type { IncomingMessage } from 'node:http';
import type { ServerCaller } from '../auth/callers.js';

export type RouteResponse =
  | { kind: 'json'; body: unknown; status?: number }
  /** A byte stream. `digest` is its SHA-256 and `bytes` its length, if known. */
  | { kind: 'bytes'; source: AsyncIterable<Uint8Array>; digest?: string; bytes?: number; type?: string }
  /** 204: the requested content does not exist. */
  | { kind: 'nothing' }
  /** 200 with an empty body. */
  | { kind: 'empty' };

export interface RouteRequest {
  request: IncomingMessage;
  /** The path segments that the route's pattern captures, in order. */
  parts: string[];
  query: URLSearchParams;
  caller: ServerCaller;
  /** Aborted when the client disconnects. */
  signal: AbortSignal;
}

export interface Route {
  method: string;
  /** Matches the whole path. Its groups become `parts`. */
  pattern: RegExp;
  /** The route's name in metrics and logs. */
  name: string;
  handle: (request: RouteRequest) => Promise<RouteResponse>;
}

export const jsonResponse = (body: unknown, status?: number): RouteResponse => ({
  kind: 'json',
  body,
  ...(status !== undefined && { status }),
});
