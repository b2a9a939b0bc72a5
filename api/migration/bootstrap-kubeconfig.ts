import { HUB_KINDS, type HubObject, type ManagedCluster } from './hub-kinds.js';

/** Reads one object from the global hub. */
type Get = <T>(key: {
  apiVersion: string;
  kind: string;
  namespace?: string;
  name: string;
}) => Promise<T | undefined>;

export const urlOf = (hub: ManagedCluster | undefined): string | undefined =>
  hub?.spec.managedClusterClientConfigs?.[0]?.url || undefined;

/**
 * Builds the kubeconfig that klusterlets use to register with the target (M1.6). Returns undefined until the token
 * exists.
 */
export async function readBootstrapKubeconfig(
  get: Get,
  { to, name }: { to: string; name: string },
): Promise<string | undefined> {
  const [hub, account, secret] = await Promise.all([
    get<ManagedCluster>({ ...HUB_KINDS.cluster, name: to }),
    get<HubObject>({ ...HUB_KINDS.managedAccount, namespace: to, name }),
    get<HubObject & { data?: Record<string, string> }>({ ...HUB_KINDS.secret, namespace: to, name }),
  ]);
  // The Secret of an earlier account with the same name may still exist, and its token is no longer valid.
  const isOfAccount =
    secret?.metadata.ownerReferences?.some(({ uid }) => uid === account?.metadata.uid) === true;
  const { token, 'ca.crt': ca } = secret?.data ?? {};
  const server = urlOf(hub);
  if (!isOfAccount || !token || server === undefined) return undefined;
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': to,
    contexts: [{ name: to, context: { cluster: to, user: name } }],
    clusters: [{ name: to, cluster: { server, 'certificate-authority-data': ca } }],
    users: [{ name, user: { token: Buffer.from(token, 'base64').toString('utf8') } }],
  });
}
