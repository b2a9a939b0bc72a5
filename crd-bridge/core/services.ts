import { LABELS } from '../../api/core/group.js';
import type { KindDescriptor } from '../../api/core/kind-descriptor.js';
import type { Sealer } from '../../api/core/seal.js';
import type { Runs } from '../../temporal/runs.js';
import type { Workflows } from '../../temporal/workflows.js';
import type { KubeClient } from '../../kube/client.js';
import { ownNamespace } from '../../kube/own-namespace.js';
import type { Tracing } from '../../runtime/tracing/tracing.js';
import type { BridgeConfig } from '../config.js';
import { createCaches } from './caches.js';
import type { CacheFactory, Caches } from './caches.js';
import { createEventRecorder } from './status/events.js';
import type { EventRecorder } from './status/events.js';
import type { StartGate } from './queue/gate.js';
import type { Log } from './log.js';
import type { BridgeMetrics } from './metrics.js';
import { createKeyedMutex } from './queue/mutex.js';
import type { KeyedMutex } from './queue/mutex.js';
import { createStartGate } from './run/start-gate.js';
import { createStatusWriter } from './status/writer.js';
import { createPeers } from './peers.js';
import type { Peers } from './peers.js';
import type { StatusWriter } from './status/writer.js';
import type { TemporalIdentity } from './temporal-identity.js';

/** The services that the bridge provides to its controllers. */
export interface Services {
  kube: KubeClient;
  runs: Runs;
  workflows: Workflows;
  /** Seals and verifies payloads that pass through Temporal. */
  sealer: Sealer;
  /** First eight characters of the kube-system namespace's UID. */
  cluster: string;
  /** The connected Temporal. It can change, so read it on every use. */
  temporal: TemporalIdentity & {
    namespace: string;
    namespaceId: string;
    /** Whether the search attributes are registered. */
    searchAttributes: boolean;
  };
  config: BridgeConfig;
  log: Log;
  metrics: BridgeMetrics;
  tracing: Tracing;
  events: EventRecorder;
  writer: StatusWriter;
  /** Serializes writes per object. Keys are `Kind namespace/name`. */
  mutex: KeyedMutex;
  /**
   * Closed while another controller would start the same work, or while the CRDs lack fields that the bridge writes.
   */
  gate: StartGate;
  /** The other bridge replicas. */
  peers: Peers;
  /** Whether admission covers a namespace, so that the stamps in it can be trusted. */
  isAdmitted: (namespace: string) => boolean;
  /** Why the webhooks are not reviewing requests yet. Undefined if they are ready or disabled. */
  admissionMissing: () => string | undefined;
  /** Creates an informer cache. Call it while the controllers are being created: later caches are not started. */
  cache: CacheFactory;
}

export interface ServiceParts extends Pick<
  Services,
  'cluster' | 'config' | 'kube' | 'log' | 'metrics' | 'runs' | 'sealer' | 'temporal' | 'tracing' | 'workflows'
> {
  /** Identifies the replica in Events. */
  instance: string;
}

/** Creates the services that controllers share. The bridge starts the caches later. */
export function createServices(
  parts: ServiceParts,
  { admissionMissing, kinds }: Pick<Services, 'admissionMissing'> & { kinds: readonly KindDescriptor[] },
): { services: Services; caches: Caches } {
  const { kube, config, log, metrics } = parts;
  const caches = createCaches({ kube, log, metrics: metrics.caches });
  // Namespaces that opt out of admission matter only if the webhooks are enabled.
  const unadmitted =
    config['webhook-port'] === undefined
      ? undefined
      : caches.cache({ apiVersion: 'v1', kind: 'Namespace', labelSelector: `${LABELS.admission}=disabled` });
  const mutex = createKeyedMutex();
  metrics.watchLocks(() => mutex.load());
  const services: Services = {
    ...parts,
    events: createEventRecorder({
      kube,
      controller: 'drover-bridge',
      instance: parts.instance,
      onWrite: metrics.onWrite,
      onError: (error) => {
        log.warn({ err: error }, 'could not write an event');
      },
    }),
    writer: createStatusWriter(kube, metrics.onWrite, log),
    mutex,
    peers: createPeers({ kube, namespace: () => ownNamespace(config.namespace), log }),
    gate: createStartGate({ config, kube, kinds, log }),
    isAdmitted: (namespace) => unadmitted?.get(undefined, namespace) === undefined,
    admissionMissing,
    cache: caches.cache,
  };
  return { services, caches };
}
