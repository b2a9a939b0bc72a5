/** Decides the writes and status of a DRCluster from an observation (P14.2, P14.3). Pure. */
import { decideFencing, fenceRemoval } from './fencing.js';
import type { DrClusterDesired, DrClusterUpdate, PlacementCondition, PlacementEvent } from '../contract.js';
import type { PlacementMutation, RemoveTask } from '../contract/activities.js';
import type { DrClusterObservation } from '../contract/cluster.js';

/** The state of a DRCluster that is kept between reconciles and carried across continue-as-new. */
export interface ClusterMemory {
  /** The last response of the S3 store. `storeAt` is the time of that query. */
  store?: NonNullable<DrClusterObservation['store']>;
  storeAt?: number;
  /** The cluster is or was fenced, so unfencing has something to undo. */
  wasFenced: boolean;
  /** The Events already emitted, as `reason: message`, so that each is emitted once. */
  told: string[];
}

/** The result of one reconcile. */
export interface DrClusterActions {
  writes: PlacementMutation[];
  removes: RemoveTask['target'][];
  update: DrClusterUpdate;
  memory: ClusterMemory;
  /** An operation is in progress, so the next poll comes soon. */
  isInProgress: boolean;
  /** Cleanup is complete, and the finalizer can be removed. */
  canRelease: boolean;
}

/** The bridge signals when one of these may have been fixed, so they need no polling. */
const WATCHED_PROBLEMS = new Set(['ClusterIDMissing', 'WorkNotApplied', 'LeaseHeld']);
const MAX_REPORTED_PROBLEMS = 5;

export function decideDrClusterActions(
  obs: DrClusterObservation,
  { generation, spec }: { generation: number; spec: DrClusterDesired },
  memory: ClusterMemory,
): DrClusterActions {
  const isRetiring = obs.deleting === true;
  // Deletion is blocked while a DRPolicy references the cluster (P14.1).
  const isHeld = obs.policies.length > 0;
  if (isRetiring && !isHeld) return deletionActions(obs, generation, memory);
  const store = obs.store ?? memory.store;
  const fencing = decideFencing(obs, spec, memory, generation);
  const stale = [...new Set(obs.maintenanceModes.flatMap(({ staleClaims }) => staleClaims))];
  const writes: PlacementMutation[] = [
    ...(obs.clusterWork === undefined && obs.problem === undefined ? [{ kind: 'drCluster' as const }] : []),
    ...(stale.length > 0 ? [{ kind: 'sweepClaims' as const, uids: stale }] : []),
    ...fencing.writes,
  ];
  const validated = validatedCondition(obs, store, generation);
  const events = newEvents(memory, fencing.event);
  return {
    writes,
    removes: fencing.removes,
    update: {
      phase: fencing.phase,
      observedGeneration: generation,
      conditions: {
        Validated: validated,
        ...configConditions(isRetiring ? withBlockedDeletion(obs) : obs, generation),
        ...(fencing.fenced !== undefined && { Fenced: fencing.fenced }),
        ...(fencing.clean !== undefined && { Clean: fencing.clean }),
      },
      maintenanceModes: obs.maintenanceModes.map(({ storageProvisioner, targetID, state, conditions }) => ({
        storageProvisioner,
        targetID,
        state,
        conditions,
      })),
      ...(events.length > 0 && { events }),
    },
    memory: {
      ...memory,
      ...(store !== undefined && { store }),
      wasFenced: fencing.phase !== 'Available' && fencing.phase !== 'Unfenced',
      told: fencing.event === undefined ? [] : [keyOf(fencing.event)],
    },
    isInProgress:
      validated.status !== 'True' ||
      fencing.isInProgress ||
      obs.clusterWork === undefined ||
      (obs.configProblems ?? []).some(({ reason }) => !WATCHED_PROBLEMS.has(reason)) ||
      obs.maintenanceModes.some(isActivating),
    canRelease: false,
  };
}

/** Returns a status update whose Validated condition reports a failed request to the hub (P11.5). */
export const withHubError = (
  update: DrClusterUpdate,
  error: { reason: string; message: string },
): DrClusterUpdate => ({
  ...update,
  conditions: {
    ...update.conditions,
    Validated: { status: 'False', ...error, observedGeneration: update.observedGeneration },
  },
});

/** The result when the hub refuses a read: only that error is reported. */
export const refusedDrClusterActions = (
  { reason, message }: { reason: string; message: string },
  observedGeneration: number,
  memory: ClusterMemory,
): DrClusterActions => ({
  writes: [],
  removes: [],
  memory,
  isInProgress: true,
  canRelease: false,
  update: {
    observedGeneration,
    conditions: { Validated: { status: 'False', reason, message, observedGeneration } },
    maintenanceModes: [],
  },
});

