/** Creates the bridge's placement controllers. */
import { isHeld, leaseKey, type Lease } from '../../api/placement/lease.js';
import { RAMEN_LEASE } from '../../api/placement/names.js';
import { createGate, type Gate } from '../core/gate.js';
import type { Row } from '../core/row.js';
import type { Services } from '../core/services.js';
import { placementCaches, type PlacementCaches } from './caches.js';
import { clusterRow } from './cluster-row.js';
import { controlRow } from './control-row.js';
import type { PlacementDeps } from './deps.js';
import { policyRow } from './policy-row.js';

/** Interval between reads of the Lease (P1.4). */
const LEASE_MS = 3000;

/** Returns no controllers unless `--systems` includes placement. */
export function placementRows(services: Services): Row[] {
  if (!services.config.systems.includes('placement')) return [];
  const caches = placementCaches(services.cache);
  const lease = leaseGate(services, caches);
  const deps: PlacementDeps = {
    ...services,
    caches,
    gate: { ...lease, closed: () => services.gate.closed() ?? lease.closed() },
    isOriginalRunning: () => lease.closed() !== undefined,
  };
  return [controlRow(deps), clusterRow(deps), { ...policyRow(deps), sweeps: [lease] }];
}

/**
 * A gate that is closed while Ramen's hub operator holds its Lease. Each DRPlacementControl gets one Event about it.
 */
function leaseGate({ config, events, kube, log }: Services, { controls }: PlacementCaches): Gate {
  const namespace = config['ramen-namespace'];
  const message = `Ramen's hub operator holds Lease ${namespace}/${RAMEN_LEASE}; scale it to zero so that Drover can take over its placements`;
  const told = new Set<string | undefined>();
  return createGate({
    async look() {
      if (!isHeld(await kube.get<Lease>(leaseKey(namespace)), kube.now())) {
        told.clear();
        return undefined;
      }
      for (const control of controls.list().filter(({ metadata }) => !told.has(metadata.uid))) {
        told.add(control.metadata.uid);
        events.record(control, {
          type: 'Warning',
          reason: 'OriginalControllerRunning',
          action: 'Adopt',
          message,
        });
      }
      return message;
    },
    openMs: LEASE_MS,
    closedMs: LEASE_MS,
    log,
  });
}
