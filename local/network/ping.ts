import { errorMessage } from '../../api/core/errors.js';
import { KubeError } from '../../kube/error.js';
import { openCluster } from '../open-cluster.js';

/** Only the response status matters. */
const MAX_RESPONSE_BYTES = 1000;

/**
 * Checks whether the API server in a kubeconfig is ready.
 *
 * @param own - true for a kubeconfig of the local control plane, false for a user's.
 * @returns undefined if it is ready, otherwise the reason
 */
export async function pingKubernetes(kubeconfigFile: string, own: boolean): Promise<string | undefined> {
  try {
    const kube = await openCluster(kubeconfigFile, own);
    await kube.text({ method: 'GET', path: '/readyz', timeoutMs: 5000 }, MAX_RESPONSE_BYTES);
    return undefined;
  } catch (error) {
    const isResponse = error instanceof KubeError && error.code !== 0 && error.reason !== 'ServerStarting';
    return isResponse ? `returned ${error.code}` : errorMessage(error);
  }
}
