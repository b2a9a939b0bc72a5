import { createHash } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import type { Refusal } from '../../../api/core/refusal.js';
import { renderString } from '../../../api/plan/template/render.js';
import type { RenderScope } from '../../../api/plan/template/render.js';
import type { ActionTarget } from '../../../api/plan/types.js';
import type { TraceRequest } from '../../../api/core/trace-context.js';
import { createEndpointClient } from '../../../kube/client.js';
import type { Endpoint } from '../../../kube/transport.js';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import { versionOf } from '../../../kube/list-and-watch.js';
import type { WatchEvent } from '../../../kube/watch.js';
import { causesOf } from '../../core/causes.js';
import { EgressRefused } from '../../core/egress.js';
import type { EgressPolicy } from '../../core/egress.js';
import { findClusterLink } from './cluster-link.js';
import { findClusterProbe, type ClusterProbe } from './cluster-probe.js';
import type { Peer } from './contact.js';
import { refuseAction } from './failure.js';
import type { Attempt, AttemptResult } from './handler.js';
import { KUBECONFIG_USER } from '../../core/kube-errors.js';
import { readSecretKey } from '../../core/secrets.js';
import type { SecretReader } from '../../core/secrets.js';
import { DEFAULT_KUBECONFIG_KEY, readTargetKubeconfig } from '../../../kube/target-kubeconfig.js';
import type { TargetCluster } from '../../../kube/target-kubeconfig.js';
import { openTargetLogin } from './target-auth.js';
import type { TargetLogin } from './target-auth.js';
import type { CloudAccess } from '../cloud/identity.js';
import { policyFor } from '../../../api/plan/policy.js';

/** A connection to another cluster. */
export interface TargetConnection {
  kube: KubeClient;
  /** The URL of its API server. */
  server: URL;
  /** The action's identity on that cluster, for messages. */
  identity: string;
  peer: Peer;
  probe: ClusterProbe;
}

type Failed = Extract<AttemptResult, { kind: 'failed' }>;

/** Connects to the other clusters that actions target. */
export interface TargetConnector {
  /**
   * Connects to a target cluster. The Secret is read on every call with the action's identity, and connections are
   * reused while it is unchanged.
   *
   * @param access for `target.auth`, which is refused without it
   * @returns the cluster, or the failure `SecretNotFound`, `InvalidKubeconfig` or `EgressRefused`
   * @throws RenderError for bad placeholders; KubeError if the Secret cannot be read
   */
  open(
    target: ActionTarget,
    scope: RenderScope,
    reader: SecretReader,
    access?: CloudAccess,
  ): Promise<TargetConnection | Failed>;
}

/** Each application has a Secret for each of its two sites. */
const MAX_TARGETS = 4096;

/** @param traceRequest records requests to target clusters in their action's trace; by default they are not traced */
export function createTargetConnector(egress: EgressPolicy, traceRequest?: TraceRequest): TargetConnector {
  const known = new LRUCache<string, TargetConnection>({ max: MAX_TARGETS });
  return {
    async open({ kubeconfigSecretRef, auth }, scope, reader, access) {
      const login =
        auth && openTargetLogin(auth, scope, access ?? { policy: policyFor(reader.namespace, []) });
      if (login !== undefined && 'kind' in login) return login;
      const name = renderString(kubeconfigSecretRef.name, scope);
      const key = kubeconfigSecretRef.key ?? DEFAULT_KUBECONFIG_KEY;
      const where = `Secret ${reader.namespace}/${name}`;
      const read = await readSecretKey({ name, key }, 'referenced by target.kubeconfigSecretRef', reader);
      if ('kind' in read) return read;
      const id = createHash('sha256')
        .update(JSON.stringify([reader.namespace, name, key, read.version, login?.key]))
        .digest('hex');
      const opened = known.get(id);
      if (opened !== undefined) return opened;

      const config = readTargetKubeconfig(read.text, { auth });
      if (!config.ok) {
        return refuseAction(
          'InvalidKubeconfig',
          `the kubeconfig in key "${key}" of ${where} ${config.problem}`,
        );
      }
      const { cluster } = config;
      const refused = egress.refuse(cluster.server);
      if (refused !== undefined) return refuseAction('EgressRefused', refusalText(cluster, where, refused));
      const connection = connect(cluster, { where, secret: name, login }, { egress, traceRequest });
      known.set(id, connection);
      return connection;
    },
  };
}

