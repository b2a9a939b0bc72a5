import type { KubeClient } from '../../../../kube/client.js';
import { KubeError } from '../../../../kube/error.js';
import type { KubeObject } from '../../../../kube/object.js';

/** The fields of a Clusternet member cluster that are needed to connect to it. */
export interface MemberCluster {
  metadata: { name: string; namespace?: string };
  spec?: { clusterId?: string };
}

/** The clients used to connect to a member cluster. */
export interface ChildClusterAccess {
  /**
   * Reads the child's token as the requesting identity. Being allowed to read the token is what authorizes the access.
   */
  kube: KubeClient;
  /**
   * Management cluster client that calls the proxy. It must not impersonate, because a request can impersonate only one
   * user.
   */
  management: KubeClient;
  signal: AbortSignal;
  /** The identity of `kube`, for messages. */
  identity: string;
}

/** A client for a member cluster, or the reason why it is not accessible. */
export type ChildConnection = { ok: true; kube: KubeClient } | { ok: false; why: string };

/** The Secret that holds Clusternet's deployer token, in each cluster's namespace. */
const DEPLOYER_SECRET = 'child-cluster-deployer';
/** Clusternet's proxy reads the child's token from this extra field of this impersonated user. */
const PROXY_USER = 'clusternet';
const TOKEN_EXTRA = 'clusternet-token';

/** Connects to a member cluster through Clusternet's proxy in the parent cluster. */
export async function connectToChildCluster(
  access: ChildClusterAccess,
  cluster: MemberCluster,
): Promise<ChildConnection> {
  const { kube, management, signal, identity } = access;
  const namespace = cluster.metadata.namespace ?? '';
  const id = cluster.spec?.clusterId ?? '';
  if (!/^[0-9a-f-]{8,64}$/.test(id)) return { ok: false, why: 'the ManagedCluster has no clusterId' };
  try {
    const secret = await kube
      .get<KubeObject & { data?: Record<string, string> }>(
        { apiVersion: 'v1', kind: 'Secret', namespace, name: DEPLOYER_SECRET },
        { signal },
      )
      .catch((error: unknown) => {
        if (error instanceof KubeError && error.code === 403) return 'forbidden' as const;
        throw error;
      });
    // These messages appear on every Subscription, so they are short and identical for all clusters.
    if (secret === 'forbidden') {
      return { ok: false, why: `${identity} may not get its Secret ${DEPLOYER_SECRET}` };
    }
    if (secret === undefined) return { ok: false, why: `it has no Secret ${DEPLOYER_SECRET}` };
    const token = Buffer.from(secret.data?.token ?? '', 'base64')
      .toString('utf8')
      .trim();
    if (!/^[\x21-\x7e]+$/.test(token)) {
      return { ok: false, why: `Secret ${namespace}/${DEPLOYER_SECRET} contains no token` };
    }
    const child = management.behind(`/apis/proxies.clusternet.io/v1alpha1/sockets/${id}/proxy/direct`, {
      name: `member cluster ${namespace}/${cluster.metadata.name}`,
      as: { user: PROXY_USER, extra: { [TOKEN_EXTRA]: token } },
    });
    // Check now that the proxy exists. Later, a NotFound from the proxy is indistinguishable from one from the child.
    await child.raw({ method: 'GET', path: '/version', signal, timeoutMs: 10_000 });
    return { ok: true, kube: child };
  } catch (error) {
    if (signal.aborted || !(error instanceof KubeError)) throw error;
    if (error.code === 404) {
      return { ok: false, why: 'the Clusternet proxy (proxies.clusternet.io) is not served' };
    }
    return { ok: false, why: `${error.message}${error.code === 403 ? ` (${identity})` : ''}` };
  }
}
