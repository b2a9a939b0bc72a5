/** The checks that depend on the run mode. Admission and the start share them. */
import { findOwningApplication } from '../../../api/plan/application/moves.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { refuseUnlabelledNamespace } from '../../../api/plan/drill/fence.js';
import { describeUnfencedDrill } from '../../../api/plan/drill/fenced.js';
import type { PlanRefusal } from '../../../api/plan/reasons.js';
import { findRoot } from '../../../api/plan/runs/relations.js';
import type { DrillFence, DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { usesRecordedSnapshot } from './plan-checks.js';

export const MAX_CONCURRENT_PREVIEWS = 3;

type RunModeDeps = Pick<DrDeps, 'caches' | 'kube'>;

export async function checkRunMode(
  deps: RunModeDeps,
  execution: DRPlanExecution,
  plan: DRPlan,
): Promise<PlanRefusal | undefined> {
  const { runMode } = execution.spec;
  if (usesRecordedSnapshot(execution)) return undefined;
  const { graph } = deps.caches;
  const listOthers = (): CachedExecution[] =>
    graph
      .ofPlan(plan.metadata.namespace, plan.metadata.name)
      .filter(
        ({ metadata }) =>
          metadata.name !== execution.metadata.name && metadata.deletionTimestamp === undefined,
      );
  if (runMode === 'Preview') return checkPreviewCount(execution, listOthers());
  if (runMode !== 'Drill') return undefined;
  const { drill } = plan.spec;
  if (drill === undefined) return describeUnfencedDrill(plan.metadata.name, findOwningApplication(plan));
  // One drill can run a nested plan several times before it cleans up.
  const root = findRoot(graph, execution).metadata.uid;
  const others = listOthers().filter((one) => findRoot(graph, one).metadata.uid !== root);
  return checkNoLeftovers(plan, others) ?? checkDrillTargets(deps, drill.fence);
}

/** Only earlier previews count, so that of several that were admitted together, the first ones start. */
function checkPreviewCount(
  preview: DRPlanExecution,
  siblings: readonly CachedExecution[],
): PlanRefusal | undefined {
  const orderOf = ({ metadata }: DRPlanExecution): string =>
    `${metadata.creationTimestamp ?? 'new'} ${metadata.name}`;
  const earlier = siblings.filter(
    (other) =>
      other.spec.runMode === 'Preview' &&
      !isTerminalExecution(other.status?.phase) &&
      (other.status?.temporal !== undefined || orderOf(other) < orderOf(preview)),
  );
  if (earlier.length < MAX_CONCURRENT_PREVIEWS) return undefined;
  return {
    reason: 'PreviewBusy',
    message: `plan "${preview.spec.planRef}" already has ${earlier.length} running previews, and at most ${MAX_CONCURRENT_PREVIEWS} are allowed; wait for one to finish`,
  };
}

function checkNoLeftovers({ status }: DRPlan, siblings: readonly CachedExecution[]): PlanRefusal | undefined {
  // The plan's history is written before the drill's own status.
  const recorded = new Set(
    status?.drillHistory?.filter(({ cleanedUp }) => cleanedUp === false).map(({ uid }) => uid),
  );
  const drill = siblings.find(({ metadata, stub }) =>
    stub === undefined ? recorded.has(metadata.uid) : stub.kept === 'DrillLeftovers',
  );
  if (drill === undefined) return undefined;
  const { name } = drill.metadata;
  return {
    reason: 'DrillLeftovers',
    message: `drill "${name}" has not cleaned up; run "drover revert ${name}", with --skip ACTION for what is left in a lost cluster, or remove its leftovers by hand and delete that execution`,
  };
}

/** Reports early what the worker would refuse. With target clusters, a namespace may exist only on one of those. */
async function checkDrillTargets(
  { kube }: RunModeDeps,
  { namespaces = [], clusters = [] }: DrillFence,
): Promise<PlanRefusal | undefined> {
  for (const name of clusters.length === 0 ? namespaces : []) {
    const found = await kube.get({ apiVersion: 'v1', kind: 'Namespace', name });
    const message = refuseUnlabelledNamespace(name, found && (found.metadata.labels ?? {}));
    if (message !== undefined) return { reason: 'DrillTargetNotAllowed', message };
  }
  return undefined;
}
