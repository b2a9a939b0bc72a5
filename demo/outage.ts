/** The primary site goes silent. An Emergency run meets its RTO without it, and Drover catches up once the site is back. */
import { readFile } from 'node:fs/promises';
import type { ObjectAddress } from '../api/core/console-path.js';
import type { DRPlanExecution, DRPlanExecutionStatus } from '../api/plan/types.js';
import { EXECUTION_TYPE } from '../client/shared/executions.js';
import { keyOf, type KubeClient } from '../kube/client.js';
import type { KubeObject } from '../kube/object.js';
import { startBareCluster } from '../local/control-plane/bare-cluster.js';
import { parseKubeconfig } from '../local/kubeconfig.js';
import { startRelay, type Relay } from '../local/network/relay.js';
import { applyExample, checkEqual, executionAddress, waitUntil, type DemoTools } from './tools.js';

const [NAMESPACE, PLAN, RUN] = ['default', 'ledger-failover', 'ledger-emergency'];
const LEDGER = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'ledger', namespace: NAMESPACE } };

export async function demoOutage(tools: DemoTools): Promise<ObjectAddress> {
  const { kube, paths, signal, heading, out } = tools;
  heading('2. Start the primary site: a second API server, behind a relay');
  const primary = await startBareCluster('primary', paths, { signal, progress: () => undefined });
  const direct = await readFile(primary.kubeconfig, 'utf8');
  const relay = await startRelay(parseKubeconfig(direct));
  out(`  the primary answers at ${relay.url}`);
  try {
    await storeKubeconfig(kube, relay.kubeconfig);
    await apply(primary.kube, { ...LEDGER, data: { role: 'active' } });
    await apply(kube, { ...LEDGER, data: { role: 'standby' } });
    await applyExample(tools, 'outage/plan.yaml', (text) =>
      text.replaceAll(/^metadata: \{/gm, `$& namespace: ${NAMESPACE},`),
    );
    await failOverAndBack(tools, relay, () => Promise.all([primary.kube, kube].map(readRole)));
    // The relay ends with the demo.
    await storeKubeconfig(kube, direct);
  } finally {
    relay.close();
  }
  return executionAddress(NAMESPACE, RUN);
}

async function failOverAndBack(
  { kube, heading, report, expectExit }: DemoTools,
  relay: Relay,
  readRoles: () => Promise<unknown[]>,
): Promise<void> {
  const readStatus = async (): Promise<DRPlanExecutionStatus> =>
    (await kube.get<DRPlanExecution>({ ...EXECUTION_TYPE, namespace: NAMESPACE, name: RUN }))?.status ?? {};

  heading('3. Before the disaster: what would an Emergency run do without the primary?');
  await expectExit(0, 'preflight', PLAN, '--assume-down', 'primary');

  heading('4. Fail over. The primary takes the first write, and goes silent before it has answered');
  relay.failAt(({ method, url = '' }) => method === 'PATCH' && !url.includes('dryRun'), 'silent');
  await expectExit(0, 'run', PLAN, '--run-mode', 'Emergency', '--name', RUN, '--yes');
  const waiting = await waitUntil(
    'the run to notice',
    readStatus,
    ({ unreachable, completionTime }) => (unreachable ?? completionTime) !== undefined,
  );
  await expectExit(0, 'explain', RUN);
  await expectExit(0, 'watch', RUN);
  const { objectives, stageStatuses } = await readStatus();
  const { reason, effect } = stageStatuses?.[0]?.workflowExecutions?.[0]?.actionStatuses?.[0] ?? {};
  report([
    checkEqual('status named the silent cluster', waiting.unreachable?.[0]?.secret, 'primary'),
    checkEqual(
      'the step on the primary was tolerated, with an unknown effect',
      [reason, effect],
      ['ToleratedInEmergency', 'Unknown'],
    ),
    checkEqual('its write did arrive, and the standby is active', await readRoles(), ['standby', 'active']),
    checkEqual(
      `the RTO was met: ${objectives?.rto?.measured} of ${objectives?.rto?.target}`,
      objectives?.rto?.state,
      'Met',
    ),
  ]);

  heading('5. The primary returns. Drover checks the standby, and does the owed step by itself');
  await relay.restore();
  await waitUntil('the catch-up', readStatus, ({ continuedBy }) => continuedBy !== undefined);
  await expectExit(0, 'continue', RUN, '--owed', '--reason', 'the primary is back', '--yes');
  report([checkEqual('only the standby is active', await readRoles(), ['standby', 'active'])]);

  heading('6. The revert undoes the run and its catch-up');
  await expectExit(0, 'revert', RUN, '--watch', '--yes');
  report([checkEqual('both sites have their old roles', await readRoles(), ['active', 'standby'])]);
}

const apply = (kube: KubeClient, object: KubeObject): Promise<unknown> =>
  kube.patch(keyOf(object), object, { kind: 'apply', force: true, fieldManager: 'demo' });

const storeKubeconfig = (kube: KubeClient, kubeconfig: string): Promise<unknown> =>
  apply(kube, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'primary', namespace: NAMESPACE },
    stringData: { kubeconfig },
  });

const readRole = async (kube: KubeClient): Promise<string | undefined> =>
  (await kube.get<{ data?: { role?: string } }>(keyOf(LEDGER)))?.data?.role;
