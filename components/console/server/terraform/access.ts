/** Chooses the token with which the console reads plans and logs from drover-server (O10.12). */
import { SERVER_AUDIENCE } from '../../../../api/terraform/run-pin.js';
import type { Transport } from '../../../../kube/transport.js';
import type { Credential } from '../auth/sessions.js';

export interface StateServerAccess {
  url: string;
  /** PEM. Default: the system's CAs. */
  ca?: string | undefined;
  token: string;
  /** Whose token it is, if not the user's. */
  identity?: string | undefined;
}

export type StateServerResolver = (credential: Credential, api: Transport) => Promise<StateServerAccess>;

/** As long as the longest stream. */
const TOKEN_SECONDS = 3600;

/** @param account `NAMESPACE/NAME` of the ServiceAccount for users of a kubeconfig, which may have no token */
export const createStateServerAccess =
  (server: Pick<StateServerAccess, 'url' | 'ca'>, account: string | undefined): StateServerResolver =>
  async (credential, api) => {
    if (credential.method !== 'link') return { ...server, token: credential.token };
    if (account === undefined)
      throw new Error('a sign-in link has no token; start the console with --iac-account');
    const [namespace, name] = account.split('/');
    const { status } = await api.json<{ status: { token: string } }>({
      method: 'POST',
      path: `/api/v1/namespaces/${namespace}/serviceaccounts/${name}/token`,
      body: {
        apiVersion: 'authentication.k8s.io/v1',
        kind: 'TokenRequest',
        spec: { audiences: [SERVER_AUDIENCE], expirationSeconds: TOKEN_SECONDS },
      },
    });
    return { ...server, token: status.token, identity: `ServiceAccount ${account}` };
  };
