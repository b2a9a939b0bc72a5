import type { ShapeLookup, Shape } from '../api/core/schemas/shape.js';
import { checkDefinitions, listWrittenKinds } from '../api/plan/validate/index.js';
import type { Problem } from '../api/core/problem.js';
import type { DRWorkflow } from '../api/plan/types.js';
import { KubeError } from '../kube/error.js';
import type { OpenApi } from '../kube/openapi.js';

/** Maximum number of group versions read for one workflow. */
const MAX_GROUP_VERSIONS = 20;

/**
 * Checks the objects that a workflow writes against the cluster's OpenAPI schemas. A schema that cannot be read is
 * skipped, because the API server validates the object anyway when the action runs.
 *
 * @param workflow a workflow that has passed `validateWorkflow`
 * @param budgetMs schemas that take longer to read are treated as unknown
 */
export async function validateAgainstClusterSchemas(
  workflow: DRWorkflow,
  openApi: OpenApi<Map<string, Shape>>,
  budgetMs: number,
): Promise<Problem[]> {
  const versions = [...new Set(listWrittenKinds(workflow).map(({ apiVersion }) => apiVersion))].slice(
    0,
    MAX_GROUP_VERSIONS,
  );
  const known = new Map<string, Map<string, Shape> | undefined>();
  const read = versions.map(async (apiVersion) => {
    try {
      known.set(apiVersion, await openApi.of(apiVersion));
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
    }
  });
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise((resolve) => {
    timer = setTimeout(resolve, budgetMs);
  });
  await Promise.race([Promise.all(read), timeout]).finally(() => {
    clearTimeout(timer);
  });
  const definitions: ShapeLookup = (apiVersion, kind) => known.get(apiVersion)?.get(kind);
  return checkDefinitions(workflow, definitions);
}
