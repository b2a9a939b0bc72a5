/** Watches Ramen's ConfigMap, so that a change reaches the managed clusters at once (P21.2). */
import { RAMEN_SETTINGS } from '../../api/placement/names.js';
import { isResourceVersionExpired, listAndWatch } from '../../kube/list-and-watch.js';
import type { KubeObject } from '../../kube/object.js';
import type { Sweep, WatchHandler } from '../core/controller.js';
import type { PlacementControllerDeps } from './deps.js';

const CONFIG_MAP = { apiVersion: 'v1', kind: 'ConfigMap' };
const BACKOFF = { minMs: 500, maxMs: 60_000 };

/**
 * Enqueues `keys` whenever the ConfigMap changes. It is not one of the bridge's caches, because the bridge must start
 * without it: the workflows also read the settings every ten minutes.
 */
export function watchRamenSettings(
  { config, kube, log }: Pick<PlacementControllerDeps, 'config' | 'kube' | 'log'>,
  keys: () => string[],
): WatchHandler & Sweep {
  const selection = {
    namespace: config['ramen-namespace'],
    fieldSelector: `metadata.name=${RAMEN_SETTINGS.configMap}`,
  };
  let enqueue: ((key: string) => void) | undefined;
  let seen: string | undefined;
  const notice = (configMap: KubeObject | undefined): void => {
    if (configMap?.metadata.resourceVersion === seen) return;
    seen = configMap?.metadata.resourceVersion;
    for (const key of keys()) enqueue?.(key);
  };
  return {
    connect(queue) {
      enqueue = (key) => queue.add(key);
    },
    async run(signal) {
      const steps = listAndWatch({
        async read() {
          const { metadata, items } = await kube.list(CONFIG_MAP, { ...selection, signal });
          return { version: metadata.resourceVersion, configMap: items[0] };
        },
        watch: (resourceVersion) =>
          kube.watch<KubeObject>(CONFIG_MAP, { ...selection, resourceVersion, signal }),
        shouldRetry: () => true,
        backoff: BACKOFF,
        signal,
      });
      for await (const step of steps) {
        if (step.kind === 'read') notice(step.state.configMap);
        else if (step.kind === 'event') {
          if (step.event.type !== 'BOOKMARK') notice(step.event.object);
        } else if (!isResourceVersionExpired(step.error))
          log.warn({ err: step.error }, "cannot watch Ramen's ConfigMap; retrying");
      }
    },
  };
}
