/** Collects what the run of a Terraform action, or of its undo, may destroy (T14.10). */
import { listAcceptedRisks, type ActionInScope } from '../../../api/plan/actions/action-scope.js';
import { formatRisk } from '../../../api/plan/consent.js';
import type { DestroyConsent } from '../../../api/terraform/plans/destroy-guard.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import { mayHaveChangedResources } from './run-outcome.js';

/** A resource that a run has replaced is older than that run. */
export const listCreated = ({ status }: TerraformRun): string[] =>
  (status?.resources ?? [])
    .filter(({ action }) => action === 'create')
    .map(({ resourceAddress }) => resourceAddress);

/** @param forward for an undo, the runs of its action */
export function collectDestroyConsent(
  workspace: string,
  run: RunIdentity,
  resolved: ActionInScope,
  forward?: readonly TerraformRun[],
): DestroyConsent {
  const prefix = formatRisk('DestroysResource', `${workspace}/`);
  const accepted = listAcceptedRisks(run, resolved)
    .filter((entry) => entry.startsWith(prefix))
    .map((entry) => entry.slice(prefix.length));
  if (forward === undefined) return { accepted };
  const changed = forward.filter(
    (one) => mayHaveChangedResources(one) && one.spec.workspaceRef.name === workspace,
  );
  return { accepted, created: [...new Set(changed.flatMap(listCreated))], unlisted: findUnlisted(changed) };
}

function findUnlisted(runs: readonly TerraformRun[]): DestroyConsent['unlisted'] {
  const isListed = (run: TerraformRun): boolean => {
    const { changesAdd, resources = [] } = run.status ?? {};
    const added = resources.filter(({ action }) => action === 'create' || action === 'replace');
    return changesAdd !== undefined && added.length >= changesAdd;
  };
  if (runs.every(isListed)) return undefined;
  const [{ metadata, status } = {}] = runs;
  const hasOnlyCreated = runs.length === 1 && status?.phase === 'applied' && status.changesDestroy === 0;
  return hasOnlyCreated ? { count: status.changesAdd, run: metadata?.uid } : {};
}
