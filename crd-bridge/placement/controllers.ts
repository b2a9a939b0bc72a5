/** Creates the bridge's placement controllers. */
import { isRamenLeaseHeld, ramenLeaseKey, type RamenLease } from '../../api/placement/lease.js';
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
 * A gate that is closed while Ramen's hub operator holds its Lease. Each DRPlacementControl gets one Event about it.
 */
function createLeaseGate({ config, events, kube, log }: Services, { controls }: PlacementCaches): StartGate {
  const namespace = config['ramen-namespace'];
  const message = `Ramen's hub operator holds Lease ${namespace}/${RAMEN_LEASE}; scale it to zero so that Drover can take over its placements`;
  const notified = new Set<string | undefined>();
  return createGate({
    async check() {
      if (!isRamenLeaseHeld(await kube.get<RamenLease>(ramenLeaseKey(namespace)), kube.now())) {
        notified.clear();
        return undefined;
      }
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
