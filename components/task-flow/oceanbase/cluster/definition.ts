import {
  builders,
  defineResource,
  Job,
  pending,
  PersistentVolumeClaim,
  Pod,
  Secret,
  Service,
} from 'drover/operator';
import { MAX_RETRY, NO_OP_TASK } from '../relations.js';
import { OBCluster, OBParameter, OBZone } from '../kinds/cluster.js';
import { validate, validateChange, warn } from './admission.js';
import * as b from './bootstrap-tasks.js';
import { applyClusterDefaults } from './defaults.js';
import { createBudget, PodDisruptionBudget, resizeBudget } from './disruption-budget.js';
import { edits } from './edits.js';
import { observe } from './observe.js';
import { refuseLossOfTenants } from '../protection.js';
import * as t from './tasks.js';

const { task, flow } = builders(OBCluster);
const createNamespace = task('check and create ns', NO_OP_TASK);
const annotate = task('annotate obcluster', NO_OP_TASK);
const optimize = task('optimize cluster by scenario', NO_OP_TASK);

export const cluster = defineResource(OBCluster, {
  initial: 'new',
  idle: ['running'],
  terminal: ['failed'],
  owns: [OBZone, OBParameter, Job],
  writes: [Secret, Service, PersistentVolumeClaim, PodDisruptionBudget],
  reads: [Pod],
  lane: ({ metadata }) => metadata.name,
  maxRetry: MAX_RETRY,
  admission: {
    defaults: applyClusterDefaults,
    validate,
    validateChange,
    warn,
    validateDelete: (c) => refuseLossOfTenants(c, c.name, c.object),
  },
  edits,
  observe,
  select({ facts: { zones, parameters, heldDeletion, heldResize, problem } }) {
    if (zones.unsupported.length > 0)
      return pending(`changing ${zones.unsupported.join(', ')} is not supported; revert the change`, {
        reason: 'UnsupportedChange',
      });
    if (zones.missing.length > 0) return 'add obzone';
    if (heldDeletion === undefined && zones.surplus.length > 0) return 'delete obzone';
    if (zones.moved.length > 0) return 'rolling update observers';
    if (heldResize === undefined && zones.resized.length > 0) return 'modify obzone replica';
    if (parameters.unset.length + parameters.surplus.length > 0) return 'modify parameter';
    return heldDeletion ?? heldResize ?? problem ?? 'running';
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
      tasks: [
        t.waitZonesRunning,
        b.createUsers,
        t.maintainParameters,
        b.createService,
        createBudget,
        annotate,
        optimize,
      ],
    }),
    flow('add obzone', {
      on: 'add obzone',
      plan: () => ({ delete: [] }),
      tasks: [
        createNamespace,
        resizeBudget,
        t.createZones,
        t.waitZonesRunning,
        t.modifySysReplicas,
        annotate,
      ],
    }),
    flow('delete obzone', {
      on: 'delete obzone',
      plan: t.planDeletion,
      tasks: [t.modifySysReplicas, t.deleteZones, t.waitZonesDeleted, resizeBudget],
    }),
    flow('modify obzone replica', {
      on: 'modify obzone replica',
      tasks: [resizeBudget, t.modifyReplicas, t.waitTopologyMatch, t.waitZonesRunning, resizeBudget],
    }),
    flow('rolling update observers', {
      on: 'rolling update observers',
      tasks: [t.rollZones],
      onFailure: { strategy: 'retry from current' },
    }),
    flow('maintain obparameter', { on: 'modify parameter', tasks: [t.maintainParameters] }),
  ],
});
