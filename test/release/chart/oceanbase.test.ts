/** Tests the OceanBase operator of a Helm installation, and that the chart leaves ob-operator's CRDs alone. */
import { expect, it, onTestFinished } from 'vitest';
import type { KubeObject } from '../../../kube/object.js';
import { reservePort } from '../../../scripts/test-port.js';
import { CHART, renderChart } from '../../../scripts/chart/renders.js';
import { readManualBlocks } from '../../support/manual-blocks.js';
import { startChartCluster, type ChartCluster } from './cluster.js';
import { createExampleTenants, startChartOperator } from './oceanbase-setup.js';

const GROUP = 'oceanbase.oceanbase.com';
const CRD = { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition' };
const ENABLED = ['--set', 'oceanbase.enabled=true'];

async function startCluster(name: string, namespace: string) {
  const cluster = await startChartCluster({ name });
  onTestFinished(() => cluster.stop());
  return {
    cluster,
    kubectl: (args: string) => cluster.shell(`kubectl ${args}`, '.'),
    install: (...more: string[]) =>
      cluster.helm.output([
        'upgrade',
        '--install',
        'drover',
        CHART,
        '-n',
        namespace,
        '--create-namespace',
        ...more,
      ]),
    uninstall: () => cluster.helm.output(['uninstall', 'drover', '-n', namespace]),
  };
}

/** The cluster has no Service network. The API server still verifies the certificate for the Service's name. */
async function routeWebhooksToLoopback(
  { kube }: ChartCluster,
  namespace: string,
  port: number,
): Promise<void> {
  const name = 'oceanbase-operator';
  await kube.patch(
    { apiVersion: 'v1', kind: 'Service', namespace, name },
    { spec: { type: 'ExternalName', externalName: '127.0.0.1' } },
    { kind: 'merge' },
  );
  for (const kind of ['MutatingWebhookConfiguration', 'ValidatingWebhookConfiguration']) {
    const key = { apiVersion: 'admissionregistration.k8s.io/v1', kind, name };
    const { webhooks } = (await kube.get<KubeObject & { webhooks: object[] }>(key))!;
    const operations = webhooks.map((_, index) => ({
      op: 'replace',
      path: `/webhooks/${index}/clientConfig/service/port`,
      value: port,
    }));
    await kube.patch(key, operations, { kind: 'json' });
  }
}

const crdKey = (kind: string) => ({ ...CRD, name: `${kind.toLowerCase()}s.${GROUP}` });

/** Stands in for one of ob-operator's CRDs. */
function buildForeignCrd(kind: string) {
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  return {
    ...CRD,
    metadata: {
      name: crdKey(kind).name,
      annotations: { 'controller-gen.kubebuilder.io/version': 'v0.14.0' },
    },
    spec: {
      group: GROUP,
      scope: 'Namespaced',
      names: { kind, plural: `${kind.toLowerCase()}s` },
      versions: [{ name: 'v1alpha1', served: true, storage: true, schema }],
    },
  };
}

it("runs clusters and tenants with the chart's settings, RBAC and webhooks, and keeps them on uninstall", async () => {
  const namespace = 'operators';
  const { cluster, kubectl, install, uninstall } = await startCluster('chart-oceanbase', namespace);
  await install(...ENABLED, '--set', 'oceanbase.settings.sweep=10s');
  const port = await reservePort();
  await routeWebhooksToLoopback(cluster, namespace, port);
  await startChartOperator(cluster, { namespace, env: { DROVER_WEBHOOK_PORT: String(port) } });

  expect(await createExampleTenants(cluster)).toEqual(['PRIMARY', 'STANDBY']);
  // Only the webhook has this rule.
  await expect(
    kubectl(`patch obcluster east --type merge -p '{"spec":{"observer":{"resource":{"memory":"1Gi"}}}}'`),
  ).rejects.toThrow('is 1Gi; at least 8Gi is required');

  await uninstall();
  expect(await kubectl('get obclusters -o name')).toContain('/east');
  expect(
    await kubectl('get mutatingwebhookconfigurations,validatingwebhookconfigurations,clusterroles -o name'),
  ).not.toContain('oceanbase');
});

it("updates its own CRDs, and neither changes nor deletes ob-operator's", async () => {
  const { cluster, kubectl, install, uninstall } = await startCluster(
    'chart-oceanbase-crds',
    'drover-system',
  );
  const { kube, helm } = cluster;
  const readCrd = (kind: string) => kube.get<KubeObject & { spec: object }>(crdKey(kind));
  expect(await renderChart(helm, ...ENABLED)).not.toContain(crdKey('OBCluster').name);

  await kube.create(buildForeignCrd('OBCluster'));
  await install();
  expect(await readCrd('OBTenant')).toBeUndefined();
  await expect(install(...ENABLED, '--set', 'crds.install=false')).rejects.toThrow(
    `has no CRD ${crdKey('OBTenant').name}`,
  );
  const commandsOf = await readManualBlocks('docs/operator-kit/oceanbase-install.md', 'sh');
  for (const line of commandsOf('Install')) await cluster.shell(line, cluster.release);

  // ob-operator arrives later: one CRD as with `kubectl apply`, and one as with `kubectl replace`.
  await kube.patch(crdKey('OBZone'), buildForeignCrd('OBZone'), { kind: 'merge' });
  await kube.patch(crdKey('OBServer'), { metadata: { labels: null, annotations: null } }, { kind: 'merge' });
  await kube.patch(crdKey('OBServer'), buildForeignCrd('OBServer'), { kind: 'merge' });
  const fix = `annotate crd ${crdKey('OBServer').name} helm.sh/resource-policy=keep`;
  for (const enabled of [true, false])
    await expect(install('--set', `oceanbase.enabled=${enabled}`)).rejects.toThrow(fix);
  await kubectl(fix);

  await install(...ENABLED, '--take-ownership', '--set', 'commonLabels.revision=next');
  await install('--set', 'oceanbase.enabled=false');
  await uninstall();
  expect((await readCrd('OBTenant'))?.metadata.labels).toMatchObject({ revision: 'next' });
  for (const kind of ['OBCluster', 'OBZone', 'OBServer']) {
    const found = await readCrd(kind);
    expect(found?.spec, kind).toHaveProperty('versions', buildForeignCrd(kind).spec.versions);
    expect(found?.metadata.deletionTimestamp, kind).toBeUndefined();
  }
});
