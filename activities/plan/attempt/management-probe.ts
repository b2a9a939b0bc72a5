/**
 * Finds out whether the management cluster is down. An attempt's own calls cannot show that: they also hang on a healthy
 * cluster, in a webhook or an aggregated API that the dead site served.
 */
import { API_VERSION } from '../../../api/core/group.js';
import type { KubeClient } from '../../../kube/client.js';
import { isRetryable } from '../../../kube/error.js';

export const PROBE_TIMEOUT_MS = 1_000;
const MAX_AGE_MS = 200;

/** Resolves to whether the cluster is down, within a second. */
export type ManagementProbe = () => Promise<boolean>;

/** Concurrent attempts share one request. */
export function createManagementProbe(kube: Pick<KubeClient, 'list'>): ManagementProbe {
  let shared: Promise<boolean> | undefined;
  async function probe(): Promise<boolean> {
    const signal = AbortSignal.timeout(PROBE_TIMEOUT_MS);
    try {
      // Every worker may list policies, and a consistent list needs etcd.
      await kube.list(
        { apiVersion: API_VERSION, kind: 'DRPolicy' },
        { limit: 1, metadataOnly: true, signal },
      );
      return false;
    } catch (error) {
      return signal.aborted || isRetryable(error);
    } finally {
      setTimeout(() => (shared = undefined), MAX_AGE_MS).unref();
    }
  }
  return () => (shared ??= probe());
}
