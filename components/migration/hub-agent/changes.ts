import { setTimeout as sleep } from 'node:timers/promises';
import { HUB_KINDS, type HubObject } from '../../../api/migration/hub-kinds.js';
import type { KubeClient } from '../../../kube/client.js';
import type { AgentHub } from './hub.js';

/** Each of these objects is either named after a cluster or in the cluster's namespace. */
const WATCHED = [
  { type: HUB_KINDS.cluster },
  { type: HUB_KINDS.work },
  { type: HUB_KINDS.namespace },
  { type: HUB_KINDS.lease, fieldSelector: 'metadata.name=managed-cluster-lease' },
];
/** How long the watches stay open after a step ends, because the next step usually follows soon. */
const LINGER_MS = 15_000;
const RETRY_MS = 2000;

/** Shares one set of watches among all waiting steps. It caches no objects, and an idle agent watches nothing. */
export function watchHubChanges(kube: KubeClient, onError: (error: unknown) => void): AgentHub['onChange'] {
  const listeners = new Set<(cluster: string | undefined) => void>();
  let watching: AbortController | undefined;
  let lingering: NodeJS.Timeout | undefined;
  const notify = (cluster: string | undefined): void => listeners.forEach((listener) => listener(cluster));

  async function runWatch(
    { type, fieldSelector }: (typeof WATCHED)[number],
    signal: AbortSignal,
  ): Promise<void> {
    while (!signal.aborted) {
      try {
        const { resourceVersion } = (
          await kube.list(type, { fieldSelector, limit: 1, metadataOnly: true, signal })
        ).metadata;
        // Any cluster may have changed before this resourceVersion.
        notify(undefined);
        for await (const event of kube.watch<HubObject>(type, { resourceVersion, fieldSelector, signal })) {
          if (event.type !== 'BOOKMARK')
            notify(event.object.metadata.namespace ?? event.object.metadata.name);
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
      for (const watched of WATCHED) void runWatch(watched, watching.signal);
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
