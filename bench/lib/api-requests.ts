/** Counts API requests, using the API server's own metrics. */
import type { KubeClient } from '../../kube/client.js';

/** Counters by `VERB resource` or `VERB resource/subresource`. */
export interface ApiCounters {
  requests: Map<string, number>;
  /** Bytes of request bodies, by resource. */
  bodyBytes: Map<string, number>;
}

const MAX_BYTES = 64 << 20;
const WRITES = new Set(['POST', 'PUT', 'PATCH', 'APPLY', 'DELETE', 'DELETECOLLECTION']);
/** Resources that the control plane writes regardless of the number of runs. */
const BACKGROUND = new Set(['leases', 'nodes', 'nodes/status', 'apiservices', 'apiservices/status']);

/**
 * Reads the counters.
 * @throws KubeError if this account may not read `/metrics`
 */
export async function readApiCounters(kube: KubeClient): Promise<ApiCounters> {
  const text = await kube.text(
    { method: 'GET', path: '/metrics', headers: { accept: 'text/plain' }, timeoutMs: 60_000 },
    MAX_BYTES,
  );
  return parseApiCounters(text);
}

/** Extracts the counters from the API server's metrics. */
export function parseApiCounters(text: string): ApiCounters {
  const counters: ApiCounters = { requests: new Map(), bodyBytes: new Map() };
  const add = (map: Map<string, number>, key: string, value: number): void => {
    map.set(key, (map.get(key) ?? 0) + value);
  };
  for (const line of text.split('\n')) {
    const total = line.startsWith('apiserver_request_total{');
    if (!total && !line.startsWith('apiserver_request_body_size_bytes_sum{')) continue;
    const end = line.lastIndexOf('}');
    const labels = parseLabels(line.slice(line.indexOf('{') + 1, end));
    const value = Number(line.slice(end + 1));
    const { resource = '', subresource = '', verb = '' } = labels;
    if (resource === '') continue;
    if (total)
      add(counters.requests, `${verb} ${resource}${subresource === '' ? '' : `/${subresource}`}`, value);
    else add(counters.bodyBytes, resource, value);
  }
  return counters;
}

function parseLabels(text: string): Record<string, string> {
  return Object.fromEntries(
    [...text.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)].map(([, name = '', value = '']) => [name, value]),
  );
}

/** Returns the increase of each counter between two readings. Unchanged counters are omitted. */
export function counterDeltas(
  after: ReadonlyMap<string, number>,
  before: ReadonlyMap<string, number>,
): Map<string, number> {
  return new Map(
    [...after].flatMap(([key, value]) => {
      const delta = value - (before.get(key) ?? 0);
      return delta === 0 ? [] : [[key, delta] as const];
    }),
  );
}

export type RequestClass = 'write' | 'event' | 'review' | 'read' | 'background';

/**
 * Classifies a counter. A write changes an object, an event is a write of an Event, a review checks authentication or
 * permissions and changes nothing, and background is the control plane's own traffic.
 */
export function classifyRequest(counter: string): RequestClass {
  const [verb = '', resource = ''] = counter.split(' ');
  if (BACKGROUND.has(resource)) return 'background';
  if (!WRITES.has(verb)) return 'read';
  if (resource === 'events') return 'event';
  return resource.endsWith('reviews') || resource === 'serviceaccounts/token' ? 'review' : 'write';
}
