import type { KubeClient } from '../../../kube/client.js';

const NAME = 'multicluster-global-hub-manager';

/** Says so where Global Hub's own controller of migrations runs in a namespace, or is about to (M2.6). */
export async function findGlobalHubManager(kube: KubeClient, namespace: string): Promise<string | undefined> {
  const found = await kube.get<{ spec: { replicas?: number }; status?: { replicas?: number } }>({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    namespace,
    name: NAME,
  });
  if (found === undefined || (found.spec.replicas === 0 && !found.status?.replicas)) return undefined;
  return `Deployment ${namespace}/${NAME} has replicas and carries out migrations itself; Drover begins none there until it is scaled to 0`;
}
