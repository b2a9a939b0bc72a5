import {
  builders,
  defineResource,
  Job,
  pending,
  PersistentVolumeClaim,
  Pod,
  Secret,
  Service,
  TaskError,
} from 'drover/operator';
import type { ReadContext, Pending } from 'drover/operator';
import { connectToCluster } from '../database/session.js';
import { isStandalone, listZonePools, MAX_RETRY, NO_OP_TASK, zoneInUse } from '../relations.js';
import { OBCluster, OBParameter, OBZone } from '../kinds/cluster.js';
import { validate, validateChange, warn } from './admission.js';
import * as b from './bootstrap-tasks.js';
import { applyClusterDefaults } from './defaults.js';
import { parameterDifferences, zoneDifferences } from './differences.js';
import * as t from './tasks.js';

const { task, flow } = builders(OBCluster);
const createNamespace = task('check and create ns', NO_OP_TASK);
const annotate = task('annotate obcluster', NO_OP_TASK);
const optimize = task('optimize cluster by scenario', NO_OP_TASK);

/** An outage is a fact and not an error, because it must not hold up the changes that need no database. */
async function findOutage(c: ReadContext): Promise<Pending | undefined> {
  try {
    await (await connectToCluster(c, c.name)).read('zones');
    return undefined;
  } catch (error) {
    if (!(error instanceof TaskError)) throw error;
    return pending(error.message, { reason: error.reason });
  }
}

export const cluster = defineResource(OBCluster, {
  initial: 'new',
  idle: ['running'],
  terminal: ['failed'],
  owns: [OBZone, Job],
  writes: [OBParameter, Secret, Service, PersistentVolumeClaim],
  reads: [Pod],
  lane: ({ metadata }) => metadata.name,
  maxRetry: MAX_RETRY,
  admission: { defaults: applyClusterDefaults, validate, validateChange, warn },
  async observe(c) {
    const [children, parameters] = await Promise.all([c.children(OBZone), c.children(OBParameter)]);
    const zones = zoneDifferences(c.spec, children);
    // No second server can join a standalone database to take over its data.
    if (isStandalone(c.object) && zones.moved.length > 0)
      zones.unsupported.push('a storage class in standalone mode');
    const pools = zones.surplus.length === 0 ? [] : await listZonePools(await connectToCluster(c, c.name));
    return {
      facts: {
        zones,
        outage: c.status === 'running' ? await findOutage(c) : undefined,
        parameters: parameterDifferences(c.spec, parameters),
        blockingPool: pools.find(({ zone }) => zones.surplus.some(({ spec }) => spec.topology.zone === zone)),
      },
      status: {
        image: children[0]?.spec.observerTemplate.image ?? c.spec.observer.image,
        obzones: children.map(({ metadata, status }) => ({
          zone: metadata.name,
          status: status?.status ?? '',
        })),
        parameters: parameters.map(({ spec }) => spec.parameter),
      },
    };
  },
  select({ facts: { zones, parameters, blockingPool, outage } }) {
    if (zones.unsupported.length > 0)
      return pending(`changing ${zones.unsupported.join(', ')} is not supported; revert the change`, {
        reason: 'UnsupportedChange',
      });
    if (zones.missing.length > 0) return 'add obzone';
    if (blockingPool !== undefined) return zoneInUse(blockingPool);
    if (zones.surplus.length > 0) return 'delete obzone';
    if (zones.moved.length > 0) return 'rolling update observers';
    if (zones.resized.length > 0) return 'modify obzone replica';
    return parameters.unset.length + parameters.surplus.length > 0
      ? 'modify parameter'
      : (outage ?? 'running');
  },
  flows: [
    flow('bootstrap obcluster', {
      on: 'new',
      to: 'bootstrapped',
      tasks: [
        b.checkImage,
        b.checkEnvironment,
        b.checkMode,
        createNamespace,
        b.createSecrets,
        t.createZones,
        b.waitZonesBootstrapReady,
        b.bootstrap,
      ],
      onFailure: { failureStatus: 'failed' },
    }),
    flow('maintain obcluster after bootstrap', {
      on: 'bootstrapped',
      tasks: [t.waitZonesRunning, b.createUsers, t.maintainParameters, b.createService, annotate, optimize],
    }),
    flow('add obzone', {
      on: 'add obzone',
      plan: () => ({ delete: [] }),
      tasks: [createNamespace, t.createZones, t.waitZonesRunning, t.modifySysReplicas, annotate],
    }),
    flow('delete obzone', {
      on: 'delete obzone',
      plan: t.planDeletion,
      tasks: [t.modifySysReplicas, t.deleteZones, t.waitZonesDeleted],
    }),
    flow('modify obzone replica', {
      on: 'modify obzone replica',
      tasks: [t.modifyReplicas, t.waitTopologyMatch, t.waitZonesRunning],
    }),
    flow('rolling update observers', {
      on: 'rolling update observers',
      tasks: [t.rollZones],
      onFailure: { strategy: 'retry from current' },
    }),
    flow('maintain obparameter', { on: 'modify parameter', tasks: [t.maintainParameters] }),
  ],
});
