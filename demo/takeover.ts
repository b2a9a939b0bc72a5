/** Drover's own site is destroyed in the middle of a failover. The demo's first environment takes over. */
import { readFile } from 'node:fs/promises';
import type { ObjectAddress } from '../api/core/console-path.js';
import type { ActionStatus, DRPlanExecution } from '../api/plan/types.js';
import { listPlacedActions } from '../api/plan/undo/placed-actions.js';
import { EXIT } from '../client/cli/core/exit-codes.js';
import { EXECUTION_TYPE } from '../client/shared/executions.js';
import type { KubeClient } from '../kube/client.js';
import type { KubeObject } from '../kube/object.js';
import { startBareCluster } from '../local/control-plane/bare-cluster.js';
import { dataPaths } from '../local/data/paths.js';
import { startJournalBucket } from '../local/journal-bucket.js';
import { destroyEnvironment } from '../local/lose-site.js';
import { openLocalCluster } from '../local/open-cluster.js';
import { simClusterDir } from '../local/placement/records.js';
import { displayPath } from '../runtime/shipped-path.js';
import { applyExample, checkEqual, executionAddress, waitUntil, type DemoTools } from './tools.js';

const [NAMESPACE, PLAN, RUN, CONTINUATION, REVERT] = [
  'default',
  'orders-failover',
  'orders-1',
  'orders-2',
  'orders-revert',
];
const MAP = { apiVersion: 'v1', kind: 'ConfigMap' };

interface Sites {
  siteA: { dataDir: string; kube: KubeClient };
  target: KubeClient;
}

export async function demoTakeover(tools: DemoTools): Promise<ObjectAddress> {
  const { kube, heading, out, report, expectExit } = tools;
  const { siteA, target } = await startSites(tools);
  const before = await readRoles(target);

  heading('3. The standby refuses the failover, and site A starts it');
  await expectExit(EXIT.error, 'run', PLAN, '--yes');
  await expectExit(0, 'run', PLAN, '--name', RUN, '--yes', '--data-dir', siteA.dataDir);
  await waitUntil(
    'the run to wait for the replica',
    () => readActions(siteA.kube, RUN),
    (actions) => actions[2]?.phase === 'Running',
  );
  const promotion = await readMap(target, 'promotion');
  report([
    checkEqual('no database is writable', await readRoles(target), ['frozen', 'replica', 'requested']),
  ]);

  heading('4. Site A is lost');
  await destroyEnvironment(siteA.dataDir);
  out(`  killed its Kubernetes, Temporal and Drover, and deleted ${siteA.dataDir}`);

  heading('5. Site B takes over, and continues the run');
  await expectExit(0, 'takeover', '--yes');
  await createMap(target, 'replication', { lag: '0' });
  await expectExit(0, 'continue', RUN, '--name', CONTINUATION, '--watch', '--yes');
  const carried = (await readActions(kube, CONTINUATION)).map(({ carriedOver }) => carriedOver);
  report([
    checkEqual('the two finished actions were carried over', carried, [RUN, RUN, undefined, undefined]),
    checkEqual('the promotion was not requested again', await readMap(target, 'promotion'), promotion),
    checkEqual('database b is the primary', await readRoles(target), ['frozen', 'primary', 'requested']),
  ]);

  heading('6. One revert undoes the work of both sites');
  await expectExit(0, 'revert', CONTINUATION, '--name', REVERT, '--watch', '--yes');
  const conditions = (await readExecution(kube, REVERT))?.status?.conditions;
  report([
    checkEqual(
      'the databases have their roles from before the first action',
      await readRoles(target),
      before,
    ),
    checkEqual(
      'condition FullyReverted=True',
      conditions?.find(({ type }) => type === 'FullyReverted')?.status,
      'True',
    ),
  ]);
  return executionAddress(NAMESPACE, CONTINUATION);
}

async function startSites({ kube, paths, signal, heading, out, expectExit }: DemoTools): Promise<Sites> {
  heading(
    '2. Start a bucket, the cluster of the databases and site A. The first environment becomes site B, a standby',
  );
  const bucket = await startJournalBucket(simClusterDir(paths, 'bucket'), signal);
  out(`  the journal is at ${bucket.env.DROVER_JOURNAL_URL}`);
  const target = await startBareCluster('databases', paths, { signal, progress: () => undefined });
  const dataDir = displayPath(simClusterDir(paths, 'site-a'));
  Object.assign(process.env, bucket.env, { DROVER_JOURNAL_MODE: 'Required', DROVER_STANDBY: 'false' });
  await expectExit(0, 'up', '--ephemeral', '--data-dir', dataDir);
  process.env['DROVER_STANDBY'] = 'true';
  await expectExit(0, 'up', '--ephemeral');

  const siteA = { dataDir, kube: await openLocalCluster(dataPaths(dataDir).kubeconfig) };
  const stringData = { kubeconfig: await readFile(target.kubeconfig, 'utf8') };
  await createMap(target.kube, 'orders-a', { role: 'primary' });
  await createMap(target.kube, 'orders-b', { role: 'replica' });
  for (const site of [siteA.kube, kube]) {
    await site.create({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'databases', namespace: NAMESPACE },
      stringData,
    });
    await applyExample({ kube: site, out }, 'takeover/plan.yaml', (text) =>
      text.replaceAll(/^metadata: \{/gm, `$& namespace: ${NAMESPACE},`),
    );
  }
  return { siteA, target: target.kube };
}

const createMap = (kube: KubeClient, name: string, data: object): Promise<unknown> =>
  kube.create({ ...MAP, metadata: { name, namespace: NAMESPACE }, data });

const readMap = (
  kube: KubeClient,
  name: string,
): Promise<(KubeObject & { data: { role?: string } }) | undefined> =>
  kube.get({ ...MAP, namespace: NAMESPACE, name });

const readRoles = (kube: KubeClient): Promise<unknown[]> =>
  Promise.all(
    ['orders-a', 'orders-b', 'promotion'].map(async (name) => (await readMap(kube, name))?.data.role),
  );

const readExecution = (kube: KubeClient, name: string): Promise<DRPlanExecution | undefined> =>
  kube.get({ ...EXECUTION_TYPE, namespace: NAMESPACE, name });

const readActions = async (kube: KubeClient, name: string): Promise<ActionStatus[]> =>
  listPlacedActions((await readExecution(kube, name))?.status?.stageStatuses ?? []).map(
    ({ status }) => status,
  );
