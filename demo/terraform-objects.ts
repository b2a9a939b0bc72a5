/** Reads and updates the objects of the Terraform example. */
import type { TerraformRun } from '../api/terraform/schema/run.js';
import type { Workspace } from '../api/terraform/schema/workspace.js';
import type { KubeClient } from '../kube/client.js';
import type { DemoTools } from './tools.js';

export const NAMESPACE = 'iac';
const apiVersion = 'iac.drover.dev/v1alpha1';

export async function readRun(kube: KubeClient, name: string): Promise<TerraformRun> {
  const run = await kube.get<TerraformRun>({ apiVersion, kind: 'TerraformRun', namespace: NAMESPACE, name });
  if (run === undefined) throw new Error(`run ${name} not found`);
  return run;
}

export async function readWorkspace(kube: KubeClient, name: string): Promise<Workspace> {
  const found = await kube.get<Workspace>({ apiVersion, kind: 'Workspace', namespace: NAMESPACE, name });
  if (found === undefined) throw new Error(`workspace ${name} not found`);
  return found;
}

/** Replaces the variables of a workspace. */
export async function setVariables(
  kube: KubeClient,
  name: string,
  variables: Record<string, string>,
): Promise<void> {
  await kube.patch(
    { apiVersion, kind: 'Workspace', namespace: NAMESPACE, name },
    { spec: { variables: Object.entries(variables).map(([key, value]) => ({ key, value })) } },
    { kind: 'merge', fieldManager: 'demo' },
  );
}

/** Runs `drover tf` in the example's namespace, and expects this exit code. */
export const tf = ({ expectExit }: DemoTools, code: number, ...args: string[]): Promise<void> =>
  expectExit(code, 'tf', ...args, '-n', NAMESPACE);
