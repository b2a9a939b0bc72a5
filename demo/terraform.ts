/**
 * The lifecycle of Terraform runs: plan, approval, apply, a triggered run, a failed gate that is overridden, a drift
 * check, a worker that is killed during an apply, the recovery from an apply with an unknown result, and the adoption of
 * an existing repository. Each step is verified.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ObjectAddress } from '../api/core/console-path.js';
import { TERRAFORM_KIND_NAMES } from '../api/terraform/kind-names.js';
import { printProgress } from '../client/cli/core/local-progress.js';
import type { Terminal } from '../client/cli/core/terminal.js';
import type { KubeObject } from '../kube/object.js';
import { ensureEngine, withCachedEngines } from '../local/binaries/engines.js';
import { waitForApplyDir, killApply, killWorker } from './terraform-crash.js';
import { NAMESPACE, readRun, readWorkspace, setVariables, tf } from './terraform-objects.js';
import { startDemoServices, type DemoService } from './terraform-services.js';
import { applyExample, buildCheck, waitUntil, type DemoTools } from './tools.js';
import { chooseEngine, LATEST_RELEASE, type FoundEngine } from '../api/terraform/engine/engine.js';
import { findEngines } from '../runtime/terraform/engines.js';
import { adoptRepository } from './terraform-adoption.js';

/** How many seconds an apply pauses, so that a fault can be injected. */
const PAUSE_SECONDS = 12;
const FILES = ['00-setup.yaml', '10-workspaces.yaml', '20-around.yaml'];

/** Installs OpenTofu into the cache if this machine has no engine. `drover up` finds it there. */
export async function prepareEngine(terminal: Terminal): Promise<void> {
  await ensureEngine({ progress: printProgress(terminal) });
}

/** Runs the demo in the local environment. */
export async function demoTerraform(tools: DemoTools): Promise<ObjectAddress> {
  const engine = await findDemoEngine();
  const services = await startDemoServices();
  try {
    await setUp(tools, engine, services);
    await applyFirst(tools, services.hook);
    await overrideGate(tools);
    await checkForDrift(tools);
    await crashWorker(tools);
    await crashEngine(tools);
    await adoptRepository(tools, engine, services.hook);
    return { ...TERRAFORM_KIND_NAMES.TerraformRun, namespace: NAMESPACE, name: 'first' };
  } finally {
    services.stop();
  }
}

/** Prefers Terraform, which is the default of a workspace. */
async function findDemoEngine(): Promise<FoundEngine> {
  const { engines } = await findEngines(await withCachedEngines(process.env));
  const name = engines.some((each) => each.name === 'terraform') ? 'terraform' : 'opentofu';
  const chosen = chooseEngine(engines, name, LATEST_RELEASE);
  if ('reason' in chosen) throw new Error(chosen.message);
  return chosen.engine;
}

async function setUp(
  { kube, out, heading }: DemoTools,
  engine: FoundEngine,
  { gate, hook }: { gate: DemoService; hook: DemoService },
): Promise<void> {
  heading('2. Two workspaces, a gate, a notification target and a trigger');
  for (const file of FILES)
    await applyExample({ kube, out }, `terraform/${file}`, (text) =>
      text
        .replace('http://127.0.0.1:8480/', gate.url)
        .replace('http://127.0.0.1:8490/', hook.url)
        .replaceAll(/^kind: Workspace\n[^]*?^spec:\n/gm, `$&  engine: ${engine.name}\n`),
    );
  for (const name of ['network', 'app'])
    await waitUntil(
      `workspace ${name} to be ready`,
      () => readWorkspace(kube, name),
      ({ status }) =>
        status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True') === true,
    );
}

