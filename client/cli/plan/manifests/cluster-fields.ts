import { isObject } from '../../../../api/core/json.js';
import { errorsOf } from '../../../../api/core/problem.js';
import type { Problem } from '../../../../api/core/problem.js';
import { buildShapes } from '../../../../api/core/schemas/shape.js';
import { isAccountName } from '../../../../api/core/service-account.js';
import { asWarning } from '../../../../api/core/warning.js';
import type { DRWorkflow } from '../../../../api/plan/types.js';
import { validateWorkflow } from '../../../../api/plan/validate/index.js';
import type { KubeClient } from '../../../../kube/client.js';
import { createOpenApi } from '../../../../kube/openapi.js';
import { validateAgainstClusterSchemas } from '../../../../temporal/cluster-schemas.js';
import { checkServiceAccountExists } from '../missing-account.js';
import type { FileObject } from './objects.js';

/** A schema that takes longer to read is treated as unknown. */
const SCHEMA_TIMEOUT_MS = 10_000;

/**
 * Validates workflows against the cluster's schemas for the kinds that they write, and checks that the ServiceAccounts
 * of plans exist. Returns the problems by object.
 *
 * @param accounts the ServiceAccounts in the files, as `namespace/name`
 */
export async function findFieldProblems(
  kube: KubeClient,
  objects: readonly FileObject[],
  accounts: ReadonlySet<string>,
): Promise<ReadonlyMap<unknown, Problem[]>> {
  const openApi = createOpenApi(kube, buildShapes);
  const found = new Map<unknown, Problem[]>();
  for (const { kind, object, namespace } of objects) {
    if (kind === 'DRPlan' || kind === 'DRApplication')
      found.set(object, await findAccountProblems(kube, { object, namespace, accounts }));
    if (kind !== 'DRWorkflow' || errorsOf(validateWorkflow(object)).length > 0) continue;
    const workflow = object as unknown as DRWorkflow;
    found.set(object, await validateAgainstClusterSchemas(workflow, openApi, SCHEMA_TIMEOUT_MS));
  }
  return found;
}

async function findAccountProblems(
  kube: KubeClient,
  plan: Pick<FileObject, 'object' | 'namespace'> & { accounts: ReadonlySet<string> },
): Promise<Problem[]> {
  const { object, namespace, accounts } = plan;
  const name = isObject(object.spec) ? object.spec.serviceAccountName : undefined;
  if (typeof name !== 'string' || !isAccountName(name) || accounts.has(`${namespace}/${name}`)) return [];
  const message = await checkServiceAccountExists(kube, { namespace, name });
  if (message === undefined) return [];
  return [
    {
      severity: 'warning',
      path: 'spec.serviceAccountName',
      reason: 'AccountNotFound',
      message: asWarning('ReferenceMissing', message),
    },
  ];
}
