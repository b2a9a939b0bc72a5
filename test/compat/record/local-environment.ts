/** Records real runs of all five systems in local environments, while they wait and after they have finished. */
import { mkdir, mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageRoot } from '../../../runtime/package-root.js';
import { packageVersion } from '../../../runtime/package-version.js';
import { poll } from '../../support/poll.js';
import { startRecorder } from '../../support/recorder.js';
import { readBackup } from '../samples/backup.js';
import { openCli, type Cli } from '../systems/cli.js';
import { MAIN_ENVIRONMENT, MIGRATION_ENVIRONMENT, type Environment } from '../systems/index.js';
import { REPORTED_RUN } from '../systems/operations.js';
import { listWorkflows, withTemporal } from '../systems/temporal.js';
import { canReplay, recordDistinctHistories } from './distinct-histories.js';
import { outputPath, recordHistory, writeJson, writeNewFile } from './output.js';

export const recordMainEnvironment = (): Promise<void> =>
  recordEnvironment(MAIN_ENVIRONMENT, {
    async whileWaiting(cli) {
      await recordLongestOfEachType(cli, 'RUNNING', 'live');
      await recordHeldFailovers(cli);
    },
    async afterRuns(cli) {
      await recordBackup(cli, 'backup');
      await recordReport(cli);
      await pingRunTask(cli);
      await notifyAboutReadiness(cli);
      await checkBranch(cli);
      await deleteLongLivedObjects(cli);
      await recordLongestOfEachType(cli, 'COMPLETED', 'finished');
    },
  });

export const recordMigrationEnvironment = (): Promise<void> =>
  recordEnvironment(MIGRATION_ENVIRONMENT, {
    whileWaiting: (cli) => recordLongestOfEachType(cli, 'RUNNING', 'live'),
    async afterRuns(cli) {
      await cli.run('migration', 'preflight', 'cluster1', '--from', 'hub-b', '--to', 'hub-a');
      await recordLongestOfEachType(cli, 'COMPLETED', 'finished');
    },
  });

/** A backup has no placements, so only plans get one. It is taken between the halves, and has the open runs. */
export const recordSingleEnvironment = (name: string, environment: Environment): Promise<void> =>
  recordEnvironment(environment, {
    async whileWaiting(cli) {
      await recordEveryWorkflow(cli, `${name}.before`);
      if (environment.systems.some(({ waitingWorkflows }) => waitingWorkflows.includes('drPlanExecution')))
        await recordBackup(cli, `backup-${name}`);
    },
    afterRuns: (cli) => recordLongestOfEachType(cli, 'COMPLETED', `${name}.finished`),
  });

/** What is recorded besides the distinct histories of both halves. */
interface Recorders {
  whileWaiting(cli: Cli): Promise<void>;
  afterRuns(cli: Cli): Promise<void>;
}

async function recordEnvironment({ upFlags, systems }: Environment, recorders: Recorders): Promise<void> {
  const cli = openCli(packageRoot(), await mkdtemp(join(tmpdir(), 'record-')));
  try {
    await cli.run('up', ...upFlags);
    await Promise.all(systems.map((system) => system.start(cli, packageVersion())));
    await recorders.whileWaiting(cli);
    await withTemporal(cli.dataDir, recordDistinctHistories);
    // As in an upgrade, this restarts what a scenario has killed, and ends the simulators' delays.
    await cli.run('down');
    await cli.run('up', ...upFlags);
    await Promise.all(systems.map((system) => system.finish(cli, packageVersion())));
    await withTemporal(cli.dataDir, recordDistinctHistories);
    await recorders.afterRuns(cli);
  } finally {
    await cli.run('down');
  }
}

async function recordEveryWorkflow({ dataDir }: Cli, suffix: string): Promise<void> {
  const workflows = await listWorkflows(dataDir);
  await withTemporal(dataDir, async (client) => {
    for (const [index, { type, workflowId, runId }] of workflows.entries()) {
      const history = await client.workflow.getHandle(workflowId, runId).fetchHistory();
      if (canReplay(history)) await recordHistory(`${type}.${suffix}-${index}`, history);
    }
  });
}

/** They differ in their state, not in their kinds of events, so `recordDistinctHistories` would keep only one. */
async function recordHeldFailovers({ dataDir }: Cli): Promise<void> {
  await withTemporal(dataDir, async (client) => {
    for (const { type, status, workflowId } of await listWorkflows(dataDir)) {
      if (type !== 'drPlacement' || status !== 'RUNNING') continue;
      const application = workflowId.split('/').slice(2, 4).join('-');
      await recordHistory(
        `${type}.${application}`,
        await client.workflow.getHandle(workflowId).fetchHistory(),
      );
    }
  });
}

