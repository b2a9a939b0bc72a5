/**
 * Waits for the response to a `resolve` or `abandon` request. The response is an Event, because requests can also be
 * made with `kubectl annotate`.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { KubeError } from '../../../../kube/error.js';
import type { Opened } from '../control.js';

const PATIENCE_MS = 20_000;
const POLL_MS = 300;

/** `unknown` means that no response arrived in time, or that the user cannot read Events. */
export type Answer = { kind: 'taken' | 'refused'; message: string } | { kind: 'unknown' };

interface AnswerEvent {
  metadata: { name: string };
  reason?: string;
  message?: string;
}

/** Call this before sending the request. Returns a function that waits for the response. */
export async function expectAnswer(opened: Opened): Promise<() => Promise<Answer>> {
  const earlier = (await answersOf(opened))?.map(({ metadata }) => metadata.name);
  return async () => {
    if (earlier === undefined) return { kind: 'unknown' };
    for (const end = Date.now() + PATIENCE_MS; Date.now() < end; await sleep(POLL_MS)) {
      const event = (await answersOf(opened))?.find(({ metadata }) => !earlier.includes(metadata.name));
      if (event !== undefined)
        return { kind: event.reason === 'DRPCResolved' ? 'taken' : 'refused', message: event.message ?? '' };
    }
    return { kind: 'unknown' };
  };
}

async function answersOf({ hub, key, control }: Opened): Promise<AnswerEvent[] | undefined> {
  try {
    const { items } = await hub.kube.list<AnswerEvent>(
      { apiVersion: 'v1', kind: 'Event' },
      { namespace: key.namespace, fieldSelector: `involvedObject.uid=${control.metadata.uid ?? ''}` },
    );
    return items.filter(({ reason }) => reason === 'DRPCResolved' || reason === 'DRPCResolveRefused');
  } catch (error) {
    if (error instanceof KubeError) return undefined;
    throw error;
  }
}
