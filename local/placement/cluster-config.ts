/** The DRClusterConfig agent, which lists the classes that are labeled for Ramen (drclusterconfig_controller.go). */
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import type { SimAgent, SimAgentContext } from './agent.js';
import { createSimCache, splitCacheKey } from './cache.js';
import { toSortedJson } from './canonical.js';
import { REPLICATION_ID, STORAGE_ID } from './classes.js';
import { SIM_KINDS, setSimCondition, type SimCondition } from './kinds.js';
import { OPERATOR_STOPPED_MS } from './operator.js';
import { createSimWorkQueue } from './queue.js';

const FINALIZER = 'drclusterconfigs.ramendr.openshift.io/finalizer';
/** On a NetworkFenceClass: the comma-separated CIDRs that CSI add-ons would report for its clients. */
const CIDRS = 'simulator.drover.dev/cidrs';

/** For each list in the status: the kind, and the label or annotation that a class needs to be listed. */
const LISTS = [
  ['storageClasses', SIM_KINDS.storageClass, 'labels', STORAGE_ID],
  ['volumeSnapshotClasses', SIM_KINDS.snapshotClass, 'labels', STORAGE_ID],
  ['volumeGroupSnapshotClasses', SIM_KINDS.groupSnapshotClass, 'labels', STORAGE_ID],
  ['volumeReplicationClasses', SIM_KINDS.replicationClass, 'labels', REPLICATION_ID],
  [
    'volumeGroupReplicationClasses',
    SIM_KINDS.groupReplicationClass,
    'labels',
    'ramendr.openshift.io/groupreplicationid',
  ],
  ['networkFenceClasses', SIM_KINDS.fenceClass, 'annotations', STORAGE_ID],
] as const;

interface ClusterConfig extends KubeObject {
  status?: { conditions?: SimCondition[] };
}

interface ProvisionerClass extends KubeObject {
  spec?: { provisioner?: string };
}

export function createClusterConfigAgent(context: SimAgentContext): SimAgent {
  const { own, log } = context;
  const queue = createSimWorkQueue({ name: 'cluster config', log, handle: (key) => reconcile(context, key) });
  const configs = createSimCache({
    ...SIM_KINDS.clusterConfig,
    kube: own,
    log,
    onKey: (key) => queue.add(key),
  });
  const enqueueAll = (): void => {
    for (const { metadata } of configs.list()) queue.add(`/${metadata.name}`);
  };
  const classes = LISTS.map(([, kind]) => createSimCache({ ...kind, kube: own, log, onKey: enqueueAll }));
  return { run: (signal) => Promise.all([queue, configs, ...classes].map((part) => part.run(signal))) };
}

async function reconcile({ own, operator }: SimAgentContext, key: string): Promise<number | undefined> {
  if (!operator.isRunning()) return OPERATOR_STOPPED_MS;
  const config = await own.get<ClusterConfig>({ ...SIM_KINDS.clusterConfig, ...splitCacheKey(key) });
  if (config === undefined) return undefined;
  const { finalizers = [], deletionTimestamp, generation } = config.metadata;
  const isDeleted = deletionTimestamp !== undefined;
  if (finalizers.includes(FINALIZER) === isDeleted) {
    const next = isDeleted ? finalizers.filter((one) => one !== FINALIZER) : [...finalizers, FINALIZER];
    await own.replace({ ...config, metadata: { ...config.metadata, finalizers: next } });
    return 1;
  }
  if (isDeleted) return undefined;
  const status = {
    ...(await listClasses(own)),
    conditions: setSimCondition(config.status?.conditions ?? [], {
      type: 'Processed',
      status: 'True',
      reason: 'Succeeded',
      message: 'The configuration is processed',
      observedGeneration: generation,
    }),
  };
  // An operator that was removed during the reads writes nothing more.
  if (!operator.isRunning()) return OPERATOR_STOPPED_MS;
  if (toSortedJson(status) !== toSortedJson(config.status))
    await own.replace({ ...config, status }, { subresource: 'status' });
  return undefined;
}

/** Reads from the API server, because a cache that has not loaded yet would report that a class is gone. */
async function listClasses(own: KubeClient): Promise<Record<string, unknown[]>> {
  const lists: Record<string, unknown[]> = {};
  for (const [field, kind, place, mark] of LISTS) {
    const { items } = await own.list<ProvisionerClass>(kind);
    const marked = items.filter(({ metadata }) => metadata[place]?.[mark] !== undefined);
    if (marked.length > 0) lists[field] = marked.map(({ metadata }) => metadata.name).sort();
    const access = marked.flatMap(({ metadata, spec }) => {
      const cidrs = metadata.annotations?.[CIDRS]?.split(',');
      return cidrs === undefined ? [] : [{ storageProvisioner: spec?.provisioner, cidrs }];
    });
    if (access.length > 0) lists['storageAccessDetails'] = access;
  }
  return lists;
}
