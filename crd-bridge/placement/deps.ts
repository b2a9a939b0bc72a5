import type { PlacementTimes } from '../../workflows/placement/contract.js';
import type { BridgeConfig } from '../config.js';
import type { Services } from '../core/services.js';
import type { PlacementCaches } from './caches.js';

/** Dependencies of the placement controllers. Their `gate` is closed while Ramen's hub operator is running. */
export interface PlacementControllerDeps extends Services {
  caches: PlacementCaches;
  /** True if Ramen's hub operator held its Lease at the last check, or if the Lease has not been checked yet (P1.4). */
  isRamenRunning: () => boolean;
}

/** The timeouts and intervals passed to workflows (P11). */
export function placementTimesOf(config: BridgeConfig): PlacementTimes {
  const minute = config['placement-minute'];
  return {
    pollScale: minute / 60_000,
    answer: config['placement-answer-wait'],
    applied: config['placement-applied-wait'],
    gate: config['placement-gate-wait'],
    secondary: config['placement-secondary-wait'],
    finalSync: config['placement-final-sync-wait'],
    restore: config['placement-restore-wait'],
    delete: config['placement-delete-wait'],
    repair: minute,
    remind: 10 * minute,
    superseded: 10 * minute,
  };
}
