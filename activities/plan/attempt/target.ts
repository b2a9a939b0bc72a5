import { createHash } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { Agent } from 'undici';
import { renderString } from '../../../api/plan/template/render.js';
import type { RenderScope } from '../../../api/plan/template/render.js';
import type { ActionTarget } from '../../../api/plan/types.js';
import type { TraceRequest } from '../../../api/core/trace-context.js';
import { createEndpointClient } from '../../../kube/client.js';
import type { Endpoint } from '../../../kube/transport.js';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import { causesOf } from '../../core/causes.js';
import { EgressRefused } from '../../core/egress.js';
import type { EgressPolicy } from '../../core/egress.js';
import type { AttemptResult } from './handler.js';
import { KUBECONFIG_USER } from '../../core/kube-errors.js';
import { readSecretKey } from '../../core/secrets.js';
import type { SecretReader } from '../../core/secrets.js';
import { readTargetKubeconfig } from './target-kubeconfig.js';
import type { TargetCluster } from './target-kubeconfig.js';

/** A connection to another cluster. */
export interface TargetConnection {
  kube: KubeClient;
  /** The URL of its API server. */
  server: URL;
  /** The action's identity on that cluster, for messages. */
  identity: string;
}

type Failed = Extract<AttemptResult, { kind: 'failed' }>;

/** Connects to the other clusters that actions target. */
export interface TargetConnector {
  /**
   * Connects to a target cluster. The Secret is read on every call with the action's identity, and connections are
   * reused while it is unchanged.
   *
   * @returns the cluster, or the failure `SecretNotFound`, `InvalidKubeconfig` or `EgressRefused`
   * @throws RenderError for bad placeholders; KubeError if the Secret cannot be read
   */
  open(target: ActionTarget, scope: RenderScope, reader: SecretReader): Promise<TargetConnection | Failed>;
}

interface Opened {
  target: TargetConnection;
  agent: Agent;
}

/** Size of the LRU cache of cluster connections. */
const MAX_CLUSTERS = 64;
const DEFAULT_KEY = 'kubeconfig';

/** @param traceRequest records requests to target clusters in their action's trace; by default they are not traced */
export function createTargetConnector(egress: EgressPolicy, traceRequest?: TraceRequest): TargetConnector {
  const known = new LRUCache<string, Opened>({
    max: MAX_CLUSTERS,
    // Lets in-flight requests finish.
    dispose: ({ agent }) => void agent.close().catch(() => undefined),
  });
  return {
    async open({ kubeconfigSecretRef }, scope, reader) {
      const name = renderString(kubeconfigSecretRef.name, scope);
      const key = kubeconfigSecretRef.key ?? DEFAULT_KEY;
      const where = `Secret ${reader.namespace}/${name}`;
      const read = await readSecretKey({ name, key }, 'referenced by target.kubeconfigSecretRef', reader);
      if ('kind' in read) return read;
      const id = createHash('sha256')
        .update(JSON.stringify([reader.namespace, name, key, read.version]))
        .digest('hex');
      const opened = known.get(id);
      if (opened !== undefined) return opened.target;

      const config = readTargetKubeconfig(read.text);
      if (!config.ok) {
        return failed('InvalidKubeconfig', `the kubeconfig in key "${key}" of ${where} ${config.problem}`);
      }
      const { cluster } = config;
      const refused = egress.refuse(cluster.server);
      if (refused !== undefined) return failed('EgressRefused', refusalText(cluster, where, refused));
      const connection = connect(cluster, where, { egress, traceRequest });
      known.set(id, connection);
      return connection.target;
    },
  };
}

function connect(
  cluster: TargetCluster,
  where: string,
  { egress, traceRequest }: { egress: EgressPolicy; traceRequest: TraceRequest | undefined },
): Opened {
  const agent = new Agent({
    // The address is checked on every connection, because a name may resolve differently later.
    connect: egress.connector({ insecure: false, onConnect: () => undefined, tls: cluster.tls }),
    // A running Job holds two: one watch for itself, and one for its pods.
    connections: 32,
  });
  const headers: Record<string, string> = {};
  if (cluster.token !== undefined) headers.authorization = `Bearer ${cluster.token}`;
  const endpoint: Endpoint = {
    server: cluster.server.href.replace(/\/+$/, ''),
    name: `cluster "${cluster.name}" from ${where}`,
    authenticate: () => Promise.resolve({ headers, dispatcher: agent }),
    explain(error) {
      const refused = causesOf(error).find((link) => link instanceof EgressRefused);
      if (refused === undefined) return undefined;
      return new KubeError(refusalText(cluster, where, refused.message), {
        code: 400,
        reason: 'EgressRefused',
      });
    },
  };
  const kube = createEndpointClient(endpoint, traceRequest && { traceRequest });
  return { agent, target: { kube, server: cluster.server, identity: `${KUBECONFIG_USER} in ${where}` } };
}

const refusalText = (cluster: TargetCluster, where: string, why: string): string =>
  `cluster "${cluster.name}" from ${where} at ${cluster.server.origin} is not allowed: ${why}`;

const failed = (reason: string, message: string): Failed => ({
  kind: 'failed',
  reason,
  message,
  effect: 'None',
});
