/** Tests the lifecycle of a Helm installation with the commands of the manual (docs/operate/install.md). */
import { existsSync } from 'node:fs';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { parse, stringify } from 'yaml';
import { API_VERSION, LABELS } from '../../../api/core/group.js';
import type { KubeObject } from '../../../kube/object.js';
import { SEAL_SECRET } from '../../../shared/records/seal-secret.js';
import { parseKubeconfig } from '../../../local/kubeconfig.js';
import { EVERYTHING_VALUES } from '../../../scripts/chart/renders.js';
import { createAccount } from '../../support/accounts.js';
import { poll } from '../../support/poll.js';
import { startChartComponent } from './components.js';
import { readManualBlocks } from '../../support/manual-blocks.js';
import { startChartCluster, getSealKeyringData } from './cluster.js';
import type { ChartCluster } from './cluster.js';
import { createBackupKey } from '../../support/backup-key.js';

const SYSTEM = 'drover-system';
const POLICIES = 'drpolicies.dr.bkbcs.tencent.com';
/** A DRPolicy field that the simulated previous release does not have. */
const NEW_FIELD = 'clusters';

let cluster: ChartCluster;
/** The folder of the previous release. */
let previousRelease: string;
let commands: (heading: string) => string[];
const programs: { stop(): Promise<void> }[] = [];

beforeAll(async () => {
  cluster = await startChartCluster();
  await cluster.kube.patch(
    { apiVersion: 'v1', kind: 'Namespace', name: SYSTEM },
    { metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } } },
    { kind: 'merge' },
  );
  commands = await readManualBlocks('docs/operate/install.md', 'sh');
  previousRelease = await cluster.otherRelease('0.0.9', async (chart) => {
    const file = join(chart, `files/crds/dr.bkbcs.tencent.com_drpolicies.yaml`);
    const crd = parse(await readFile(file, 'utf8')) as Crd;
    delete fieldsOf(crd)[NEW_FIELD];
    await writeFile(file, stringify(crd));
  });
  const [values = ''] = (await readManualBlocks('docs/operate/install.md', 'yaml'))('Install');
  for (const folder of [previousRelease, cluster.release])
    await writeFile(join(folder, 'drover-values.yaml'), values);
});
afterAll(async () => {
  for (const program of programs) await program.stop();
  await cluster.stop();
});

interface Crd {
  spec: { versions: { schema: { openAPIV3Schema: Node } }[] };
}
interface Node {
  properties?: Record<string, Node>;
}
const fieldsOf = (crd: Crd): Record<string, Node> =>
  crd.spec.versions[0]?.schema.openAPIV3Schema.properties?.spec?.properties ?? {};
const getCrd = async (name: string): Promise<Crd & KubeObject> => {
  const found = await cluster.kube.get<Crd & KubeObject>({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    name,
  });
  if (found === undefined) throw new Error(`CRD ${name} not found`);
  return found;
};
const readKeyring = () => getSealKeyringData(cluster, SYSTEM);
const namespace = (name: string, labels = {}) =>
  cluster.kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } });
const helm = (...args: string[]) => cluster.helm.run(args, { cwd: cluster.release });

it('reports missing prerequisites before it creates anything', async () => {
  await cluster.kube.create({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace: SYSTEM, name: 'temporal-ca' },
    data: { 'authority.pem': '' },
  });
  const { code, stderr } = await helm(
    ...[
      'install',
      'drover',
      'deploy/chart',
      '-n',
      SYSTEM,
      '--values',
      join(process.cwd(), EVERYTHING_VALUES),
    ],
  );
  expect(code).not.toBe(0);
  for (const message of [
    'temporal.apiKey.secret is "temporal-key", but namespace "drover-system" has no such Secret: create it first',
    'temporal.tls.caSecret is "temporal-ca", but that Secret has no key "ca.crt": it has authority.pem',
    'temporal.tls.clientSecret is "temporal-client", but namespace "drover-system" has no such Secret',
    'encryption.secret is "drover-encryption", but namespace "drover-system" has no such Secret',
    'planNamespaces lists "shop", which does not exist: create the namespace first, or remove the entry',
    'planNamespaces lists "bank", which does not exist',
    'webhook.certificates.from is "cert-manager", but cert-manager is not installed: install it first',
    'monitoring.podMonitor.enabled is true, but its CRD is not installed: install the Prometheus Operator first',
    'priorityClassName is "dr-critical", but that PriorityClass does not exist: create it first',
  ]) {
    expect(stderr).toContain(message);
  }
  const clusterRoles = await cluster.kube.list({
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRole',
  });
  expect(clusterRoles.items.filter(({ metadata }) => metadata.labels?.['app.kubernetes.io/part-of'])).toEqual(
    [],
  );
});

