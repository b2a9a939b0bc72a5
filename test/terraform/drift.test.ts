/** Drift checks with the real Kubernetes provider, which reads unset maps back as empty ones. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { PlanFacts } from '../../api/terraform/plans/facts.js';
import { ensureCondaPackage } from '../../scripts/conda-package.js';
import { drover } from '../support/drover.js';
import { servers } from '../support/servers.js';
import { unique } from '../support/stack.js';
import { createRunnerTestEnv, getOperationVerdict } from './support/runner-env.js';
import type { TestOperation } from './support/runner-env.js';
import { expectOk } from './support/state-server.js';

const configuration = (namespace: string) => `
provider "kubernetes" { config_path = ${JSON.stringify(servers.kubeconfig)} }
resource "kubernetes_namespace_v1" "n" {
  metadata { name = "${namespace}" }
}
resource "kubernetes_config_map_v1" "c" {
  metadata {
    name      = "settings"
    namespace = kubernetes_namespace_v1.n.metadata[0].name
  }
  data = { colour = "blue" }
}`;

it('finds no drift after an apply, and a new digest for each manual change [T13.3]', async () => {
  const provider = await ensureCondaPackage('terraform-provider-kubernetes', '3.1.0');
  const env = await createRunnerTestEnv();
  onTestFinished(() => env.close());
  const cliConfigFile = join(env.scratch, 'mirror.tfrc');
  const mirror = JSON.stringify(join(provider, 'plugins'));
  await writeFile(cliConfigFile, `provider_installation {\n filesystem_mirror { path = ${mirror} }\n}\n`);
  const namespace = unique('drift');
  const options = { files: configuration(namespace), order: { cliConfigFile } };
  const finish = async (operation: TestOperation) => {
    await operation.start();
    return getOperationVerdict(await operation.result());
  };
  const check = async () => {
    const plan = { mode: 'refreshOnly' as const, targets: [], replace: [] };
    const operation = await env.plan({ ...options, operation: { plan } });
    const verdict = await finish(operation);
    const stored = await expectOk(env.server.worker('GET', `/runs/v1/${operation.run}/plan`));
    return { ...verdict, digest: (stored.plan as PlanFacts).driftDigest };
  };
  const paint = async (colour: string) => {
    const patch = JSON.stringify({ data: { colour } });
    const { code } = await drover('kubectl', 'patch', 'configmap/settings', '-n', namespace, '-p', patch);
    expect(code).toBe(0);
    return check();
  };

  const plan = await env.plan(options);
  expect(await finish(plan)).toEqual({ phase: 'planned', hasChanges: true });
  expect(await finish(await env.apply(plan, options))).toMatchObject({ phase: 'applied' });
  const checks = [await check(), await paint('red'), await paint('green')];
  expect(checks).toMatchObject([{ hasChanges: false }, { hasChanges: true }, { hasChanges: true }]);
  expect(new Set(checks.map(({ digest }) => digest)).size).toBe(3);
}, 600_000);
