import { diffCrds } from '../../../api/core/schemas/crd-diff.js';
import type { CrdDifference } from '../../../api/core/schemas/crd-diff.js';
import type { KindDescriptor } from '../../../api/core/kind-descriptor.js';
import { KINDS } from '../../../api/kinds.js';
import type { KubeClient } from '../../../kube/client.js';
import { createOpenApi } from '../../../kube/openapi.js';

const versionOf = ({ group, version }: KindDescriptor): string => `${group}/${version}`;
const kindsOf = (apiVersion: string): KindDescriptor[] =>
  KINDS.filter((kind) => versionOf(kind) === apiVersion);

/** Compares the cluster's Drover CRDs with those of this release. Each API group has its own OpenAPI document. */
export async function readCrdGaps(kube: Pick<KubeClient, 'raw'>): Promise<CrdDifference[]> {
  const openApi = createOpenApi(kube, (schemas, apiVersion) => diffCrds(kindsOf(apiVersion), schemas));
  const versions = [...new Set(KINDS.map(versionOf))];
  const read = await Promise.all(
    versions.map(async (one) => (await openApi.of(one)) ?? diffCrds(kindsOf(one), {})),
  );
  return read.flat();
}
