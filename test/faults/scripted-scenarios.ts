/**
 * Scenarios that take more than one fault to set up: another Temporal server, another cluster, dead sites, and a crash
 * at each step of an action with a selector. A long session runs each of them once.
 */
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client, Connection } from '@temporalio/client';
import { pollFor } from '../support/poll.js';
import { ANNOTATIONS } from '../../api/core/group.js';
import { runWorkflowId } from '../../api/plan/naming.js';
import { isTerminalExecution } from '../../api/core/phase.js';
import type { DRPlan, DRPlanExecution } from '../../api/plan/types.js';
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import { startDetached, stopProcess, waitReady } from '../../local/processes/processes.js';
import type { ProcessSpec } from '../../local/processes/processes.js';
import { isPortFree } from '../../local/network/ports.js';
import { checkTemporal } from '../../local/temporal-server.js';
import { compressingConverter } from '../../runtime/compression.js';
import { retryUnderFaults, createUnderFaults } from './retry.js';
import { checkHttpEffects, checkPlanUnlocked, checkStatusMatchesRun, DR_API } from './oracle.js';
import type { ViolationReporter } from './oracle.js';
import { startSecondCluster } from './second-cluster.js';
import { sweepSelectorCrashes } from './selector-crashes.js';
import type { ScriptedScenario } from './scripted-scenario-names.js';
import type { FaultSessionContext } from './session-context.js';
import { buildScenarioDefinition } from './plans.js';
import type { FaultScenarioKind } from './plans.js';
import { parseKubeconfig } from '../../local/kubeconfig.js';
import { RELAY_FAULTS } from '../../local/network/relay.js';
import { DEAD_SITE_TYPES, runDeadSiteCase } from './dead-site.js';

const NAMESPACE = 'faults';
const TIMEOUT_MS = 300_000;
/** The bridge sweeps for orphans every 15 s and cancels them 5 s later, so this covers two sweeps. */
const SWEEP_WAIT_MS = 45_000;

/** Runs a scripted scenario and reports its violations. */
export async function runScriptedScenario(
  scenario: ScriptedScenario,
  context: FaultSessionContext,
  report: ViolationReporter,
): Promise<void> {
  switch (scenario) {
    case 'empty-temporal':
      await runWithOtherTemporal(context, report, { restart: true });
      return;
    case 'foreign-temporal':
      await runWithOtherTemporal(context, report, { restart: false });
      return;
    case 'two-clusters':
      await runWithTwoClusters(context, report);
      return;
    case 'dead-site':
      await runWithDeadSites(context, report);
      return;
    case 'selector-apply':
      await sweepSelectorCrashes('Apply', context, report);
      return;
    case 'selector-patch':
      await sweepSelectorCrashes('Patch', context, report);
      return;
    case 'selector-delete':
      await sweepSelectorCrashes('Delete', context, report);
  }
}

const dr = (kind: string, name: string, spec: unknown): KubeObject => ({
  ...DR_API,
  kind,
  metadata: { name, namespace: NAMESPACE },
  spec,
});
const executionKey = (name: string) => ({ ...DR_API, kind: 'DRPlanExecution', namespace: NAMESPACE, name });

/** Creates a plan, its workflows and one execution. */
async function startPlan(kube: KubeClient, kind: FaultScenarioKind, id: string, url: string): Promise<void> {
  for (const name of [`${id}-old`, `${id}-had`]) {
    const metadata = { name, namespace: NAMESPACE };
    await createUnderFaults(() =>
      kube.create(
        { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { site: 'a' } },
        {
          fieldManager: 'owner',
        },
      ),
    );
  }
  const definition = buildScenarioDefinition(kind, id, url);
  for (const [name, spec] of Object.entries(definition.workflows)) {
    await createUnderFaults(() => kube.create(dr('DRWorkflow', name, spec)));
  }
  await createUnderFaults(() => kube.create(dr('DRPlan', id, definition.plan)));
  await pollFor(
    `plan ${id} is Ready`,
    async () => {
      const plan = await retryUnderFaults(() =>
        kube.get<DRPlan>({ ...DR_API, kind: 'DRPlan', namespace: NAMESPACE, name: id }),
      );
      return plan?.status?.phase === 'Ready' ? true : undefined;
    },
    TIMEOUT_MS,
  );
  const spec = { planRef: id, operationType: 'Execute' };
  await createUnderFaults(() => kube.create(dr('DRPlanExecution', `${id}-x`, spec)));
}