async function recordBackup(cli: Cli, folder: string): Promise<void> {
  const file = outputPath(folder, 'drover.tar');
  await mkdir(outputPath(folder));
  await cli.run('backup', file, '--with-secrets', '--accept', `UnencryptedSecrets:${file}`);
  await writeJson(outputPath(folder, 'contents.json'), await readBackup(file));
}

async function recordReport(cli: Cli): Promise<void> {
  await cli.run('report', 'get', REPORTED_RUN, '--dir', outputPath('report'));
  await writeNewFile(outputPath('report', 'public-key.pem'), await cli.run('report', 'key'));
  const stored = await cli.read(`.items[?(@.spec.executionName=="${REPORTED_RUN}")]`, 'drreports');
  await writeJson(outputPath('report', 'drreport.json'), JSON.parse(stored));
}

async function pingRunTask(cli: Cli): Promise<void> {
  const service = await startRecorder();
  try {
    await cli.apply({
      apiVersion: 'iac.drover.dev/v1alpha1',
      kind: 'RunTask',
      metadata: { name: 'scan', namespace: 'iac' },
      spec: { endpointUrl: `${service.url}/scan`, serviceAccountName: 'infra' },
    });
    await cli.run('tf', 'test', 'scan', '-n', 'iac');
  } finally {
    await service.close();
  }
}

/** The Secret is missing, so `tfVcsCall` finishes without contacting a host. */
async function checkBranch(cli: Cli): Promise<void> {
  const git = { url: 'https://127.0.0.1:1/infra', ref: 'main', credentialsSecretRef: { name: 'missing' } };
  await cli.apply({
    apiVersion: 'iac.drover.dev/v1alpha1',
    kind: 'Workspace',
    metadata: { name: 'polled', namespace: 'iac' },
    spec: { serviceAccountName: 'infra', configuration: { git }, vcs: { pollInterval: '1h' } },
  });
  await poll(
    () => listWorkflows(cli.dataDir),
    (workflows) => workflows.some(({ type, status }) => type === 'tfVcsCall' && status === 'COMPLETED'),
  );
}

/** The plan is not ready because its action lacks a Secret, which runs both `drReadiness` and `drNotification`. */
async function notifyAboutReadiness(cli: Cli): Promise<void> {
  const service = await startRecorder();
  const common = {
    apiVersion: 'dr.bkbcs.tencent.com/v1alpha1',
    metadata: { name: 'unready', namespace: 'default' },
  };
  const headersFrom = [{ name: 'Authorization', secretKeyRef: { name: 'missing', key: 'token' } }];
  const actions = [{ name: 'call', type: 'HTTP', http: { url: service.url, headersFrom } }];
  const spec = {
    stages: [{ name: 'one', workflows: [{ workflowRef: { name: 'unready' } }] }],
    readiness: {},
    notifications: [
      { name: 'ops', events: ['ReadinessRegressed'], notify: { type: 'Webhook', url: service.url } },
    ],
  };
  try {
    await cli.apply(
      { ...common, kind: 'DRWorkflow', spec: { actions } },
      { ...common, kind: 'DRPlan', spec },
    );
    await poll(
      () => listWorkflows(cli.dataDir),
      (workflows) =>
        workflows.some(({ type, status }) => type === 'drNotification' && status === 'COMPLETED'),
    );
  } finally {
    await service.close();
  }
}

/** The workflow of a long-lived object finishes when the object is deleted. */
async function deleteLongLivedObjects(cli: Cli): Promise<void> {
  for (const kind of ['obtenantbackuppolicy', 'obtenantoperation'])
    await cli.run('kubectl', 'delete', kind, '--all', '-n', 'default');
  await cli.run('kubectl', 'delete', 'drplacementcontrol', '--all', '-A');
  await cli.run('kubectl', 'delete', 'drpolicy.ramendr.openshift.io', '--all');
  await cli.run('kubectl', 'delete', 'drcluster', '--all');
  await poll(
    () => listWorkflows(cli.dataDir),
    (workflows) => workflows.every(({ type, status }) => type !== 'drCluster' || status !== 'RUNNING'),
  );
}

async function recordLongestOfEachType(cli: Cli, wantedStatus: string, suffix: string): Promise<void> {
  const workflows = (await listWorkflows(cli.dataDir)).filter(({ status }) => status === wantedStatus);
  const longest = new Map(workflows.sort((a, b) => a.events - b.events).map((each) => [each.type, each]));
  await withTemporal(cli.dataDir, async (client) => {
    for (const { type, workflowId, runId } of longest.values())
      await recordHistory(
        `${type}.${suffix}`,
        await client.workflow.getHandle(workflowId, runId).fetchHistory(),
      );
  });
}
