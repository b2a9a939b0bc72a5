/** A plan is checked and drilled, and then an alert leads to a real failover with a signed report. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ObjectAddress } from '../../api/core/console-path.js';
import { API_VERSION } from '../../api/core/group.js';
import type { RunReport } from '../../api/plan/report/document.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { EXIT } from '../../client/cli/core/exit-codes.js';
import { loadKubeConfig } from '../../kube/config.js';
import { createKubeClient } from '../../kube/kubeconfig-client.js';
import { displayPath } from '../../runtime/shipped-path.js';
import { NAMESPACE, readExecution, readShop } from '../shop.js';
import {
  applyExample,
  buildCheck,
  checkEqual,
  executionAddress,
  waitUntil,
  type DemoTools,
} from '../tools.js';
import { startTrafficProcess } from '../traffic-process.js';
import { checkAuditTrail, DRILL_NAMESPACE, listVersions, readProduction } from './checks.js';
import { createUser, readAuditLog, sendAlert } from './surroundings.js';
import type { DemoUser } from './surroundings.js';

const PLAN = 'shop-failover';
const TRIGGER = 'shop-site-down';

interface DrillDemo extends DemoTools {
  /** The URLs of the traffic managers. */
  traffic: { production: string; test: string };
  author: DemoUser;
  onCall: DemoUser;
}

const runAs = (
  { expectExit }: DemoTools,
  { kubeconfig }: DemoUser,
  code: number,
  ...args: string[]
): Promise<void> => expectExit(code, ...args, '-n', NAMESPACE, '--kubeconfig', kubeconfig);

const untilExecution = (
  { kube }: DemoTools,
  name: string,
  what: string,
  isDone: (status: NonNullable<DRPlanExecution['status']>) => boolean,
): Promise<DRPlanExecution> =>
  waitUntil(
    `execution ${name} ${what}`,
    () => readExecution(kube, name),
    ({ status = {} }) => isDone(status),
  );

const isTrue = (conditions: readonly { type: string; status: string }[] | undefined, type: string): boolean =>
  conditions?.some((condition) => condition.type === type && condition.status === 'True') ?? false;

export async function demoDrill(tools: DemoTools): Promise<ObjectAddress> {
  const { paths } = tools;
  const demo: DrillDemo = {
    ...tools,
    traffic: {
      production: (await startTrafficProcess(paths.root)).url,
      test: (await startTrafficProcess(paths.root, 'test-traffic-manager')).url,
    },
    author: await createUser(paths, 'plan-author'),
    onCall: await createUser(paths, 'on-call'),
  };
  await setUp(demo);
  await drill(demo);
  const failover = await proposeFailover(demo);
  await retryFailedStep(demo, failover);
  await verifyReport(demo, failover);
  return executionAddress(NAMESPACE, failover);
}

async function setUp(demo: DrillDemo): Promise<void> {
  const { kube, heading, traffic, author } = demo;
  heading('2. Set up the web shop and its failover plan, and check that the plan is ready');
  for (const file of ['switchover/00-setup.yaml', 'switchover/10-workflows.yaml', 'drill/00-setup.yaml'])
    await applyExample(demo, file);
  await waitUntil(
    'the shop to run on site-a',
    () => readShop(kube, traffic.production),
    ({ deployed }) => Object.values(deployed).some(({ phase }) => phase === 'Success'),
  );
  await applyExample(demo, 'drill/10-plan.yaml', (text) =>
    text.replace(
      /127\.0\.0\.1:808[89]/g,
      (host) => new URL(host.endsWith('8') ? traffic.production : traffic.test).host,
    ),
  );
  await applyExample(
    { ...demo, kube: createKubeClient(loadKubeConfig({ file: author.kubeconfig })) },
    'drill/20-triggers.yaml',
  );
  await demo.expectExit(0, 'ready', PLAN, '--now', '-n', NAMESPACE);
}

