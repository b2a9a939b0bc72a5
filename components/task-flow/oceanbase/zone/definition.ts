import { builders, defineResource, pending, Secret } from 'drover/operator';
import {
  clusterNameOf,
  FINALIZERS,
  findUnreadyChild,
  isBeforeBootstrap,
  isViableServer,
  MAX_RETRY,
  serverAddress,
} from '../relations.js';
import { OBServer, OBZone } from '../kinds/cluster.js';
import { isOutdated, planScaleUp, planReplacement, planScaleDown } from './plans.js';
import * as t from './tasks.js';
import { isClusterGone, validateZoneDelete } from '../protection.js';
import { ZONE_EDITS } from '../cluster/edits.js';

const { flow } = builders(OBZone);
const onFailure = { strategy: 'retry from current' } as const;

export const zone = defineResource(OBZone, {
  initial: 'new',
  idle: ['running'],
  terminal: ['finalizer finished'],
  owns: [OBServer],
  reads: [Secret],
  lane: clusterNameOf,
  maxRetry: MAX_RETRY,
  edits: ZONE_EDITS,
  admission: { validateDelete: validateZoneDelete },
  async observe(c) {
    const servers = await c.children(OBServer);
    const observers = servers.map((server) => ({
      server: serverAddress(server),
      status: server.status?.status ?? '',
    }));
    const state = c.status === 'running' ? await t.stateInDatabase(c) : 'ACTIVE';
    return { facts: { servers, state }, status: { image: c.spec.observerTemplate.image, observers } };
  },
  select({ spec, facts: { servers, state } }) {
    if (state === undefined) return 'new';
    if (servers.filter(isViableServer).length < spec.topology.replica) return 'add observer';
    if (servers.length > spec.topology.replica) return 'delete observer';
    // An administrator may have stopped the zone for maintenance.
    if (state !== 'ACTIVE')
      return pending(`the database reports the zone as ${state}; reset the status to new to start it`, {
        reason: 'ZoneStopped',
      });
    if (servers.some((server) => isOutdated(server, spec))) return 'rolling update servers';
    return findUnreadyChild(OBServer, servers, 'running') ?? 'running';
  },
  flows: [
    flow('prepare obzone for bootstrap', {
      on: 'new',
      when: isBeforeBootstrap,
      to: 'bootstrap ready',
      plan: planScaleUp,
      tasks: [t.createServers, t.waitBootstrapReady],
    }),
    flow('create obzone', {
      on: 'new',
      plan: planScaleUp,
      tasks: [t.addZone, t.startZone, t.createServers, t.waitRunning],
    }),
    flow('maintain obzone after bootstrap', { on: 'bootstrap ready', tasks: [t.waitRunning] }),
    flow('add observer', { on: 'add observer', plan: planScaleUp, tasks: [t.createServers, t.waitRunning] }),
    flow('delete observer', {
      on: 'delete observer',
      plan: planScaleDown,
      tasks: [t.deleteServers, t.waitReplicaMatch],
      onFailure,
    }),
    flow('rolling update observers', {
      on: 'rolling update servers',
      plan: planReplacement,
      tasks: [t.replaceServers],
      onFailure,
    }),
    flow('delete obzone finalizer', {
      on: 'deleting',
      to: 'finalizer finished',
      tasks: [t.stopZone, t.deleteAllServers, t.waitServersDeleted, t.deleteZone],
    }),
  ],
  deletion: { finalizer: FINALIZERS.zone, status: 'deleting', skip: isClusterGone },
});
