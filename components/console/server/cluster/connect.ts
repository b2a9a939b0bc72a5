import { KubeConfig } from '../../../../kube/client-node.js';
import type { KubeRequestObserver } from '../../../../kube/exchange.js';
import { createKubeconfigEndpoint } from '../../../../kube/kubeconfig-client.js';
import { createTransport, type Endpoint, type Transport } from '../../../../kube/transport.js';
import type { Credential } from '../auth/sessions.js';

/** Returns a function that connects to the API server as one user. */
export function createConnector(
  kubeConfig: KubeConfig,
  onExchange: KubeRequestObserver | undefined,
): (credential: Credential) => Transport {
  const local = createKubeconfigEndpoint(kubeConfig);
  // The API server prefers a client certificate to a token, so tokens need connections without the kubeconfig's.
  const withoutUser = new KubeConfig();
  withoutUser.loadFromClusterAndUser(kubeConfig.getCurrentCluster()!, { name: 'none' });
  const anonymous = createKubeconfigEndpoint(withoutUser);
  const withToken = (token: string): Endpoint => ({
    server: anonymous.server,
    authenticate: async () => ({
      dispatcher: (await anonymous.authenticate(false)).dispatcher,
      headers: { authorization: `Bearer ${token}` },
    }),
  });
  return (credential) =>
    createTransport(credential.method === 'link' ? local : withToken(credential.token), { onExchange });
}
