/** Stages the incidents that the pages for the reader on call begin with. */
import { readFileSync } from 'node:fs';
import { findYamlBlocks } from '../../../scripts/manual/blocks.js';
import type { Walkthrough } from '../../../scripts/manual/blocks.js';

const apply = (manifest: string, flags = ''): string =>
  `kubectl ${flags} apply -f - <<'END'\n${manifest}END\n`;
const runModule = (code: string): string => `node --input-type=module - <<'END'\n${code}\nEND\n`;
const waitFor = (name: string, path: string, value: string, flags: string): string =>
  `kubectl ${flags} wait drpx/${name} --for 'jsonpath={.status.${path}}=${value}' --timeout 3m\n`;
const phaseOfAction = (index: number): string =>
  `stageStatuses[0].workflowExecutions[0].actionStatuses[${index}].phase`;

function buildPlan(name: string, namespace: string, actions: string): string {
  const head = (kind: string): string =>
    `apiVersion: dr.bkbcs.tencent.com/v1alpha1\nkind: ${kind}\nmetadata: { name: ${name}, namespace: ${namespace} }`;
  return `${head('DRWorkflow')}
spec:
  actions:${actions}
---
${head('DRPlan')}
spec: { stages: [{ name: switch, workflows: [{ workflowRef: { name: ${name} } }] }] }
`;
}

const [SHOP = ''] = findYamlBlocks(readFileSync('docs/start/protect.md', 'utf8'));
const LOSE_SITE_A = `drover up --sites
${apply(SHOP, '--context site-a')}${apply(SHOP, '--context site-b')}
kubectl --context site-b -n shop scale deployment,statefulset --all --replicas 0
drover init dr --from-namespace shop --primary site-a --standby site-b
drover join site-a --from-context site-a -f dr
drover join site-b --from-context site-b -f dr
kubectl apply -f dr
drover ready shop-to-site-b --now -n shop-dr
drover down --site site-a
`;
const AWAIT_APPROVAL = waitFor('failover', 'waitingFor', 'Approval', '-n shop-dr');
const hasReplicas = (site: string, count: number): string =>
  `test "$(kubectl --context ${site} -n shop get deployment web -o jsonpath='{.spec.replicas}')" = ${count}\n`;

const HANG_ON_SITE_A = `${apply(
  buildPlan(
    'drain',
    'shop-dr',
    `
    - name: drain
      type: KubernetesResource
      target: { kubeconfigSecretRef: { name: site-a } }
      resource: { operation: Apply, manifest: '{ apiVersion: v1, kind: ConfigMap, metadata: { name: drained } }' }`,
  ).replace('spec: { stages', 'spec: { serviceAccountName: shop-dr, stages'),
)}drover run drain -n shop-dr --name switchover
${waitFor('switchover', phaseOfAction(0), 'Running', '-n shop-dr')}`;

/** Answers with the status in the file `status`, or not at all if that is 0. It logs what it accepts. */
const startDatabase = (port: number, status: number): string => `echo ${status} > status
node -e "
const { appendFileSync, readFileSync } = require('fs');
require('http').createServer((request, response) => {
  const status = request.url === '/promote' ? Number(readFileSync('status', 'utf8')) : 200;
  if (status === 200) appendFileSync('accepted', request.url + ' ');
  if (status !== 0) response.writeHead(status).end();
}).listen(${port}, '127.0.0.1')" &
`;
const hasAccepted = (paths: string): string => `test "$(cat accepted)" = '${paths} '\n`;
const callDatabase = (port: number, name: string): string => `
    - name: ${name}
      type: HTTP
      retryPolicy: { limit: 0 }
      http: { url: 'http://127.0.0.1:${port}/${name}', method: POST }`;
const SHOP_NAMESPACE = 'apiVersion: v1\nkind: Namespace\nmetadata: { name: shop }\n---\n';
const buildSwitchover = (port: number): string =>
  SHOP_NAMESPACE +
  buildPlan(
    'switchover',
    'shop',
    ['freeze', 'promote', 'open'].map((name) => callDatabase(port, name)).join(''),
  );

const setHost = (host: string): string =>
  `{ apiVersion: v1, kind: ConfigMap, metadata: { name: db, namespace: shop }, data: { host: ${host} } }`;
const REVERTIBLE = `${SHOP_NAMESPACE}${setHost('db-1')}\n---\n${buildPlan(
  'switchover',
  'shop',
  `
    - name: point
      type: KubernetesResource
      resource: { operation: Apply, manifest: '${setHost('db-2')}' }${callDatabase(8092, 'flush-cache')}
      accept: [NoRollback]`,
)}`;

