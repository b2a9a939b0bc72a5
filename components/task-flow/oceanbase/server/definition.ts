import {
  builders,
  defineResource,
  isPodReady,
  pending,
  PersistentVolumeClaim,
  Pod,
  refOf,
  Secret,
  Service,
} from 'drover/operator';
import { clusterNameOf, FINALIZERS, isBeforeBootstrap, MAX_RETRY, ownClusterWatch } from '../relations.js';
import { OBServer } from '../kinds/cluster.js';
import { observeNetworkPlugin, pinnedAddressOf } from './pinned-address.js';
import * as t from './tasks.js';
import { isClusterGone, validateServerDelete } from '../protection.js';
import { SERVER_EDITS } from '../cluster/edits.js';

const { flow } = builders(OBServer);
const start = [t.createService, t.createClaims, t.createPod, t.waitReady];
const join = [t.addServer, t.waitActive];

export const server = defineResource(OBServer, {
  initial: 'new',
  idle: ['running', 'annotate'],
  terminal: ['observer unrecoverable', 'finalizer finished'],
  owns: [Pod],
  writes: [Service, PersistentVolumeClaim],
  reads: [Secret],
  watch: [
    {
      ...ownClusterWatch,
      concerns: (cluster, object) =>
        object.status?.status === 'bootstrap ready' && ownClusterWatch.concerns(cluster, object),
    },
  ],
  lane: clusterNameOf,
  maxRetry: MAX_RETRY,
  edits: SERVER_EDITS,
  admission: { validateDelete: validateServerDelete },
  async observe(c) {
    const { pod, address, service, isDetached } = await t.locateServer(c);
    const afterLoss = await t.statusAfterPodLoss(c);
    const cni = await observeNetworkPlugin(c, pod);
    // A lost Pod is handled without querying the database, which may be down because of that loss.
    if (pod === undefined)
      return {
        facts: { afterLoss, isAttached: false, obStatus: '' },
        status: { ready: false, podPhase: '', obStatus: '', cni },
      };
    const hasJoined = !isDetached && address !== undefined && ['running', 'annotate'].includes(c.status);
    const obStatus = hasJoined ? ((await t.findServerRow(c, address))?.status ?? '') : '';
    const { phase = '', podIP = '', hostIP = '' } = pod.status ?? {};
    return {
      facts: { afterLoss, isAttached: !isDetached, obStatus },
      status: {
        image: c.spec.observerTemplate.image,
        ready: isPodReady(pod),
        podPhase: phase,
        // A new Pod has neither an IP nor the plugin's annotation at first, and status is the only record of both.
        podIp: pinnedAddressOf(c.object) ?? podIP,
        cni,
        nodeIp: hostIP,
        nodeName: pod.spec.nodeName,
        serviceIp: service?.spec.clusterIP,
        obStatus,
      },
    };
  },
  select({ facts: { afterLoss, isAttached, obStatus } }) {
    // The recovery deletes only a lost Pod. One that its Service does not select is repaired in place.
    if (!isAttached) return afterLoss;
    if (obStatus === '') return 'new';
    return obStatus === 'ACTIVE' ? 'running' : pending(`the database reports the server as ${obStatus}`);
  },
  flows: [
    flow('prepare observer for bootstrap', {
      on: 'new',
      when: isBeforeBootstrap,
      to: 'bootstrap ready',
      tasks: start,
    }),
    flow('create observer', { on: 'new', tasks: [...start, ...join] }),
    flow('maintain observer after bootstrap', {
      on: 'bootstrap ready',
      tasks: [t.waitBootstrapped, ...join],
    }),
    flow('recover observer', {
      on: 'recover observer',
      plan: async (c) => ({
        lost: (await c.children(Pod)).filter((pod) => t.isPodLost(c.object, pod)).map(refOf),
      }),
      tasks: [t.deletePod, t.waitPodDeleted, t.createPod, t.waitReady, ...join],
    }),
    flow('delete observer finalizer', {
      on: 'deleting',
      to: 'finalizer finished',
      tasks: [t.deleteInCluster, t.waitDeletedInCluster, t.cleanUp],
    }),
  ],
  deletion: { finalizer: FINALIZERS.server, status: 'deleting', skip: isClusterGone, childrenHoldData: true },
});
