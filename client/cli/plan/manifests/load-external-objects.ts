import type { KubeClient } from '../../../../kube/client.js';
import { listDefinitions } from './applications.js';
import { findFieldProblems } from './cluster-fields.js';
import { findOverrideSources } from './cluster-overrides.js';
import type { FileObject } from './objects.js';
import { fetchReferencedObjects } from './referenced.js';
import type { ExternalObjects } from './external-objects.js';

/**
 * Reads from the cluster the referenced objects that are not in the files.
 *
 * @param accounts the ServiceAccounts in the files, as `namespace/name`
 */
export async function loadExternalObjects(
  kube: KubeClient,
  objects: readonly FileObject[],
  accounts: ReadonlySet<string> = new Set(),
): Promise<ExternalObjects> {
  const { plans, workflows, workflow } = await fetchReferencedObjects(kube, objects);
  const written = listDefinitions(objects).plans;
  const overrides = await findOverrideSources(kube, [...written, ...plans.values()], workflow);
  const fields = await findFieldProblems(kube, objects, accounts);
  return {
    fields: (object) => fields.get(object) ?? [],
    overrides,
    workflow: (namespace, name) => workflows.get(`${namespace}/${name}`),
    plan: (namespace, name) => plans.get(`${namespace}/${name}`),
    complete: true,
  };
}