it('installs the previous release with the commands of the manual, and it becomes ready', async () => {
  await Promise.all([namespace('shop', { [LABELS.admission]: 'disabled' }), namespace('bank')]);
  for (const line of commands('Install').slice(0, -1)) await cluster.shell(line, previousRelease);
  const deployment = await cluster.kube.get<KubeObject & { status: { readyReplicas: number } }>({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    namespace: SYSTEM,
    name: 'drover-worker',
  });
  expect(deployment?.status.readyReplicas).toBe(2);
  expect(fieldsOf(await getCrd(POLICIES))).not.toHaveProperty(NEW_FIELD);
});

it('rejects a second installation and reports where the first one is', async () => {
  const { code, stderr } = await helm(
    'install',
    'again',
    'deploy/chart',
    '-n',
    'other',
    '--create-namespace',
  );
  expect(code).not.toBe(0);
  expect(stderr).toContain(
    'Drover is already installed in namespace "drover-system" (Helm release "drover"): one installation serves all namespaces of a cluster',
  );
  expect(await cluster.kube.get({ apiVersion: 'v1', kind: 'Namespace', name: 'other' })).toBeUndefined();
});

it('the bridge and worker become ready and run a plan with the environment and RBAC from the chart', async () => {
  const { server, ca } = parseKubeconfig(await readFile(cluster.kubeconfig, 'utf8'));
  const options = { kube: cluster.kube, namespace: SYSTEM, folder: cluster.release, server, ca };
  programs.push(await startChartComponent('bridge', options), await startChartComponent('worker', options));
  // The last command of the section is the backup, which needs the keyring that the bridge has just created.
  const [backup = ''] = commands('Install').slice(-1);
  const drover = `'${process.execPath}' '${resolve('bin/drover.js')}'`;
  await writeFile(join(cluster.release, 'recipient.txt'), (await createBackupKey()).recipient);
  await cluster.shell(backup.replace(/^drover/, drover), cluster.release);
  expect(existsSync(join(cluster.release, 'drover.tar.age'))).toBe(true);
  expect(Object.keys((await readKeyring()) ?? {})).toHaveLength(1);
  await createAccount(cluster.kube, { namespace: 'shop', name: 'shop-dr' }, [
    { apiGroups: [''], resources: ['configmaps'], verbs: ['get', 'create', 'patch', 'update', 'delete'] },
  ]);
  const object = (kind: string, name: string, spec: object) =>
    cluster.kube.create({
      apiVersion: API_VERSION,
      kind,
      metadata: { namespace: 'shop', name },
      spec,
    });
  await object('DRWorkflow', 'switch', {
    actions: [
      {
        name: 'write',
        type: 'KubernetesResource',
        resource: {
          operation: 'Create',
          manifest: 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: switched}\ndata: {site: b}\n',
        },
      },
    ],
  });
  await object('DRPlan', 'switch', {
    serviceAccountName: 'shop-dr',
    stages: [{ name: 'only', workflows: [{ workflowRef: { name: 'switch' } }] }],
  });
  await object('DRPlanExecution', 'switch-1', { planRef: 'switch', operationType: 'Execute' });
  const ended = await poll(
    () =>
      cluster.kube.get<KubeObject & { status?: { phase?: string } }>({
        apiVersion: API_VERSION,
        kind: 'DRPlanExecution',
        namespace: 'shop',
        name: 'switch-1',
      }),
    (found) => ['Succeeded', 'Failed'].includes(found?.status?.phase ?? ''),
  );
  expect(ended?.status).toMatchObject({ phase: 'Succeeded' });
});

