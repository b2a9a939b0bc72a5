import { existsSync } from 'node:fs';
import type { KubeClient } from '../kube/client.js';

/** The user's own cluster, chosen by a kubeconfig's current context. */
export interface UserCluster {
  kube: KubeClient;
  context: string;
  server: string;
  /** The kubeconfig for Drover's processes, with every path made absolute. */
  kubeconfig: string;
}

/**
 * Opens the user's own cluster.
 *
 * @param source - a kubeconfig file, or `current` for what kubectl would use (KUBECONFIG, else ~/.kube/config).
 * @throws Error when there is no such file or it has no usable current context.
 */
export async function openUserCluster(source: { file: string } | 'current'): Promise<UserCluster> {
  // Loaded on demand, because the library is large and the local control plane does not need it.
  const [{ loadDefaultKubeConfig, loadKubeConfig }, kubeconfigFiles, { createKubeClient }] =
    await Promise.all([
      import('../kube/config.js'),
      import('../kube/kubeconfig-files.js'),
      import('../kube/kubeconfig-client.js'),
    ]);
  if (source !== 'current' && !existsSync(source.file))
    throw new Error(`kubeconfig file ${source.file} does not exist`);
  const files =
    source === 'current' ? kubeconfigFiles.findDefaultKubeconfigFiles(process.env) : [source.file];
  const config = source === 'current' ? loadDefaultKubeConfig(process.env) : loadKubeConfig(source);
  const kube = createKubeClient(config);
  return {
    kube,
    context: config.getCurrentContext(),
    server: kube.server,
    // Without files, the credentials are those of the pod.
    kubeconfig:
      files.length === 0 ? config.exportConfig() : JSON.stringify(kubeconfigFiles.readKubeconfigFiles(files)),
  };
}