const SITE_A = '.drover/clusters/site-a';
const ON_SITE_A = `--kubeconfig ${SITE_A}/kubeconfig`;
const LOSE_DROVER = `${startDatabase(8093, 0)}${runModule(`import { writeFileSync } from 'node:fs';
import { startJournalBucket } from './dist/local/journal-bucket.js';
const { env } = await startJournalBucket(process.cwd() + '/.drover/clusters/bucket');
writeFileSync('journal.env', Object.entries(env).map(([name, value]) => 'export ' + name + '=' + value + '\\n').join(''));`)}
. ./journal.env
export DROVER_JOURNAL_MODE=Required
drover up --ephemeral --data-dir ${SITE_A}
DROVER_STANDBY=true drover up --ephemeral
${apply(buildSwitchover(8093))}${apply(buildSwitchover(8093), ON_SITE_A)}
drover run switchover -n shop --name switchover-1 --data-dir ${SITE_A}
${waitFor('switchover-1', phaseOfAction(1), 'Running', `${ON_SITE_A} -n shop`)}sleep 3
${runModule(`import { destroyEnvironment } from './dist/local/lose-site.js';
await destroyEnvironment(process.cwd() + '/${SITE_A}');`)}`;
/** The standby is a local environment, which has no Deployments to read the journal's settings from. */
const LOCALLY = { ' --use-current-cluster': '' };

const LOSE_EAST = `drover up --ephemeral --placement
kubectl apply -f examples/placement/00-policy.yaml -f examples/placement/10-shop.yaml -f examples/placement/20-more.yaml
kubectl -n retail wait --for condition=Protected drpc --all --timeout 3m
kubectl -n retail annotate drpc db dr.bkbcs.tencent.com/priority=100
${runModule(`import { signalEnvironment } from './dist/local/lose-site.js';
await signalEnvironment(process.cwd() + '/.drover/clusters/east', 'SIGKILL');`)}
kubectl wait managedcluster/east --for condition=ManagedClusterConditionAvailable=Unknown --timeout 3m`;

export const ON_CALL: readonly Walkthrough[] = [
  {
    page: 'docs/plans/site-down.md',
    steps: [
      { begins: 'drover run shop-to-site-b', before: LOSE_SITE_A },
      { begins: 'drover explain', before: AWAIT_APPROVAL },
      { begins: 'drover approve', after: hasReplicas('site-b', 3) },
      { begins: 'drover describe' },
      {
        begins: 'drover skip',
        before: HANG_ON_SITE_A,
        after: waitFor('switchover', 'phase', 'Succeeded', '-n shop-dr'),
      },
    ],
  },
  {
    page: 'docs/plans/fail-back.md',
    steps: [
      {
        begins: 'drover continue failover',
        before: `${LOSE_SITE_A}drover run shop-to-site-b -n shop-dr --run-mode Emergency --name failover
${AWAIT_APPROVAL}drover approve failover -n shop-dr
drover watch failover -n shop-dr
drover up`,
        after: hasReplicas('site-a', 0),
      },
      { begins: 'drover ready' },
      { begins: 'drover run shop-to-site-a' },
      { begins: 'drover approve', after: hasReplicas('site-a', 3) + hasReplicas('site-b', 0) },
      { begins: 'drover get plans' },
    ],
  },
  {
    page: 'docs/plans/continue.md',
    steps: [
      {
        begins: 'drover explain',
        before: `${startDatabase(8091, 502)}drover up
${apply(buildSwitchover(8091))}drover run switchover -n shop --name switchover-1
${waitFor('switchover-1', 'phase', 'Failed', '-n shop')}`,
      },
      { begins: 'drover continue', before: 'echo 200 > status', exitCode: 3 },
      { begins: 'drover continue', after: hasAccepted('/freeze /promote /open') },
    ],
  },
  {
    page: 'docs/plans/revert.md',
    steps: [
      {
        begins: 'drover revert switchover -n shop --dry-run',
        before: `${startDatabase(8092, 200)}drover up
${apply(REVERTIBLE)}drover run switchover -n shop --name switchover --watch
kubectl -n shop patch configmap db -p '{"data":{"host":"db-3"}}'`,
        exitCode: 1,
      },
      { begins: 'drover revert', exitCode: 1 },
      {
        begins: 'drover revert',
        after: 'kubectl -n shop get configmap db -o jsonpath={.data} | grep db-1',
      },
      { begins: 'drover describe' },
    ],
  },
  {
    page: 'docs/operate/takeover.md',
    steps: [
      { begins: 'drover takeover --dry-run', before: LOSE_DROVER, with: LOCALLY },
      { begins: 'drover takeover', with: LOCALLY },
      {
        begins: 'drover continue',
        before: 'echo 200 > status',
        after: hasAccepted('/freeze /promote /open'),
      },
    ],
  },
  {
    page: 'docs/placement/evacuation.md',
    steps: [
      { begins: 'drover placement failover', before: LOSE_EAST, with: { '-A': '-A --yes' } },
      { begins: 'drover placement get' },
      { begins: 'drover placement describe' },
    ],
  },
];