/** Opens a target with the plan's account, if the policy allows that cluster. */
export async function openAllowedTarget(
  target: ActionTarget,
  access: Pick<Attempt, 'kube' | 'scope' | 'signal' | 'policy' | 'cloud'> & { namespace: string },
  targets: TargetConnector,
): Promise<TargetConnection | Refusal> {
  const { kube, namespace, signal, scope, policy } = access;
  const opened = await targets.open(target, scope, { kube, namespace, signal }, access);
  if ('kind' in opened) return opened;
  const { hostname, port } = opened.server;
  const message = policy.refuseCluster(hostname, Number(port) || 443);
  return message === undefined ? opened : { reason: 'PolicyRefused', message };
}

function connect(
  cluster: TargetCluster,
  { where, secret, login }: { where: string; secret: string; login: TargetLogin | undefined },
  { egress, traceRequest }: { egress: EgressPolicy; traceRequest: TraceRequest | undefined },
): TargetConnection {
  const { getDispatcher, disconnect, groups } = findClusterLink(cluster, egress);
  const endpoint: Endpoint = {
    server: cluster.server.href.replace(/\/+$/, ''),
    name: `cluster "${cluster.name}" from ${where}`,
    async authenticate(renew, signal) {
      const token = login === undefined ? cluster.token : await login.getToken(renew, signal);
      const headers: Record<string, string> = token === undefined ? {} : { authorization: `Bearer ${token}` };
      return { headers, dispatcher: getDispatcher() };
    },
    explain(error) {
      const refused = causesOf(error).find((link) => link instanceof EgressRefused);
      if (refused === undefined) return undefined;
      return new KubeError(refusalText(cluster, where, refused.message), {
        code: 400,
        reason: 'EgressRefused',
      });
    },
  };
  // If one connection has gone silent, the idle ones probably have too.
  const kube = withShortWatches(createEndpointClient(endpoint, { traceRequest }, groups), disconnect);
  const { server } = cluster;
  const peer: Peer = { kind: 'Cluster', name: server.host, secret };
  const identity = `${KUBECONFIG_USER} in ${where}${login === undefined ? '' : ` (${login.identity})`}`;
  return { kube, server, peer, identity, probe: findClusterProbe(cluster, egress) };
}

const SHORT_WATCH = { timeoutSeconds: 4, timeoutMs: 6_000 };
/** A watch that ends sooner was not ended by its timeout, and is left to the caller. */
const MIN_WATCH_MS = 2_000;

/**
 * A silent connection looks like a watch without events. So the server is asked to end each watch after a few seconds,
 * and one that outlasts this has failed. The caller sees one long watch, with a bookmark at each renewal.
 */
function withShortWatches(kube: KubeClient, onFailure: () => void): KubeClient {
  return {
    ...kube,
    async *watch<T>(...[type, options]: Parameters<KubeClient['watch']>): AsyncGenerator<WatchEvent<T>> {
      let { resourceVersion } = options;
      try {
        for (;;) {
          const start = Date.now();
          for await (const event of kube.watch<T>(type, { ...options, ...SHORT_WATCH, resourceVersion })) {
            resourceVersion = versionOf(event) ?? resourceVersion;
            yield event;
          }
          if (Date.now() - start < MIN_WATCH_MS) return;
          yield { type: 'BOOKMARK', object: { metadata: { resourceVersion } } };
        }
      } catch (error) {
        if (error instanceof KubeError && error.code === 0) onFailure();
        throw error;
      }
    },
  };
}

const refusalText = (cluster: TargetCluster, where: string, why: string): string =>
  `cluster "${cluster.name}" from ${where} at ${cluster.server.origin} is not allowed: ${why}`;
