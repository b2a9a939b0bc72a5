/** Reads a plan's replication lag as its ServiceAccount. At a target, a worker does that (O6.1). */
import { randomUUID } from 'node:crypto';
import type { RpoStatus } from '../../../api/plan/schema/objectives.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { readReplicationLag } from '../../../shared/lookups/replication-lag.js';
import {
  buildCheckIdentity,
  readSealedOutcome,
  startReadinessWorkflow,
} from '../readiness/check-workflow.js';
import type { CheckDeps } from '../readiness/check-workflow.js';
import { buildAccountContext } from '../start/account-context.js';

/** Never rejects. Returns undefined if the plan has no `rpo`. */
export const readPlanLag = (
  deps: CheckDeps,
  snapshot: Snapshot,
  { account, executionName }: { account: string | undefined; executionName: string },
): Promise<RpoStatus | undefined> =>
  readReplicationLag(snapshot, {
    ...buildAccountContext(deps.kube, snapshot, { account, executionName }),
    async measureAtTarget(lag, limitMs) {
      const { namespace, name } = snapshot.plan;
      const workflowId = `dr-readiness/${deps.cluster}/${namespace}/${name.slice(0, 100)}/${randomUUID()}`;
      const run = buildCheckIdentity(deps.cluster, snapshot, { name: executionName, account });
      await startReadinessWorkflow(deps, { workflowId, run, lag }, deps.kube.now());
      const outcome = await readSealedOutcome<RpoStatus>(deps, workflowId, limitMs);
      if (outcome === undefined) throw new Error("the lookup at its target has no worker's seal");
      return outcome;
    },
  });