it('an upgrade updates the CRDs and keeps the values, plans and keyring', async () => {
  const keys = await readKeyring();
  expect(Object.keys(keys ?? {})).toHaveLength(1);
  for (const line of commands('Upgrade')) await cluster.shell(line, cluster.release);
  expect(fieldsOf(await getCrd(POLICIES))).toHaveProperty(NEW_FIELD);
  expect(await readKeyring()).toEqual(keys);
  expect(await cluster.helm.output(['get', 'values', 'drover', '-n', SYSTEM])).toContain('shop-on-duty');
  expect((await cluster.kube.list({ apiVersion: API_VERSION, kind: 'DRPlan' })).items).toHaveLength(1);
  const webhookConfiguration = await cluster.kube.get<KubeObject & { webhooks: { clientConfig: object }[] }>({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    name: 'drover',
  });
  // Helm must not remove the CA bundle that the bridge injected.
  expect(webhookConfiguration?.webhooks[0]?.clientConfig).toHaveProperty('caBundle');
});

it('refuses the chart of an earlier release, and keeps a key that was added later in a rollback of values', async () => {
  const [upgrade = ''] = commands('Upgrade');
  const [rollback = ''] = commands('Roll back');
  await expect(cluster.shell(upgrade, previousRelease)).rejects.toThrow(
    /from Drover 0\.\d+\.\d+, newer than this chart's 0\.0\.9: .* restore a backup/,
  );
  await cluster.kube.patch(
    { apiVersion: 'v1', kind: 'Secret', namespace: SYSTEM, name: SEAL_SECRET },
    { stringData: { '20200101T000000Z': Buffer.alloc(32).toString('base64') } },
    { kind: 'merge' },
  );
  const keys = await readKeyring();
  expect(Object.keys(keys ?? {})).toHaveLength(2);
  await cluster.shell(upgrade, cluster.release);
  await cluster.shell(rollback, cluster.release);
  expect(fieldsOf(await getCrd(POLICIES))).toHaveProperty(NEW_FIELD);
  expect(await readKeyring()).toEqual(keys);
});

it('an uninstall finishes and leaves only what the manual lists', async () => {
  const keys = await readKeyring();
  for (const line of commands('Uninstall')) await cluster.shell(line, cluster.release);
  const kinds =
    'deployments,replicasets,pods,services,serviceaccounts,roles,rolebindings,clusterroles,clusterrolebindings,' +
    'poddisruptionbudgets,networkpolicies,validatingwebhookconfigurations,mutatingwebhookconfigurations,crds';
  const crds = (await readdir('deploy/chart/files/crds'))
    .map((file) => file.replace(/^(.+)_(.+)\.yaml$/, 'customresourcedefinition.apiextensions.k8s.io/$2.$1'))
    .sort();
  // Pods are deleted shortly after their Deployments.
  const left = await poll(
    async () => {
      const names = await cluster.shell(
        `kubectl get ${kinds} -A -l app.kubernetes.io/name=drover -o name`,
        cluster.release,
      );
      return names.trim().split('\n').sort();
    },
    (names) => names.length <= crds.length,
  );
  expect(left).toEqual(crds);
  expect(await readKeyring()).toEqual(keys);
  // No leftover webhook blocks writes to these kinds.
  await cluster.kube
    .create(
      {
        apiVersion: API_VERSION,
        kind: 'DRPlan',
        metadata: { namespace: 'bank', name: 'x' },
        spec: { stages: [] },
      },
      { dryRun: true },
    )
    .catch((error: unknown) => expect(String(error)).not.toMatch(/webhook/));
  // Drover can be installed again.
  const { code, stderr } = await helm(
    ...[
      'install',
      'drover',
      'deploy/chart',
      '-n',
      SYSTEM,
      '--values',
      'drover-values.yaml',
      '--dry-run=server',
    ],
  );
  expect(code, stderr).toBe(0);
});
