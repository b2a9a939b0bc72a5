import type { KubeClient } from '../../kube/client.js';
import type { ObjectKey } from '../../kube/object.js';

/** The namespace of Drover's own objects, as on any cluster. */
export const systemNamespace = 'drover-system';

/** The webhook configurations that the bridge registers. */
export const webhookConfigurations: readonly (ObjectKey & { plural: string })[] = (
  ['Validating', 'Mutating'] as const
).map((sort) => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: `${sort}WebhookConfiguration`,
  plural: `${sort.toLowerCase()}webhookconfigurations`,
  name: 'drover',
}));

/**
 * Deletes webhook configurations left by an earlier bridge. They fail closed, and the bridge that is starting now does
 * not serve them.
 */
export async function removeWebhooks(kube: KubeClient): Promise<void> {
  for (const key of webhookConfigurations) await kube.delete(key);
}