const isActivating = ({ conditions, claims }: DrClusterObservation['maintenanceModes'][number]): boolean =>
  claims.length > 0 &&
  !conditions.some(({ type, status }) => type === 'FailoverActivated' && status === 'True');

const keyOf = ({ reason, message }: PlacementEvent): string => `${reason}: ${message}`;

/** An earlier workflow run may have had another wording, so its Events count by their reasons. */
export const withoutEventMessages = (memory: ClusterMemory): ClusterMemory => ({
  ...memory,
  told: memory.told.flatMap((key) => key.split(':', 1)),
});

const newEvents = ({ told }: ClusterMemory, event: PlacementEvent | undefined): PlacementEvent[] =>
  event === undefined || told.includes(keyOf(event)) || told.includes(event.reason) ? [] : [event];

function deletionActions(
  obs: DrClusterObservation,
  generation: number,
  memory: ClusterMemory,
): DrClusterActions {
  // `ramen-dr-cluster` goes last, because the cluster needs it to remove everything else (P21.6).
  const isCleared = (obs.configProblems ?? []).length === 0;
  const removes: RemoveTask['target'][] = [
    ...(obs.fence === undefined ? [] : [fenceRemoval(obs.fence)]),
    ...(obs.clusterWork === undefined || !isCleared
      ? []
      : [{ kind: 'clusterWork' as const, uid: obs.clusterWork.uid }]),
  ];
  const isDone = isCleared && removes.length === 0;
  const awaited = {
    reason: 'Deleting',
    message: `waiting for work agents to remove ManifestWork ramen-dr-cluster${obs.fence === undefined ? '' : ` and the fences on ${obs.fence.peer}`}; if a cluster is lost, remove the finalizers of its ManifestWorks`,
  };
  const configProblems = isCleared ? obs.configProblems && [awaited] : obs.configProblems;
  return {
    writes: [],
    removes,
    memory,
    isInProgress: !isDone,
    canRelease: isDone,
    update: {
      observedGeneration: generation,
      conditions: isDone ? {} : configConditions({ configProblems }, generation),
      maintenanceModes: [],
    },
  };
}

const withBlockedDeletion = (obs: DrClusterObservation): DrClusterObservation => ({
  ...obs,
  configProblems: obs.configProblems && [
    {
      reason: 'Deleting',
      message: `the deletion waits for DRPolicy ${obs.policies.join(', ')}; delete that first`,
    },
    ...obs.configProblems,
  ],
});

/** The conditions Configured (P21) and CIDRsValidated (P23.4). */
function configConditions(
  { configProblems, cidrs }: Pick<DrClusterObservation, 'configProblems' | 'cidrs'>,
  observedGeneration: number,
): Record<string, PlacementCondition> {
  const conditions: Record<string, PlacementCondition> = {};
  const set = (type: string, ok: boolean, reason: string, message: string): void => {
    conditions[type] = { status: ok ? 'True' : 'False', reason, message, observedGeneration };
  };
  if (configProblems !== undefined) {
    const [first] = configProblems;
    const messages = configProblems.slice(0, MAX_REPORTED_PROBLEMS).map(({ message }) => message);
    const more = configProblems.length - messages.length;
    if (first === undefined)
      set('Configured', true, 'Succeeded', "the hub holds the cluster's current configuration");
    else
      set(
        'Configured',
        false,
        first.reason,
        [...messages, ...(more > 0 ? [`${more} more`] : [])].join('. Also: '),
      );
  }
  if (cidrs !== undefined) set('CIDRsValidated', cidrs.ok, cidrs.reason, cidrs.message);
  return conditions;
}

function validatedCondition(
  obs: DrClusterObservation,
  store: ClusterMemory['store'],
  observedGeneration: number,
): PlacementCondition {
  const no = (reason: string, message: string): PlacementCondition => ({
    status: 'False',
    reason,
    message,
    observedGeneration,
  });
  if (obs.problem !== undefined) return no(obs.problem.reason, obs.problem.message);
  if (obs.clusterWork?.notApplied !== undefined)
    return no('DrClustersDeployFailed', obs.clusterWork.notApplied);
  if (obs.cidrs?.ok === false) return no('ValidationFailed', obs.cidrs.message);
  switch (store?.kind) {
    case undefined:
      return no('Initializing', 'the S3 store has not been checked yet');
    case 'Listed':
    case 'NoS3':
      return { status: 'True', reason: 'Succeeded', message: 'Validated the cluster', observedGeneration };
    case 'UnknownProfile':
      return no('s3ConnectionFailed', store.message);
    case 'Failed':
      return no('s3ListFailed', store.message);
  }
}
