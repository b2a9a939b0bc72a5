/** Moves an existing repository and its state to Drover without editing it, and follows a push to the inventory. */
import { spawnSync } from 'node:child_process';
import { TERRAFORM_API } from '../api/terraform/annotations.js';
import type { FoundEngine } from '../api/terraform/engine/engine.js';
import type { InventoryEvent } from '../api/terraform/state/inventory.js';
import type { TerraformRun } from '../api/terraform/schema/run.js';
import { displayPath } from '../runtime/shipped-path.js';
import { PRODUCTION_VARIABLES, renderVariables, serveMonorepo, type Monorepo } from './terraform-monorepo.js';
import { NAMESPACE, readRun, readWorkspace, tf } from './terraform-objects.js';
import type { DemoService } from './terraform-services.js';
import { applyExample, buildCheck, waitUntil, type DemoTools } from './tools.js';

const WORKSPACE = 'network-prod';

export async function adoptRepository(
  tools: DemoTools,
  engine: FoundEngine,
  hook: DemoService,
): Promise<void> {
  const { kube, heading, out } = tools;
  heading('8. Adopt a monorepo with a backend block, var-files, a submodule and a private module');
  if (spawnSync('git', ['--version']).status !== 0)
    return out('  skipped, with step 9, because git is not installed');
  const monorepo = await serveMonorepo(tools.paths);
  try {
    await moveState(tools, monorepo, engine);
    await followPush(tools, monorepo, hook);
    // The git server ends with the demo.
    const key = { apiVersion: TERRAFORM_API, kind: 'Workspace', namespace: NAMESPACE, name: WORKSPACE };
    await kube.patch(key, { spec: { vcs: null } }, { kind: 'merge' });
  } finally {
    await monorepo.close();
  }
}

async function moveState(tools: DemoTools, monorepo: Monorepo, engine: FoundEngine): Promise<void> {
  const { kube, out, report } = tools;
  out(`  applying ${monorepo.url} with ${engine.name} alone, as its team has done until now`);
  const state = await monorepo.applyWithoutDrover(engine.path);
  await applyExample(tools, 'terraform/50-existing-repository.yaml', (text) =>
    text
      .replace('https://git.example.com/team/live', monorepo.url)
      .replace('token-of-the-example', monorepo.login.password)
      .replace('engine: terraform', `engine: ${engine.name}`)
      .replace('pollInterval: 1m', 'pollInterval: 5s'),
  );
  await waitUntil(
    'the first check of the branch',
    () => readWorkspace(kube, WORKSPACE),
    ({ status }) => status?.vcs?.commit !== undefined,
  );
  await tf(tools, 0, 'state', 'push', WORKSPACE, '--file', displayPath(state), '--yes');
  await tf(tools, 0, 'plan', WORKSPACE, '--name', 'moved', '--yes');
  const { status } = await readRun(kube, 'moved');
  const counts = [status?.changesAdd, status?.changesChange, status?.changesDestroy];
  const commits = await monorepo.repository.git('rev-list', '--count', 'HEAD');
  report([
    buildCheck(
      'the first plan is empty',
      counts.every((count) => count === 0),
      status,
    ),
    buildCheck('the repository was not edited', commits === '1', commits),
  ]);
}

async function followPush(tools: DemoTools, { repository }: Monorepo, hook: DemoService): Promise<void> {
  const { kube, out, heading, report } = tools;
  heading('9. A push starts a run, the approver reads the changes, and the inventory is delivered');
  const files = { [PRODUCTION_VARIABLES]: renderVariables('prod', '10.20.0.0/16') };
  const commit = await repository.commit(files, 'Allow SSH only from the office');
  out(`  pushed commit ${commit.slice(0, 12)}`);
  const listRuns = async (): Promise<string[]> =>
    (
      await kube.list<TerraformRun>(
        { apiVersion: TERRAFORM_API, kind: 'TerraformRun' },
        { namespace: NAMESPACE },
      )
    ).items
      .filter(({ spec }) => spec.vcs?.commit === commit)
      .map(({ metadata }) => metadata.name);
  const [run = ''] = await waitUntil('the run of the push', listRuns, (names) => names.length > 0);
  await tf(tools, 5, 'watch', run);
  await tf(tools, 0, 'approve', run, '--watch', '--yes');
  const inventory = await waitUntil(
    'the inventory',
    () => Promise.resolve(findInventory(hook)),
    (found) => found !== undefined,
  );
  await tf(tools, 0, 'resources', '--workspace', WORKSPACE);
  const runs = await listRuns();
  const rule = inventory?.resources.find(({ address }) => address === 'module.firewall.terraform_data.ssh');
  report([
    buildCheck('the push started one run', runs.length === 1, runs),
    buildCheck('the signed inventory has 3 resources', inventory?.resources.length === 3, inventory),
    buildCheck('it names the commit', inventory?.run.commit === commit, inventory?.run),
    buildCheck('it has the new rule', JSON.stringify(rule ?? {}).includes('10.20.0.0/16'), rule),
  ]);
}

function findInventory({ lines }: DemoService): InventoryEvent | undefined {
  const body = lines.find((line) => line.startsWith('inventory '))?.slice('inventory '.length);
  return body === undefined ? undefined : (JSON.parse(body) as InventoryEvent);
}
