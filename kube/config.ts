import { errorMessage } from '../api/core/errors.js';
import { KubeConfig } from './client-node.js';

/**
 * Loads the credentials for one cluster from the given kubeconfig file, or else from the pod's service account.
 * KUBECONFIG is deliberately ignored, so that a component acts only on the cluster that it was configured for.
 *
 * @throws Error that describes what is missing.
 */
export function loadKubeConfig(options: { file?: string; context?: string }): KubeConfig {
  const config = new KubeConfig();
  if (options.file !== undefined) {
    try {
      config.loadFromFile(options.file);
    } catch (error) {
      throw new Error(`cannot read kubeconfig "${options.file}": ${errorMessage(error)}`, {
        cause: error,
      });
    }
    if (options.context !== undefined) {
      const names = config.getContexts().map((context) => context.name);
      if (!names.includes(options.context)) {
        throw new Error(
          `kubeconfig "${options.file}" has no context "${options.context}"; available contexts: ${names.join(', ')}`,
        );
      }
      config.setCurrentContext(options.context);
    }
    return config;
  }
  if (process.env.KUBERNETES_SERVICE_HOST === undefined) {
    throw new Error(
      'no cluster configured: not running in a pod, and DROVER_KUBECONFIG is not set; set it to a kubeconfig file',
    );
  }
  config.loadFromCluster();
  return config;
}
