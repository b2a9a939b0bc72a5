/**
 * Waits for the response to a `resolve` or `abandon` request. The response is an Event, because requests can also be
 * made with `kubectl annotate`.
 */
import { KubeError } from '../../../../kube/error.js';
import { pollUntil } from '../../../../runtime/poll.js';
import type { LoadedDrpc } from '../control.js';

const TIMEOUT_MS = 20_000;
const POLL_MS = 300;

/** `unknown` means that no response arrived in time, or that the user cannot read Events. */
export type PlacementResponse = { kind: 'taken' | 'refused'; message: string } | { kind: 'unknown' };

interface ResponseEvent {
  metadata: { name: string };
  reason?: string;
  message?: string;
}

/** Call this before sending the request. Returns a function that waits for the response. */
export async function expectPlacementResponse(loaded: LoadedDrpc): Promise<() => Promise<PlacementResponse>> {
  const earlier = (await listResponseEvents(loaded))?.map(({ metadata }) => metadata.name);
  return async () => {
    if (earlier === undefined) return { kind: 'unknown' };
    const polling = { timeoutMs: TIMEOUT_MS, everyMs: POLL_MS };
    return (await pollUntil(() => findResponse(loaded, earlier), Boolean, polling)) ?? { kind: 'unknown' };
  };
}

async function findResponse(
  loaded: LoadedDrpc,
  earlier: readonly string[],
): Promise<PlacementResponse | undefined> {
  const event = (await listResponseEvents(loaded))?.find(({ metadata }) => !earlier.includes(metadata.name));
  if (event !== undefined)
    return { kind: event.reason === 'DRPCResolved' ? 'taken' : 'refused', message: event.message ?? '' };
  // A deletion can end before its workflow has responded.
  const { hub, key, control } = loaded;
  const isGone = control.metadata.deletionTimestamp !== undefined && (await hub.kube.get(key)) === undefined;
  return isGone ? { kind: 'taken', message: 'the DRPlacementControl is deleted' } : undefined;
}

async function listResponseEvents({ hub, key, control }: LoadedDrpc): Promise<ResponseEvent[] | undefined> {
  try {
    const { items } = await hub.kube.list<ResponseEvent>(
      { apiVersion: 'v1', kind: 'Event' },
      { namespace: key.namespace, fieldSelector: `involvedObject.uid=${control.metadata.uid ?? ''}` },
    );
    return items.filter(({ reason }) => reason === 'DRPCResolved' || reason === 'DRPCResolveRefused');
  } catch (error) {
    if (error instanceof KubeError) return undefined;
    throw error;
  }
}
