import { setTimeout as sleep } from 'node:timers/promises';
import { HUB_KINDS, type HubObject } from '../../../api/migration/hub-kinds.js';
import type { KubeClient } from '../../../kube/client.js';
import type { Hub } from './hub.js';

/** Each of these is named after a cluster, or is in its namespace. */
const WATCHED = [
  { type: HUB_KINDS.cluster },
  { type: HUB_KINDS.work },
  { type: HUB_KINDS.namespace },
  { type: HUB_KINDS.lease, fieldSelector: 'metadata.name=managed-cluster-lease' },
];
/** The watches outlast a step by this much, since the next one usually follows. */
const LINGER_MS = 15_000;
const RETRY_MS = 2000;

/** One set of watches for all steps that wait. It keeps no object, and an idle agent watches nothing. */
export function watchChanges(kube: KubeClient, onError: (error: unknown) => void): Hub['onChange'] {
  const listeners = new Set<(cluster: string | undefined) => void>();
  let watching: AbortController | undefined;
  let lingering: NodeJS.Timeout | undefined;
  const tell = (cluster: string | undefined): void => listeners.forEach((listener) => listener(cluster));

  async function follow(
    { type, fieldSelector }: (typeof WATCHED)[number],
    signal: AbortSignal,
  ): Promise<void> {
    while (!signal.aborted) {
      try {
        const { resourceVersion } = (
          await kube.list(type, { fieldSelector, limit: 1, metadataOnly: true, signal })
        ).metadata;
        // Anything may have happened before that version.
        tell(undefined);
        for await (const event of kube.watch<HubObject>(type, { resourceVersion, fieldSelector, signal })) {
          if (event.type !== 'BOOKMARK') tell(event.object.metadata.namespace ?? event.object.metadata.name);
        }
      } catch (error) {
        if (!signal.aborted) onError(error);
      }
      await sleep(RETRY_MS, undefined, { ref: false });
    }
  }

  return (listener) => {
    listeners.add(listener);
    clearTimeout(lingering);
    if (watching === undefined) {
      watching = new AbortController();
      for (const watched of WATCHED) void follow(watched, watching.signal);
    }
    return () => {
      listeners.delete(listener);
      if (listeners.size > 0) return;
      lingering = setTimeout(() => {
        watching?.abort();
        watching = undefined;
      }, LINGER_MS).unref();
    };
  };
}
