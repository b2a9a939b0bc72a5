/** Terraform CRDs, for tests of code that reads their objects. */
import { TERRAFORM_KINDS } from '../../../api/terraform/kinds.js';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import { buildCrd } from '../../../api/core/schemas/crd.js';
import { poll } from '../../support/poll.js';

/**
 * Creates the CRD of a kind unless it is already installed. @returns a function that removes the CRD if this call
 * created it
 */
export async function installTerraformCrd(
  kube: KubeClient,
  kind: (typeof TERRAFORM_KINDS)[number]['kind'],
): Promise<() => Promise<void>> {
  const definition = buildCrd(TERRAFORM_KINDS.find((row) => row.kind === kind)!) as KubeObject;
  const { kind: named = '', apiVersion = '', metadata } = definition;
  const key = { apiVersion, kind: named, name: metadata.name };
  try {
    await kube.create(definition);
  } catch (error) {
    if (error instanceof KubeError && error.code === 409) return () => Promise.resolve();
    throw error;
  }
  await poll(
    () => kube.get<KubeObject & { status?: { conditions?: { type: string; status: string }[] } }>(key),
    (found) =>
      found?.status?.conditions?.some(({ type, status }) => type === 'Established' && status === 'True') ===
      true,
  );
  return async () => {
    await kube.delete(key);
  };
}
