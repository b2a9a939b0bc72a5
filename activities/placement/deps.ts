import type { Logger } from 'pino';
import type { Sealer } from '../../api/core/seal.js';
import type { KubeClient } from '../../kube/client.js';
import type { SharedRead } from './observe/shared-reads.js';
import type { ConfirmIdentity } from '../core/identity.js';
import type { RecentRead } from './observe/recent-reads.js';
import type { ViewBudget } from './observe/view-budget.js';

export interface PlacementDeps {
  /** Client for the hub, with the controller's identity. */
  kube: KubeClient;
  /**
   * The service account that activities impersonate on the hub (P1.7). If unset, they use the controller's identity,
   * where that is allowed.
   */
  account?: { namespace: string; name: string };
  /** Whether activities may use the controller's identity (S1.5). */
  controllerIdentity: boolean;
  confirmIdentity: ConfirmIdentity;
  /** Namespace of Ramen's ConfigMap and Lease. */
  ramenNamespace: string;
  /** Namespaces whose ApplicationSets may request protection of a different namespace (P1.6). */
  gitopsNamespaces: readonly string[];
  /** Verifies payloads that arrive through Temporal. */
  sealer: Pick<Sealer, 'verify'>;
  /** Asks Temporal for the ID of the first run in a workflow's chain of runs. */
  firstRunOf: (run: { workflowId: string; runId: string }) => Promise<string | undefined>;
  /** Coalesces reads of objects that all placements need, because in a disaster they all move at once. */
  share: SharedRead;
  recent: RecentRead;
  viewBudget: ViewBudget;
  log: Logger;
}
