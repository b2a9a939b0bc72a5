/** Objects of the example of Terraform runs, as the demo reads them back. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { TerraformRun } from '../../api/terraform/schema/run.js';
import type { Workspace } from '../../api/terraform/schema/workspace.js';
import type { KubeClient } from '../../kube/client.js';
import type { Check } from './checks.js';

/** Namespace of the example. */
export const NAMESPACE = 'iac';
const apiVersion = 'iac.drover.dev/v1alpha1';
/** As long as anything of the demo takes on a busy machine. */
const PATIENCE_MS = 120_000;

export async function readRun(kube: KubeClient, name: string): Promise<TerraformRun> {
  const run = await kube.get<TerraformRun>({ apiVersion, kind: 'TerraformRun', namespace: NAMESPACE, name });
  if (run === undefined) throw new Error(`there is no run ${name}`);
  return run;
}

export async function readWorkspace(kube: KubeClient, name: string): Promise<Workspace> {
  const found = await kube.get<Workspace>({ apiVersion, kind: 'Workspace', namespace: NAMESPACE, name });
  if (found === undefined) throw new Error(`there is no workspace ${name}`);
  return found;
}

/** Gives a workspace other variables. */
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

/** Reads again and again. @throws Error with what was seen last */
export async function until<T>(
  what: string,
  read: () => Promise<T>,
  isThere: (value: T) => boolean,
): Promise<T> {
  const deadline = Date.now() + PATIENCE_MS;
  for (;;) {
    const value = await read();
    if (isThere(value)) return value;
    if (Date.now() > deadline)
      throw new Error(`waited for ${what} in vain; last seen: ${JSON.stringify(value).slice(0, 500)}`);
    await sleep(200);
  }
}

/** Something that is as it should be, or not. */
export const check = (what: string, isSo: boolean, found: unknown): Check => ({
  what,
  ok: isSo,
  ...(!isSo && { problem: `found ${JSON.stringify(found) ?? 'nothing'}` }),
});
