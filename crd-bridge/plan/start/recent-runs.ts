/**
 * Brings the cache up to date for the checks of a start. A plan's history is written with its lock, so a start checks
 * against the runs that the history names, and takes the lock only if the history is still the same (S5.2).
 */
import { API_VERSION } from '../../../api/core/group.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { hasStarted, isOpenRun } from '../../../api/plan/runs/links.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { listPages } from '../../../kube/pages.js';
import { learnExecution } from '../executions.js';
import type { DrDeps } from '../types.js';

type Deps = Pick<DrDeps, 'caches' | 'kube'>;

/** Costs no request while the cache has seen the end of the plan's last run. */
export async function learnRecentRuns(deps: Deps, { metadata, status }: DRPlan): Promise<void> {
  for (const { name, uid, phase } of status?.executionHistory ?? []) {
    const known = deps.caches.graph.find(metadata.namespace, { name, uid });
    if (known !== undefined && !isOpenRun(known)) return;
    if (known === undefined || !hasStarted(known) || isTerminalExecution(phase))
      await learnExecution(deps, metadata.namespace, name);
  }
}

/** Whether a run has taken or released the plan's lock since `seen` was read. */
export const hasHistoryChanged = (seen: DRPlan, current: DRPlan): boolean =>
  describeHistory(seen) !== describeHistory(current);

const describeHistory = ({ status }: DRPlan): string =>
  (status?.executionHistory ?? []).map(({ uid, phase }) => `${uid} ${phase}`).join();

/** A fenced drill avoids the runs of all plans, and no history names those (O4.11). */
export async function learnStartedRuns(deps: Deps, namespace: string | undefined): Promise<void> {
  const type = { apiVersion: API_VERSION, kind: 'DRPlanExecution' };
  for await (const page of listPages<DRPlanExecution>(deps.kube, type, { namespace, metadataOnly: true }))
    for (const { metadata } of page.items) {
      const known = deps.caches.executions.get(namespace, metadata.name);
      if (known?.metadata.resourceVersion === metadata.resourceVersion) continue;
      if (
        known === undefined ||
        known.metadata.uid !== metadata.uid ||
        (isOpenRun(known) && !hasStarted(known))
      )
        await learnExecution(deps, namespace, metadata.name);
    }
}
