import { HUB_KINDS, type HubObject, type ManagedCluster } from './hub-kinds.js';

/** Reads one object from the global hub. */
type GetObject = <T>(key: {
  apiVersion: string;
  kind: string;
  namespace?: string;
  name: string;
}) => Promise<T | undefined>;

export const hubServerUrl = (hub: ManagedCluster | undefined): string | undefined =>
  hub?.spec.managedClusterClientConfigs?.[0]?.url || undefined;

/**
 * Builds the kubeconfig that klusterlets use to register with the target (M1.6). Returns undefined until the token
 * exists.
 */
export async function readBootstrapKubeconfig(
  get: GetObject,
  { to, name }: { to: string; name: string },
): Promise<string | undefined> {
  const [hub, account, secret] = await Promise.all([
    get<ManagedCluster>({ ...HUB_KINDS.cluster, name: to }),
    get<HubObject>({ ...HUB_KINDS.managedAccount, namespace: to, name }),
    get<HubObject & { data?: Record<string, string> }>({ ...HUB_KINDS.secret, namespace: to, name }),
  ]);
  // The Secret of an earlier account with the same name may still exist, and its token is no longer valid.
  const isOwnedByAccount =
    secret?.metadata.ownerReferences?.some(({ uid }) => uid === account?.metadata.uid) === true;
  const { token, 'ca.crt': ca } = secret?.data ?? {};
  const server = hubServerUrl(hub);
  if (!isOwnedByAccount || !token || server === undefined) return undefined;
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': to,
    contexts: [{ name: to, context: { cluster: to, user: name } }],
    clusters: [{ name: to, cluster: { server, 'certificate-authority-data': ca } }],
    users: [{ name, user: { token: Buffer.from(token, 'base64').toString('utf8') } }],
  });
}