async function drill(demo: DrillDemo): Promise<void> {
  const { kube, heading, report, out, traffic, author } = demo;
  const name = 'shop-drill-1';
  const testWeights = async (): Promise<unknown> => (await readShop(kube, traffic.test)).traffic.weights;
  heading('3. Drill the plan inside its fence');
  const before = await readProduction(kube, traffic.production);
  await runAs(demo, author, 0, 'drill', PLAN, '--name', name, '--yes');
  out('  waiting for the drill to hold its result …');
  await untilExecution(demo, name, 'to hold', ({ waitingFor }) => waitingFor === 'Hold');
  await runAs(demo, author, 0, 'explain', name);
  const written = await listVersions(kube, DRILL_NAMESPACE);
  report([
    buildCheck(
      `the drill has created a Job and a ConfigMap in ${DRILL_NAMESPACE}`,
      written.length === 2,
      written,
    ),
    checkEqual('the test traffic manager sends all traffic to site-b', await testWeights(), {
      'site-a': 0,
      'site-b': 100,
    }),
    checkEqual('production is unchanged', await readProduction(kube, traffic.production), before),
  ]);

  heading('4. End the hold, so that the drill cleans up');
  await runAs(demo, author, 0, 'clean-up', name, '--wait', '--yes');
  await runAs(demo, author, 0, 'watch', name);
  const left = await listVersions(kube, DRILL_NAMESPACE);
  report([
    buildCheck(
      `${DRILL_NAMESPACE} has only the finished Job and that of its rollback, which expire in an hour`,
      left.length === 2 && left.every((one) => one.startsWith(`${name}-promote-database-`)),
      left,
    ),
    checkEqual('the test traffic manager is back on site-a', await testWeights(), {
      'site-a': 100,
      'site-b': 0,
    }),
    checkEqual('production is still unchanged', await readProduction(kube, traffic.production), before),
  ]);
}

/** @returns the name of the approved execution */
async function proposeFailover(demo: DrillDemo): Promise<string> {
  const { kube, heading, out, author, onCall } = demo;
  heading('5. An alert proposes a real failover');
  await waitUntil(
    `trigger ${TRIGGER} to be active`,
    () =>
      kube.get<Pick<DRPlanExecution, 'status'>>({
        apiVersion: API_VERSION,
        kind: 'DRTrigger',
        namespace: NAMESPACE,
        name: TRIGGER,
      }),
    (trigger) => isTrue(trigger?.status?.conditions, 'Active'),
  );
  // The label has a typing error, which makes the last stage fail.
  const name = await sendAlert(demo, TRIGGER, { alertname: 'SiteDown', site: 'site-a', standby: 'siteb' });
  out(`  sent the alert SiteDown, which created the proposal ${name}`);
  await untilExecution(demo, name, 'to wait for approval', ({ waitingFor }) => waitingFor === 'Proposal');
  await runAs(demo, onCall, 0, 'explain', name);
  heading("   The trigger's author cannot approve it, but a second user can");
  await runAs(demo, author, EXIT.error, 'approve', name, '--yes');
  await runAs(demo, onCall, 0, 'approve', name, '--reason', 'site-a is unreachable', '--yes');
  return name;
}

async function retryFailedStep(demo: DrillDemo, name: string): Promise<void> {
  const { kube, heading, report, out, traffic, onCall } = demo;
  heading('6. A step fails, and is retried with another parameter');
  out('  waiting for the failover to reach its last stage …');
  await untilExecution(demo, name, 'to wait after a failure', ({ waitingFor }) => waitingFor === 'Failure');
  await runAs(demo, onCall, 0, 'explain', name);
  await runAs(
    demo,
    onCall,
    0,
    'retry',
    name,
    '-p',
    'pool=site-b',
    '--reason',
    'typing error in the alert rule',
    '--wait',
    '--yes',
  );
  await runAs(demo, onCall, 0, 'watch', name);
  const shop = await readShop(kube, traffic.production);
  report([
    checkEqual('production traffic goes to site-b', shop.traffic, {
      weights: { 'site-a': 0, 'site-b': 100 },
      maintenance: false,
    }),
    checkEqual('the shop is subscribed to site-b', shop.subscribed, ['site-b']),
  ]);
}

async function verifyReport(demo: DrillDemo, name: string): Promise<void> {
  const { kube, paths, heading, report, out, expectExit, onCall } = demo;
  heading('7. Verify the signed report');
  const execution = await untilExecution(demo, name, 'to store its report', ({ conditions }) =>
    isTrue(conditions, 'ReportStored'),
  );
  const folder = displayPath(join(paths.root, 'report'));
  await runAs(demo, onCall, 0, 'report', 'get', name, '--dir', folder);
  await expectExit(0, 'report', 'verify', folder);
  const document = JSON.parse(await readFile(join(folder, 'report.json'), 'utf8')) as RunReport;
  const auditLog = await readAuditLog(paths, name);
  report([
    checkEqual('the recovery time objective was met', document.objectives.rto?.state, 'Met'),
    ...(await checkAuditTrail(kube, execution, { user: onCall.name, report: document, auditLog })),
  ]);
  out(`  Open the report in a browser: ${join(folder, 'report.html')}`);
}
