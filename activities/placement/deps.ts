import type { Logger } from 'pino';
import type { Sealer } from '../../api/core/seal.js';
import type { KubeClient } from '../../kube/client.js';
import type { SharedRead } from './shared-reads.js';
import type { ConfirmIdentity } from '../core/identity.js';
import type { RecentRead } from './recent-reads.js';

/** What activities of placements are made with. */
export interface PlacementDeps {
  /** The hub, as the controller. */
  kube: KubeClient;
  /** Whom they act as on the hub (P1.7). Absent: the controller, where that is allowed. */
  account?: { namespace: string; name: string };
  /** Whether they may act as the controller (S1.5). */
  controllerIdentity: boolean;
  confirmIdentity: ConfirmIdentity;
  /** Namespace of the original's settings and Lease. */
  ramenNamespace: string;
  /** Namespaces whose ApplicationSets may have another namespace protected (P1.6). */
  gitopsNamespaces: readonly string[];
  /** Verifies what comes by way of Temporal. */
  sealer: Pick<Sealer, 'verify'>;
  /** The run that a workflow's chain of runs began with, as Temporal states it. */
  firstRunOf: (run: { workflowId: string; runId: string }) => Promise<string | undefined>;
  /** For what all placements read: in a disaster they move at once. */
  share: SharedRead;
  recent: RecentRead;
  log: Logger;
}
