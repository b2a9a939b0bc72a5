/** Creates the bridge's placement controllers. */
import {
  isRamenLeaseHeld,
  ramenLeaseKey,
  type RamenLease,
  hasRamenPods,
  RAMEN_DEPLOYMENTS,
  type RamenDeployment,
} from '../../api/placement/lease.js';
import { RAMEN_LEASE } from '../../api/placement/names.js';
import { createGate, type StartGate } from '../core/queue/gate.js';
import type { Controller } from '../core/controller.js';
import type { Services } from '../core/services.js';
import { createPlacementCaches, type PlacementCaches } from './caches.js';
import { createDrClusterController } from './cluster-controller.js';
import { createDrpcController } from './drpc-controller.js';
import type { PlacementControllerDeps } from './deps.js';
import { createRamenPolicyController } from './policy-controller.js';
import { createDecisionGuards } from './decision-guard.js';
import { FAILURE_EVENT } from '../../api/core/warning.js';
import { isForbidden } from '../../kube/error.js';

/** Interval between reads of the Lease (P1.4). */
const LEASE_POLL_MS = 3000;

/** Returns no controllers unless `--systems` includes placement. */
export function createPlacementControllers(services: Services): Controller[] {
  if (!services.config.systems.includes('placement')) return [];
  const caches = createPlacementCaches(services.cache, services.kube);
  const lease = createLeaseGate(services, caches);
  const deps: PlacementControllerDeps = {
    ...services,
    caches,
    gate: { ...lease, closed: () => services.gate.closed() ?? lease.closed() },
    isRamenRunning: () => lease.closed() !== undefined,
  };
  return [
    createDrpcController(deps),
    ...createDecisionGuards(deps),
    createDrClusterController(deps),
    { ...createRamenPolicyController(deps), sweeps: [lease] },
  ];
}

/**
 * A gate that is closed while Ramen's hub operator runs. Each DRPlacementControl gets one Event about it.
 */
function createLeaseGate({ config, events, kube, log }: Services, { controls }: PlacementCaches): StartGate {
  const namespace = config['ramen-namespace'];
  async function findEvidence(): Promise<string | undefined> {
    if (isRamenLeaseHeld(await kube.get<RamenLease>(ramenLeaseKey(namespace)), kube.now()))
      return `holds Lease ${namespace}/${RAMEN_LEASE}`;
    const { type, fieldSelector } = RAMEN_DEPLOYMENTS;
    const { items } = await kube
      .list<RamenDeployment>(type, { fieldSelector, resourceVersion: '0' })
      .catch((error: unknown) => {
        // The permissions of an earlier release must stop no move.
        if (isForbidden(error)) return { items: [] };
        throw error;
      });
    const found = items.find(hasRamenPods)?.metadata;
    return found && `has pods in Deployment ${found.namespace}/${found.name}`;
  }
  const notified = new Set<string | undefined>();
  return createGate({
    async check() {
      const evidence = await findEvidence();
      if (evidence === undefined) {
        notified.clear();
        return undefined;
      }
      const message = `Ramen's hub operator ${evidence}; scale it to zero so that Drover can take over its placements`;
      for (const control of controls.list().filter(({ metadata }) => !notified.has(metadata.uid))) {
        notified.add(control.metadata.uid);
        events.record(control, {
          type: FAILURE_EVENT,
          reason: 'OriginalControllerRunning',
          action: 'Adopt',
          message,
        });
      }
      return message;
    },
    openMs: LEASE_POLL_MS,
    closedMs: LEASE_POLL_MS,
    log,
  });
}
