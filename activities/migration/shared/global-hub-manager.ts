import type { KubeClient } from '../../../kube/client.js';

const NAME = 'multicluster-global-hub-manager';

/** Returns a message if Global Hub's own migration controller is running, or is about to run, in a namespace (M2.6). */
export async function findGlobalHubManager(kube: KubeClient, namespace: string): Promise<string | undefined> {
  const found = await kube.get<{ spec: { replicas?: number }; status?: { replicas?: number } }>({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    namespace,
    name: NAME,
  });
  if (found === undefined || (found.spec.replicas === 0 && !found.status?.replicas)) return undefined;
  return `Deployment ${namespace}/${NAME} has replicas and runs migrations itself, so Drover starts none in that namespace; create the migration in another namespace, and name that one in --migration-namespaces`;
}
