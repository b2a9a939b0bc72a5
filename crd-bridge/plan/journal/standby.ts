/** What a standby does with executions (S10.5). */
import { isTerminalExecution } from '../../../api/core/phase.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { earlierExecutionOf } from '../../../api/plan/runs/links.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { forEachWithLimit } from '../../../runtime/concurrency.js';
import type { JournalTerms } from '../../../runtime/journal/journal.js';
import { rollbackWorkflowId, stageWorkflowId } from '../../../workflows/plan/contract.js';
import type { StartGate } from '../../core/queue/gate.js';
import type { ActionRuns } from '../../terraform/action-runs.js';
import { executionWorkflowId } from '../kinds/execution-view.js';
import { checkRestored } from '../start/checks.js';
import { rejectStart } from '../../../api/plan/runs/start-rejected.js';
import { concludeUnobservedRun } from '../status/ended-externally.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { isWhole } from './plan-journal.js';
import type { Site, SiteRole } from './site.js';
import { findHeldTerms } from './held-runs.js';

/** A standby does not learn of the other site's reverts and failbacks, so it cannot know which plans are in effect. */
export const isStandby = ({ journal }: Pick<DrDeps, 'journal'>): boolean =>
  journal?.site.role().kind === 'standby';

/** A gate that is also closed on a standby. */
export const closeOnStandby = (gate: StartGate, site: Site | undefined): StartGate => ({
  ...gate,
  closed() {
    const role = site?.role();
    return gate.closed() ?? (role?.kind === 'standby' ? role.message : undefined);
  },
});

/** A preview changes nothing, so a standby runs it. */
export async function checkSiteRole(
  { journal, caches }: Pick<DrDeps, 'caches' | 'journal'>,
  { metadata, spec }: DRPlanExecution,
): Promise<Refusal | undefined> {
  if (journal === undefined || spec.runMode === 'Preview') return undefined;
  const earlier = earlierExecutionOf(spec);
  const check = (role: SiteRole): Refusal | undefined => {
    if (role.kind === 'standby') return { reason: 'Standby', message: role.message };
    if (!earlier || isWhole(role, caches.executions.get(metadata.namespace, earlier))) return undefined;
    const message = `execution "${earlier}" cannot be used until the takeover has restored all finished runs; wait for "drover takeover", or run it again if it has stopped or had no journal`;
    return { reason: 'TakeoverUnfinished', message };
  };
  return check(journal.site.role()) && check(await journal.site.readRole());
}

/** @throws StartRejectedError on a standby */
export async function findJournalTerms(
  { journal, caches }: Pick<DrDeps, 'caches' | 'journal'>,
  execution: DRPlanExecution,
): Promise<JournalTerms | undefined> {
  if (journal === undefined || execution.spec.runMode === 'Preview') return undefined;
  const { site } = journal;
  const role = site.role().kind === 'active' ? site.role() : await site.readRole();
  return role.kind === 'active'
    ? { mode: role.mode, claim: role.claim, ...findHeldTerms(caches, execution) }
    : rejectStart('Standby', role.message);
}

const TERMINATE_CONCURRENCY = 16;
const COPY_POLL_MS = 60_000;

/** Wraps the reconcile of an execution. */
export async function reconcileForRole(
  deps: DrDeps & { actionRuns: ActionRuns },
  execution: CachedExecution,
  reconcile: () => Promise<number | undefined>,
): Promise<number | undefined> {
  const site = deps.journal?.site;
  const { metadata, status } = execution;
  if (site === undefined || isTerminalExecution(status?.phase)) return reconcile();
  const role = site.role();
  // A takeover is about to write the status of such a copy.
  const isRestoring = role.kind === 'active' && role.restored !== undefined;
  if (isRestoring && checkRestored(execution) !== undefined && metadata.deletionTimestamp === undefined)
    return COPY_POLL_MS;
  const workflowId = executionWorkflowId(deps.cluster, execution);
  if (status?.temporal?.workflowId !== workflowId || !isSuperseded(role, execution)) return reconcile();
  if (!isSuperseded(await site.readRole(), execution)) return reconcile();

  const message =
    'this site has lost its claim on the journal, so the run was stopped here and nothing was undone; continue or revert it at the site that takes over';
  // A cancel would stop Jobs that the other site has adopted. The stages go first, because the run's end cancels them.
  const stages = (status.stageStatuses ?? []).flatMap((_, index) => [
    stageWorkflowId(workflowId, index),
    rollbackWorkflowId(workflowId, index),
  ]);
  await forEachWithLimit(
    [...stages, workflowId],
    TERMINATE_CONCURRENCY,
    async (id) => void (await deps.runs.terminate(id, message)),
  );
  // The other site cannot adopt these, and one that has not begun to apply must not.
  for (const run of deps.actionRuns.listOwnedBy(metadata.uid ?? ''))
    await deps.actionRuns.cancel(run, `DRPlanExecution ${metadata.namespace}/${metadata.name}`);
  await concludeUnobservedRun(deps, execution, { reason: 'TakenOver', message });
  return undefined;
}

function isSuperseded(role: SiteRole, { spec, status }: DRPlanExecution): boolean {
  if (spec.runMode === 'Preview') return false;
  if (status?.journal === undefined) return role.kind === 'standby' && role.wasActive;
  return role.kind === 'standby' || role.claim !== status.journal.claim;
}

/** Unlike the checks above, it does not trust the cached role. */
export async function rejectOnStandby({ journal }: Pick<DrDeps, 'journal'>): Promise<void> {
  const role = await journal?.site.readRole();
  if (role?.kind === 'standby') rejectStart('Standby', role.message);
}
