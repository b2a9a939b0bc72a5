/** Reads a plan's `lastSyncFrom` in another cluster (O6.1). */
import type { LagRequest } from '../../../api/plan/objectives/lag.js';
import type { RpoStatus } from '../../../api/plan/schema/objectives.js';
import { measureLag, toUnknownLag } from '../../../shared/lookups/replication-lag.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { EgressPolicy } from '../../core/egress.js';
import { openPlanAccount } from '../attempt/plan-account.js';
import { createTargetConnector, openAllowedTarget, type TargetConnector } from '../attempt/target.js';
import { createCredentialBroker } from '../cloud/broker.js';
import { buildEmptyScope, type CheckAccess } from './check-attempt.js';
import { monitorCheck, type SnapshotCheckDeps } from './check-snapshot.js';

const LIMIT_MS = 10_000;

export function createLagReader(
  deps: SnapshotCheckDeps,
): (run: RunIdentity, request: LagRequest) => Promise<RpoStatus> {
  const [targets, broker] = [createTargetConnector(deps.egress), createCredentialBroker(deps)];
  return (run, request) =>
    monitorCheck(LIMIT_MS, async (signal) => {
      const account = await openPlanAccount(run, signal, deps);
      if ('reason' in account) return toUnknownLag(request.rpo, account.message);
      const access = {
        ...account,
        signal,
        namespace: run.namespace,
        egress: deps.egress,
        cloud: broker(run),
      };
      return measureLagAtTarget(request, access, targets);
    });
}

/** Never rejects. */
export async function measureLagAtTarget(
  request: LagRequest,
  access: Omit<CheckAccess, 'timeoutMs'> & { namespace: string; egress: EgressPolicy },
  targets: TargetConnector = createTargetConnector(access.egress),
): Promise<RpoStatus> {
  const { target } = request.ref;
  try {
    const cluster =
      target === undefined
        ? access
        : await openAllowedTarget(target, { ...access, scope: buildEmptyScope('') }, targets);
    if ('reason' in cluster) throw new Error(cluster.message);
    return await measureLag(request, cluster);
  } catch (error) {
    return toUnknownLag(request.rpo, error);
  }
}