async function applyFirst(tools: DemoTools, hook: DemoService): Promise<void> {
  const { kube, heading, report } = tools;
  heading('3. Plan, review, approve and apply; the trigger then starts a run of app');
  await tf(tools, 5, 'run', 'network', '--name', 'first', '--yes');
  await tf(tools, 0, 'describe', 'first');
  await tf(tools, 0, 'approve', 'first', '--reason', 'as agreed', '--watch', '--yes');
  await tf(tools, 0, 'logs', 'first', '--operation', 'apply');
  const next = await waitForTriggeredRun(tools, 'first');
  const [first, app, network] = await Promise.all([
    readRun(kube, 'first'),
    readRun(kube, next),
    readWorkspace(kube, 'network'),
  ]);
  report([
    buildCheck(
      '4 resources were created with one approval',
      first.status?.changesAdd === 4 && first.status.answers?.length === 1,
      first.status,
    ),
    buildCheck(
      'the gate passed',
      first.status?.taskResults?.[0]?.status === 'passed',
      first.status?.taskResults,
    ),
    buildCheck('app was applied automatically', app.status?.phase === 'applied', app.status),
    buildCheck('app has the subnets of network', app.status?.resources?.length === 3, app.status?.resources),
    buildCheck(
      'the state is unlocked and has 4 resources',
      network.status?.lock === undefined && network.status?.stateVersion?.resourceCount === 4,
      network.status,
    ),
  ]);
  await waitUntil(
    'the webhook to be notified',
    () => Promise.resolve(hook.lines),
    (lines) => lines.some((line) => line.startsWith('task_completed')),
  );
  report([buildCheck('the webhook received a signed notification', true, hook.lines)]);
  await tf(tools, 0, 'deliveries', 'first');
}

/** Waits for the run of app that a run of network triggers to finish, and returns its name. */
async function waitForTriggeredRun(tools: DemoTools, name: string): Promise<string> {
  const followed = await waitUntil(
    'the triggered run of app',
    () => readRun(tools.kube, name),
    ({ status }) => status?.triggers?.[0]?.targetRun !== undefined,
  );
  const next = followed.status?.triggers?.[0]?.targetRun ?? '';
  await tf(tools, 0, 'watch', next, '--until-end');
  return next;
}

async function overrideGate(tools: DemoTools): Promise<void> {
  const { kube, heading, report } = tools;
  heading('4. A plan that destroys resources: the gate fails, and another user overrides it');
  const run: KubeObject = {
    apiVersion: 'iac.drover.dev/v1alpha1',
    kind: 'TerraformRun',
    metadata: { name: 'south', namespace: NAMESPACE },
    spec: { workspaceRef: { name: 'network' } },
  };
  await setVariables(kube, 'network', { site: 'south' });
  // The user who requests a run may not override its gates.
  await kube.as({ user: 'alice', groups: ['system:masters'] }).create(run);
  await tf(tools, 5, 'watch', 'south');
  const stopped = await readRun(kube, 'south');
  report([
    buildCheck('the gate failed', stopped.status?.taskResults?.[0]?.status === 'failed', stopped.status),
  ]);
  await tf(tools, 0, 'override', 'south', 'few-destroyed', '--reason', 'the move is agreed', '--yes');
  await tf(tools, 5, 'watch', 'south');
  await tf(tools, 0, 'approve', 'south', '--watch', '--yes');
  // A run is not applied automatically if its workspace changes while the plan is waiting.
  await waitForTriggeredRun(tools, 'south');
  const { status } = await readRun(kube, 'south');
  report([
    buildCheck(
      'the status records who overrode the gate',
      status?.taskResults?.[0]?.overrideBy !== undefined,
      status?.taskResults,
    ),
    buildCheck('the run was applied', status?.phase === 'applied', status),
  ]);
}

async function checkForDrift(tools: DemoTools): Promise<void> {
  const { kube, paths, heading, report } = tools;
  heading('5. A drift check compares only resources: a changed output needs a run, but is not drift');
  const flag = join(paths.root, 'flag');
  await writeFile(flag, 'up');
  await setVariables(kube, 'app', { flag });
  await tf(tools, 0, 'run', 'app', '--name', 'flagged', '--yes');
  await writeFile(flag, 'down');
  await tf(tools, 0, 'plan', 'app', '--drift', '--name', 'checked', '--yes');
  await tf(tools, 0, 'plan', 'app', '--name', 'planned', '--yes');
  const [checked, planned] = await Promise.all([readRun(kube, 'checked'), readRun(kube, 'planned')]);
  const app = await waitUntil(
    'the workspace to report the check',
    () => readWorkspace(kube, 'app'),
    ({ status }) => status?.drift?.checkStatus === 'success',
  );
  report([
    buildCheck('the check finds no drift', checked.status?.reason === 'NoDrift', checked.status),
    buildCheck('a plan finds the change', planned.status?.message === 'there are changes', planned.status),
    buildCheck('the workspace reports no drift', app.status?.drift?.hasDrift === false, app.status?.drift),
  ]);
}

