import { readFile } from 'node:fs/promises';
import { certificateEndpoint } from '../kube/certificate-endpoint.js';
import { createEndpointClient, type KubeClient } from '../kube/client.js';
import { parseKubeconfig } from './kubeconfig.js';
import { openUserCluster } from './user-cluster.js';

/**
 * Creates a client for the cluster of a data directory.
 *
 * @param own - true for a kubeconfig of the local control plane, false for a user's.
 */
export const openCluster = async (kubeconfigFile: string, own: boolean): Promise<KubeClient> =>
  own ? openLocalCluster(kubeconfigFile) : (await openUserCluster({ file: kubeconfigFile })).kube;

/**
 * Creates a client for a kubeconfig of the local control plane. It avoids the general kubeconfig library, which is
 * large and not needed for files that Drover wrote.
 */
export const openLocalCluster = async (kubeconfigFile: string): Promise<KubeClient> =>
  createEndpointClient(certificateEndpoint(parseKubeconfig(await readFile(kubeconfigFile, 'utf8'))));
