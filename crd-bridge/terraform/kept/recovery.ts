import { API_VERSION } from '../../../api/core/group.js';
import { isUndoKey } from '../../../api/plan/naming.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { variableIdOf, type Recovery } from '../../../api/terraform/kept-variables.js';
import { readRunOrigin } from '../activities/create-run.js';
import type { CachedRun, IacDeps } from '../types.js';

type Deps = Pick<IacDeps, 'kube'>;

/** Reads the execution that has created a run, if it still exists. */
export async function readOwningExecution(
  { kube }: Deps,
  run: CachedRun,
): Promise<DRPlanExecution | undefined> {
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
  if (origin?.kind === 'reconcile') return origin.recovery;
  if (origin?.kind !== 'action') return undefined;
  if (origin.recovery !== undefined) return origin.recovery;
  const owner = await readOwningExecution(deps, run);
  if (owner === undefined) return undefined;
  const { name, uid = '' } = owner.metadata;
  const of = { plan: owner.spec.planRef, execution: { name, uid } };
  return isUndoKey(origin.key) || owner.spec.operationType === 'Revert'
    ? { ...of, role: 'undo', variables: (run.spec.variables ?? []).map(variableIdOf), isWhole: true }
    : { ...of, role: 'apply', keepsVariables: true };
}
