import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';

/**
 * Returns a warning if a plan's ServiceAccount does not exist. Every action would be denied, and the bridge cannot warn
 * in advance because it has no permission to read ServiceAccounts.
 */
export async function checkServiceAccountExists(
  kube: KubeClient,
  { namespace, name }: { namespace: string; name: string },
): Promise<string | undefined> {
  try {
    const found = await kube.get({ apiVersion: 'v1', kind: 'ServiceAccount', namespace, name });
    return found === undefined
      ? `ServiceAccount "${name}", which the plan runs as, does not exist in namespace ${namespace}: every action will be denied`
      : undefined;
  } catch (error) {
    // A user who cannot read ServiceAccounts may still run the plan.
    if (error instanceof KubeError && error.code === 403) return undefined;
    throw error;
  }
}