async function read(kube: KubeClient, name: string): Promise<DRPlanExecution> {
  const found = await retryUnderFaults(() => kube.get<DRPlanExecution>(executionKey(name)));
  if (found === undefined) throw new Error(`execution ${name} no longer exists`);
  return found;
}
const awaitExecution = (
  kube: KubeClient,
  name: string,
  what: string,
  matches: (execution: DRPlanExecution) => boolean,
): Promise<DRPlanExecution> => {
  let last: DRPlanExecution | undefined;
  return pollFor(
    () => `${name} ${what}: ${JSON.stringify(last?.status)}`,
    async () => {
      last = await read(kube, name);
      return matches(last) ? last : undefined;
    },
    TIMEOUT_MS,
  );
};
const awaitFinished = (kube: KubeClient, name: string): Promise<DRPlanExecution> =>
  awaitExecution(kube, name, 'has finished', ({ status }) => isTerminalExecution(status?.phase));
const cancel = (kube: KubeClient, name: string): Promise<unknown> =>
  retryUnderFaults(() =>
    kube.patch(
      executionKey(name),
      { metadata: { annotations: { [ANNOTATIONS.cancel]: 'true' } } },
      { kind: 'merge' },
    ),
  );
const progressing = ({ status }: DRPlanExecution) =>
  status?.conditions?.find(({ type }) => type === 'Progressing');

/**
 * One run is active and recorded. For a second run, the bridge is interrupted between starting and recording it. The
 * bridge then connects to another Temporal server that has neither run. It must not start them there or fail them.
 */
async function runWithOtherTemporal(
  { system, endpoint, objects, injector, log }: FaultSessionContext,
  report: ViolationReporter,
  { restart }: { restart: boolean },
): Promise<void> {
  const { kube } = system;
  const [first, second] = restart ? ['j9001', 'j9002'] : ['j9003', 'j9004'];
  const other = await startTemporal(system.temporalBinary, system.root, system.temporalNamespace);
  try {
    await startPlan(kube, 'cancel', first, endpoint.url);
    await pollFor(
      `the Job of ${first} exists`,
      () => (objects.names('Job', `${first}-`).length > 0 ? true : undefined),
      TIMEOUT_MS,
    );
    const bridges = system.instances.filter(({ role }) => role === 'bridge');
    const trapped = injector.trap('start', 'after', second, async () => {
      for (const { process: bridge, temporal } of bridges) {
        if (restart) {
          bridge.hold();
          await bridge.kill('SIGKILL');
        }
        temporal.redirect(other.address);
        if (restart) bridge.release();
      }
      return { kind: 'cut' };
    });
    await startPlan(kube, 'short', second, endpoint.url);
    await trapped;
    log(`the bridge connects to another Temporal, ${restart ? 'after a restart' : 'without a restart'}`);
    for (const name of [`${first}-x`, `${second}-x`]) {
      await awaitExecution(
        kube,
        name,
        'shows TemporalMismatch',
        (execution) => progressing(execution)?.reason === 'TemporalMismatch',
      );
    }
    await sleep(SWEEP_WAIT_MS);
    for (const name of [`${first}-x`, `${second}-x`]) {
      const { status, metadata } = await read(kube, name);
      if (isTerminalExecution(status?.phase)) report(`${name} is ${status?.phase}: ${status?.message}`);
      const workflowId = runWorkflowId({
        cluster: system.cluster,
        namespace: NAMESPACE,
        name,
        uid: metadata.uid ?? '',
      });
      const state = await other.client.workflow
        .getHandle(workflowId)
        .describe()
        .then(
          (found) => found.status.name,
          () => undefined,
        );
      if (state !== undefined) report(`${name} was started in the other Temporal too, and is ${state} there`);
    }
    for (const { process: bridge, temporal } of bridges) {
      temporal.redirect(system.temporalAddress);
      if (restart) await bridge.kill('SIGKILL');
    }
    const done = await awaitFinished(kube, `${second}-x`);
    if (done.status?.phase !== 'Succeeded')
      report(`${second}-x is ${done.status?.phase}: ${done.status?.message}`);
    await cancel(kube, `${first}-x`);
    const stopped = await awaitFinished(kube, `${first}-x`);
    if (stopped.status?.phase !== 'Cancelled')
      report(`${first}-x is ${stopped.status?.phase} after its cancellation`);
    for (const [id, execution] of [
      [first, stopped],
      [second, done],
    ] as const) {
      checkHttpEffects(endpoint, id, ['open'], report);
      await checkPlanUnlocked(
        system,
        id,
        execution.metadata.uid ?? '',
        execution.status?.phase ?? '',
        report,
      );
      await checkStatusMatchesRun(system, execution, report);
    }
  } finally {
    for (const { temporal } of system.instances) temporal.redirect(system.temporalAddress);
    await other.stop();
  }
}

