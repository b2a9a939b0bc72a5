import { errorMessage } from '../../api/core/errors.js';
import type { KubeClient } from '../../kube/client.js';
import { KubeError } from '../../kube/error.js';
import type { KubeObject } from '../../kube/object.js';
import { ownNamespace } from '../../kube/own-namespace.js';

type Deployment = KubeObject & { spec?: { replicas?: number } };

const BRIDGES = 'app.kubernetes.io/name=drover,app.kubernetes.io/component=bridge';

/**
 * Checks whether an older bridge runs in another namespace of the cluster. Two installations that share a Temporal
 * namespace detect each other through their claims. With separate Temporals, both would start the same executions.
 *
 * @returns a check that resolves to the reason why nothing may start, or to undefined if there is no older bridge or
 *   listing Deployments is forbidden
 */
export function createOtherInstallationCheck(
  config: { namespace: string | undefined },
  kube: Pick<KubeClient, 'list'>,
): () => Promise<string | undefined> {
  return async () => {
    const own = await ownNamespace(config.namespace);
    let bridges: Deployment[];
    try {
      const type = { apiVersion: 'apps/v1', kind: 'Deployment' };
      const { items } = await kube.list<Deployment>(type, { labelSelector: BRIDGES });
      bridges = items.filter(({ spec }) => (spec?.replicas ?? 1) > 0);
    } catch (error) {
      if (error instanceof KubeError && error.code === 403) return undefined;
      throw new Error(
        `cannot check for another Drover installation in this cluster: ${errorMessage(error)}`,
        {
          cause: error,
        },
      );
    }
    const [first] = bridges.sort((a, b) => creationSortKey(a).localeCompare(creationSortKey(b)));
    // A bridge without a Deployment, such as one started by "drover up", yields to any that has one.
    if (first === undefined || first.metadata.namespace === own) return undefined;
    const { namespace = '', name } = first.metadata;
    return `another Drover is already installed in this cluster (Deployment ${namespace}/${name}), and one installation serves all namespaces; uninstall this one, or uninstall the other and executions start here automatically`;
  };
}

/** Sorts by creation time, with the name as a tiebreaker. */
const creationSortKey = ({ metadata: { creationTimestamp, namespace, name } }: Deployment): string =>
  `${creationTimestamp ?? ''} ${namespace ?? ''}/${name}`;
