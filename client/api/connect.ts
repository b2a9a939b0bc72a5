import { errorMessage } from '../../api/core/errors.js';
import type { KubeClient } from '../../kube/client.js';
import { loadKubeConfig } from '../../kube/config.js';
import { createKubeClient } from '../../kube/kubeconfig-client.js';
import { DroverError } from './errors.js';
import type { ClientOptions } from './types.js';

/** A cluster, and the namespace in which names are looked up. */
export interface Connection {
  kube: KubeClient;
  namespace: string;
}

/** Loads the credentials without contacting the cluster. */
export function connect({ kubeconfig, context, namespace }: ClientOptions): Connection {
  if (kubeconfig === undefined && context !== undefined)
    throw new DroverError('InvalidConfig', `context "${context}" needs a kubeconfig; pass the path of one`);
  if (kubeconfig === undefined && process.env['KUBERNETES_SERVICE_HOST'] === undefined) {
    throw new DroverError(
      'InvalidConfig',
      'the client has no cluster because it does not run in a pod; pass a kubeconfig, such as ".drover/kubeconfig" after "drover up"',
    );
  }
  try {
    const config = loadKubeConfig({ file: kubeconfig, context });
    const current = config.getContextObject(config.getCurrentContext());
    return { kube: createKubeClient(config), namespace: namespace ?? current?.namespace ?? 'default' };
  } catch (error) {
    throw new DroverError('InvalidConfig', errorMessage(error), { cause: error });
  }
}