/** Plans and executions have the same names in two clusters that share a Temporal namespace. */
async function runWithTwoClusters(
  { system, endpoint, objects, log }: FaultSessionContext,
  report: ViolationReporter,
): Promise<void> {
  const id = 'j9005';
  await startPlan(system.kube, 'cancel', id, endpoint.url);
  await pollFor(
    `the Job of ${id} exists`,
    () => (objects.names('Job', `${id}-`).length > 0 ? true : undefined),
    TIMEOUT_MS,
  );
  const second = await startSecondCluster(system);
  try {
    log(`a second cluster ${second.cluster} is ready`);
    const uid = (await read(system.kube, `${id}-x`)).metadata.uid ?? '';
    await startPlan(second.kube, 'short', id, `${endpoint.url}/second`);
    const other = await awaitFinished(second.kube, `${id}-x`);
    if (other.status?.phase !== 'Succeeded') {
      report(`in the second cluster it is ${other.status?.phase}: ${other.status?.message}`);
    }
    const workflowId = other.status?.temporal?.workflowId ?? '';
    if (!workflowId.startsWith(`dr/${second.cluster}/`))
      report(`run ${workflowId} does not belong to the second cluster`);
    checkHttpEffects(endpoint, `second/${id}`, ['open'], report);
    // Neither bridge may treat the other's runs as orphans, and a deletion in one cluster must not affect the other.
    await retryUnderFaults(() => second.kube.delete(executionKey(`${id}-x`)).then(() => undefined));
    await sleep(SWEEP_WAIT_MS);
    const original = await read(system.kube, `${id}-x`);
    if (original.metadata.uid !== uid || original.status?.phase !== 'Running') {
      report(`in the first cluster it is ${original.status?.phase}: ${original.status?.message}`);
    }
    await cancel(system.kube, `${id}-x`);
    const stopped = await awaitFinished(system.kube, `${id}-x`);
    if (stopped.status?.phase !== 'Cancelled')
      report(`${id}-x is ${stopped.status?.phase} after its cancellation`);
    checkHttpEffects(endpoint, id, ['open'], report);
    await checkPlanUnlocked(system, id, uid, 'Cancelled', report);
    await checkStatusMatchesRun(system, stopped, report);
  } finally {
    await second.stop();
  }
}

/** Targets die in every way in the middle of an action, and then the bridge and the worker are killed. */
async function runWithDeadSites(
  { system, random }: FaultSessionContext,
  report: ViolationReporter,
): Promise<void> {
  const { kube } = system;
  const site = { kube, upstream: parseKubeconfig(await readFile(system.kubeconfig, 'utf8')) };
  let starting = RELAY_FAULTS.length;
  const disturb = async (): Promise<void> => {
    if ((starting -= 1) > 0) return;
    await sleep(4000);
    for (const instance of system.instances) await instance.process.kill('SIGKILL');
  };
  const cases = RELAY_FAULTS.map((fault) =>
    runDeadSiteCase(
      { kube, namespace: NAMESPACE, site, disturb },
      { type: random.pick(DEAD_SITE_TYPES), fault, moment: 'during', runMode: 'Emergency' },
    ),
  );
  for (const violation of (await Promise.all(cases)).flat()) report(violation);
}

/** Starts an empty Temporal server. */
async function startTemporal(
  binary: string,
  root: string,
  namespace: string,
): Promise<{ address: string; client: Client; stop: () => Promise<void> }> {
  let port = 21_000;
  while (!(await isPortFree(port)) || !(await isPortFree(port + 1)) || !(await isPortFree(port + 2)))
    port += 11;
  const address = `127.0.0.1:${port}`;
  await mkdir(join(root, 'logs'), { recursive: true });
  const spec: ProcessSpec = {
    name: 'temporal',
    command: binary,
    args: [
      ...['server', 'start-dev', '--ip', '127.0.0.1', '--port', String(port), '--headless'],
      ...['--http-port', String(port + 1), '--metrics-port', String(port + 2)],
      ...['--namespace', namespace, '--log-level', 'warn'],
      ...['--dynamic-config-value', 'frontend.enableServerVersionCheck=false'],
    ],
    log: join(root, 'logs', 'other-temporal.log'),
    ready: async () => (await checkTemporal(address, namespace)) === undefined,
    readyTimeoutMs: 120_000,
  };
  const record = await startDetached(spec);
  await waitReady(spec, record);
  const connection = await Connection.connect({ address });
  return {
    address,
    client: new Client({
      connection,
      namespace,
      dataConverter: compressingConverter(),
    }),
    async stop() {
      await connection.close();
      await stopProcess(record, 10_000);
    },
  };
}
