import { API_VERSION } from '../../../api/core/group.js';
import { isUndoKey } from '../../../api/plan/naming.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { variableIdOf, type Recovery } from '../../../api/terraform/kept-variables.js';
import { readRunOrigin } from '../activities/create-run.js';
import type { CachedRun, IacDeps } from '../types.js';
import { IAC_ANNOTATIONS, TERRAFORM_API } from '../../../api/terraform/annotations.js';
import { canonicalJson } from '../../../api/core/json.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';

type Deps = Pick<IacDeps, 'kube'>;

/** Reads the execution that has created a run, if it still exists. */
async function readOwningExecution({ kube }: Deps, run: CachedRun): Promise<DRPlanExecution | undefined> {
  const { namespace = '', ownerReferences = [] } = run.metadata;
  const owner = ownerReferences.find(({ kind }) => kind === 'DRPlanExecution');
  if (owner === undefined) return undefined;
  const found = await kube.get<DRPlanExecution>({
    apiVersion: API_VERSION,
    kind: owner.kind,
    namespace,
    name: owner.name,
  });
  return found?.metadata.uid === owner.uid ? found : undefined;
}

/** Returns the part that a run plays in a DR plan. An earlier release has left that to be derived from its execution. */
export async function findRecovery(deps: Deps, run: CachedRun): Promise<Recovery | undefined> {
  const origin = readRunOrigin(run);
  if (origin === undefined) return findRepeatedRecovery(deps, run);
  if (origin.kind === 'reconcile') return origin.recovery;
  if (origin.kind !== 'action') return undefined;
  if (origin.recovery !== undefined) return origin.recovery;
  const owner = await readOwningExecution(deps, run);
  if (owner === undefined) return undefined;
  const { name, uid = '' } = owner.metadata;
  const of = { plan: owner.spec.planRef, execution: { name, uid } };
  return isUndoKey(origin.key) || owner.spec.operationType === 'Revert'
    ? { ...of, role: 'undo', variables: (run.spec.variables ?? []).map(variableIdOf), isWhole: true }
    : { ...of, role: 'apply', keepsVariables: true };
}

/** A rerun does what its original did. Anyone can set the annotation, so it counts only for the same request. */
async function findRepeatedRecovery(
  deps: Deps,
  { metadata, spec }: CachedRun,
): Promise<Recovery | undefined> {
  const { namespace = '', annotations } = metadata;
  const name = annotations?.[IAC_ANNOTATIONS.rerunOf];
  if (name === undefined) return undefined;
  const original = await deps.kube.get<TerraformRun>({
    apiVersion: TERRAFORM_API,
    kind: 'TerraformRun',
    namespace,
    name,
  });
  const requestOf = ({ workspaceRef, variables, targets, isDestroy }: TerraformRun['spec']): string =>
    canonicalJson([workspaceRef, variables ?? [], targets ?? [], isDestroy === true]);
  const isRepeated = original !== undefined && requestOf(original.spec) === requestOf(spec);
  // The annotation of a rerun names the first run, so there is no chain to follow.
  return isRepeated && readRunOrigin(original) !== undefined ? findRecovery(deps, original) : undefined;
}