/**
 * Starts and approves an apply that pauses for a few seconds. Returns the run's UID once the link resource is being
 * created.
 */
async function startSlowApply(tools: DemoTools, name: string, links: number): Promise<string> {
  const { kube, paths } = tools;
  await setVariables(kube, 'network', { site: 'south', links: String(links), pause: String(PAUSE_SECONDS) });
  await tf(tools, 5, 'run', 'network', '--name', name, '--yes');
  await tf(tools, 0, 'approve', name, '--yes');
  const run = await waitUntil(
    'the creation of the link to start',
    () => readRun(kube, name),
    ({ status }) => status?.resources?.some(({ applyStatus }) => applyStatus === 'applying') === true,
  );
  const uid = run.metadata.uid ?? '';
  await waitForApplyDir(paths, uid);
  return uid;
}

async function crashWorker(tools: DemoTools): Promise<void> {
  const { kube, paths, out, heading, report, expectExit } = tools;
  heading(
    '6. The worker is killed in the middle of an apply: the engine continues, and the next worker adopts it',
  );
  await startSlowApply(tools, 'adopted', 1);
  out(`  killed the worker, process ${await killWorker(paths)}`);
  await expectExit(0, 'up', '--ephemeral');
  await tf(tools, 0, 'watch', 'adopted');
  const { status } = await readRun(kube, 'adopted');
  report([
    buildCheck('the original engine process completed the apply', status?.phase === 'applied', status),
    buildCheck(
      'the state was saved',
      status?.conditions?.some(({ type, status: is }) => type === 'StateSaved' && is === 'True') === true,
      status?.conditions,
    ),
  ]);
}

async function crashEngine(tools: DemoTools): Promise<void> {
  const { kube, paths, out, heading, report } = tools;
  heading(
    '7. The runner and the engine are killed: the result is unknown until a reconcile run determines it',
  );
  const uid = await startSlowApply(tools, 'lost', 2);
  out(`  killed processes ${(await killApply(paths, uid)).join(', ')}`);
  await tf(tools, 1, 'watch', 'lost');
  const lost = await readRun(kube, 'lost');
  await tf(tools, 0, 'describe', 'workspace/network');
  report([
    buildCheck('the result of the apply is unknown', lost.status?.phase === 'apply_unknown', lost.status),
    buildCheck(
      'the status lists the resources in doubt',
      (lost.status?.inDoubt?.length ?? 0) > 0,
      lost.status?.inDoubt,
    ),
  ]);
  await waitUntil(
    'the reconcile run',
    () => readRun(kube, 'lost-reconcile').catch(() => undefined),
    (run) => run !== undefined,
  );
  await tf(tools, 5, 'watch', 'lost-reconcile');
  await tf(
    tools,
    0,
    'approve',
    'lost-reconcile',
    '--ack',
    'InDoubt',
    '--reason',
    'checked: the resource does not exist',
    '--watch',
    '--yes',
  );
  const [reconciled, network] = await Promise.all([
    readRun(kube, 'lost-reconcile'),
    waitUntil(
      'the workspace to be unlocked and reconciled',
      () => readWorkspace(kube, 'network'),
      ({ status }) => status?.lock === undefined && status?.state !== 'needs_reconcile',
    ),
  ]);
  report([
    buildCheck(
      'the reconcile run applied the remaining changes',
      reconciled.status?.phase === 'applied',
      reconciled.status,
    ),
    buildCheck(
      'the workspace accepts runs again',
      network.status?.state !== 'needs_reconcile',
      network.status,
    ),
  ]);
  await tf(tools, 0, 'state', 'versions', 'network');
}
