/** Measures how long agents take to process new views. */
import { viewState } from '../../api/placement/managed-objects.js';
import { OCM_APIS } from '../../api/placement/names.js';
import type { ManagedClusterView } from '../../api/placement/types.js';
import type { KubeClient } from '../../kube/client.js';
import { watchObjects } from './object-watch.js';

export interface ViewLatency {
  /** Returns the total milliseconds during which at least one view had no result. */
  waited(): number;
  close(): Promise<void>;
}

/** Watches the views of the given clusters. */
export async function watchViewLatency(kube: KubeClient, clusters: readonly string[]): Promise<ViewLatency> {
  const type = { apiVersion: OCM_APIS.view, kind: 'ManagedClusterView' };
  const watches = await Promise.all(
    clusters.map((cluster) => watchObjects<ManagedClusterView>(kube, type, cluster)),
  );
  const pending = new Set<string>();
  let [waited, since] = [0, 0];
  for (const watch of watches)
    watch.onChange(({ object, at }) => {
      if (pending.size > 0) waited += at - since;
      since = at;
      const key = `${object.metadata.namespace}/${object.metadata.name}`;
      if (viewState(object) === 'processing') pending.add(key);
      else pending.delete(key);
    });
  return {
    waited: () => waited,
    async close() {
      await Promise.all(watches.map((watch) => watch.close()));
    },
  };
}
