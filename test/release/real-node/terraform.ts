/** Terraform runs whose engine runs in a pod. */
import type { KubeObject } from '../../../kube/object.js';
import { findImageEngine, IMAGES } from '../../support/image/images.js';
import { poll } from '../../support/poll.js';
import { SHOP, site } from './site.js';

const apiVersion = 'iac.drover.dev/v1alpha1';

interface RunStatus {
  phase?: string;
  message?: string;
  completionTime?: string;
  conditions?: { type: string; message: string }[];
}

/** The message that explains what a live run waits for. */
export const describeWait = ({ conditions }: RunStatus): string =>
  conditions?.find(({ type }) => type === 'Progressing')?.message ?? '';

/** Starts a run in a new workspace, and returns its status once it has ended or `isReached` accepts it. */
export async function runTerraform(
  name: string,
  job: object,
  isReached?: (status: RunStatus) => unknown,
): Promise<RunStatus> {
  const { kube } = site.admin;
  const metadata = { namespace: SHOP, name };
  await kube.create({
    apiVersion,
    kind: 'Workspace',
    metadata,
    spec: {
      engine: (await findImageEngine()).name,
      executionMode: 'k8s',
      serviceAccountName: 'shop-dr',
      autoApply: true,
      job: { image: IMAGES.terraform, ...job },
      configuration: { files: { 'main.tf': 'resource "terraform_data" "standby" {}' } },
    },
  });
  await kube.create({ apiVersion, kind: 'TerraformRun', metadata, spec: { workspaceRef: { name } } });
  return poll(
    async () =>
      (await kube.get<KubeObject & { status?: RunStatus }>({ apiVersion, kind: 'TerraformRun', ...metadata }))
        ?.status ?? {},
    (status) => status.completionTime !== undefined || isReached?.(status),
    { expected: `TerraformRun ${name}`, timeoutMs: 5 * 60_000 },
  );
}
