/** Tests that the chart passes lint, matches its checked-in renders, and explains invalid values. */
import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import type { KubeObject } from '../../../kube/object.js';
import { HELM_INSTALL_TIMEOUT_MS, openHelm } from '../../../scripts/chart/helm.js';
import type { Helm } from '../../../scripts/chart/helm.js';
import {
  CHART,
  EVERYTHING_VALUES,
  OTHERWISE_VALUES,
  TEMPORAL_DEV_VALUES,
  renderCommittedFiles,
  renderChart,
} from '../../../scripts/chart/renders.js';

let helmHome: string;
let helm: Helm;
beforeAll(async () => {
  helmHome = await mkdtemp(join(tmpdir(), 'values-'));
  helm = await openHelm({ home: helmHome, progress: () => undefined });
}, HELM_INSTALL_TIMEOUT_MS);

/** Renders the chart with values that must be rejected, and returns Helm's error output. */
async function renderRejected(values: string, ...more: string[]): Promise<string> {
  const file = join(helmHome, 'values.yaml');
  await writeFile(file, values);
  const { code, stderr } = await helm.run([
    'template',
    'drover',
    CHART,
    '-f',
    file,
    '-n',
    'drover-system',
    ...more,
  ]);
  expect(code).not.toBe(0);
  return stderr;
}

describe('the chart', () => {
  it('passes helm lint with the default, full and alternative values', async () => {
    for (const more of [[], ['--values', EVERYTHING_VALUES], ['--values', OTHERWISE_VALUES]]) {
      const { code, stdout, stderr } = await helm.run(['lint', '--strict', CHART, ...more]);
      expect(code, `${stdout}${stderr}`).toBe(0);
    }
  });

  it('matches the checked-in renders; review the diff, then run `npm run chart`', async () => {
    for (const [path, text] of await renderCommittedFiles(helm))
      expect(await readFile(path, 'utf8'), path).toBe(text);
  });

  it('leaves user and group IDs to OpenShift, and allows its DNS', async () => {
    const render = async (...more: string[]) =>
      (await helm.run(['template', 'drover', CHART, '--values', EVERYTHING_VALUES, ...more])).stdout;
    const fixedIds = /^\s*(runAsUser|runAsGroup|fsGroup): \d/m;
    expect(await render()).toMatch(fixedIds);
    const onOpenShift = await render('--api-versions', 'security.openshift.io/v1');
    expect(onOpenShift).toContain('openshift-dns');
    expect(onOpenShift).not.toMatch(fixedIds);
  });

  it('requires a supported Kubernetes version', async () => {
    expect(await renderRejected('{}', '--kube-version', '1.30.4')).toMatch(
      /requires kubeVersion: >=1\.31\.0-0.*1\.30\.4/,
    );
  });
});

describe('value validation', () => {
  it('reports unknown values and wrong types, and what is allowed', async () => {
    const stderr = await renderRejected(`
workers: { replicas: 3 }
crds: { enabled: true }
rbac: null
bridge: { replicas: three, settings: { plan-weight: 1m, start-window: 0 }, podDisruptionBudget: { maxUnavailable: true } }
worker: { resources: { limit: { memory: 1Gi } }, extraEnv: [{ value: x }] }
webhook: { certificates: { from: acme } }
image: { tag: 1.0 }
planNamespaces: [{ name: shop }]
`);
    for (const message of [
      "at '': additional properties 'workers' not allowed",
      "at '': missing property 'rbac'",
      "at '/crds': additional properties 'enabled' not allowed",
      "at '/bridge/replicas': got string, want integer",
      "at '/bridge/settings': additional properties 'plan-weight' not allowed",
      "at '/bridge/settings/start-window': minimum: got 0, want 1",
      "at '/bridge/podDisruptionBudget/maxUnavailable': got boolean, want integer or string",
      "at '/worker/resources': additional properties 'limit' not allowed",
      "at '/worker/extraEnv/0': missing property 'name'",
      "at '/webhook/certificates/from': value must be one of 'bridge', 'cert-manager', 'secret'",
      "at '/image/tag': got number, want string",
      "at '/planNamespaces/0': missing property 'serviceAccounts'",
    ]) {
      expect(stderr).toContain(message);
    }
  });

  it('reports all malformed values at once, with the expected format', async () => {
    const stderr = await renderRejected(`
image: { repository: '', tag: 'v1 beta', digest: 'sha256:abc' }
imagePullSecrets: [{ name: Registry }]
acceptUnsealedUntil: tomorrow
tracing: { endpoint: 'collector:4318', headersSecret: Not_A_Name }
temporal:
  address: https://temporal.example.com
  namespace: x
  ui: https://temporal.example.com/ui
  tls: { enabled: true, caSecret: Not_A_Name }
egress: { allow: ['https://example.com/path'], never: [temporal.example.com] }
webhook: { certificates: { life: 90d } }
bridge:
  codec: { origins: ['https://temporal.example.com/ui'] }
  settings: { plan-wait: a while, previous-controller-namespace: Old }
  podDisruptionBudget: { maxUnavailable: half }
worker:
  settings: { build-id: '-' }
  extraEnv: [{ name: 1A }]
monitoring: { podMonitor: { interval: often } }
networkPolicy: { clusterRanges: [10.0.0.1] }
planNamespaces: [{ name: Shop, serviceAccounts: [shop_dr], operators: [{ kind: Group, name: '' }] }]
`);
    expect(stderr).toContain('Drover cannot be installed with these values:');
    for (const message of [
      '- image.repository is "": use a repository, such as registry.example.com/drover',
      '- image.tag is "v1 beta": use a tag: at most 128 letters',
      '- image.digest is "sha256:abc": use sha256: and 64 hexadecimal digits, or leave it empty',
      '- imagePullSecrets[0].name is "Registry": use a Kubernetes name',
      '- acceptUnsealedUntil is "tomorrow": use an RFC 3339 timestamp, such as 2027-01-31T12:00:00Z, or leave it empty',
      '- tracing.endpoint is "collector:4318": use a URL, such as http://collector.observability:4318, or leave it empty',
      '- tracing.headersSecret is "Not_A_Name": use a Kubernetes name',
      '- temporal.address is "https://temporal.example.com": use HOST:PORT without a scheme',
      '- temporal.namespace is "x": use a Temporal namespace',
      '- temporal.ui is "https://temporal.example.com/ui": use HOST:PORT without a scheme',
      '- temporal.tls.caSecret is "Not_A_Name": use a Kubernetes name',
      '- egress.allow[0] is "https://example.com/path": use one host',
      '- egress.never[0] is "temporal.example.com": use HOST:PORT',
      '- webhook.certificates.life is "90d": use whole hours, such as 2160h',
      '- bridge.codec.origins[0] is "https://temporal.example.com/ui": use an origin without a path',
      '- bridge.settings.plan-wait is "a while": use a duration, such as 500ms, 30s or 2m',
      '- bridge.settings.previous-controller-namespace is "Old": use a Kubernetes namespace',
      '- bridge.podDisruptionBudget.maxUnavailable is "half": use a number, or a percentage such as 50%',
      '- worker.settings.build-id is "-": use at most 63 letters',
      '- worker.extraEnv[0].name is "1A": use an environment variable name',
      '- monitoring.podMonitor.interval is "often": use a duration',
      '- networkPolicy.clusterRanges[0] is "10.0.0.1": use a CIDR, such as 10.244.0.0/16',
      '- planNamespaces[0].name is "Shop": use a Kubernetes namespace',
      '- planNamespaces[0].serviceAccounts[0] is "shop_dr": use a Kubernetes name',
      '- planNamespaces[0].operators[0].name is "": use a name',
    ]) {
      expect(stderr).toContain(message);
    }
  });

  it('reports all conflicting values at once, with the fix', async () => {
    const stderr = await renderRejected(`
image: { repository: 'registry.example.com:5000/drover:1.0', tag: '2.0', digest: 'sha256:${'a'.repeat(64)}' }
temporal:
  apiKey: { secret: key }
  tls: { clientSecret: client }
webhook: { certificates: { from: secret, issuer: { name: x, kind: Issuer } } }
bridge:
  codec: { enabled: true }
  podDisruptionBudget: { minAvailable: 2 }
  settings: { controller-identity: true }
  extraEnv: [{ name: TEMPORAL_ADDRESS, value: x }]
worker:
  podDisruptionBudget: { maxUnavailable: 0 }
  extraEnv: [{ name: A, value: x }, { name: A, value: z }]
monitoring: { podMonitor: { enabled: true }, serviceMonitor: { enabled: true }, exemplars: true }
standby: true
tracing: { headersSecret: collector }
networkPolicy: { enabled: true }
rbac: { create: false }
planNamespaces:
  - { name: drover-system, serviceAccounts: [a] }
  - { name: shop, serviceAccounts: [a] }
  - { name: shop, serviceAccounts: [b], operators: [{ kind: ServiceAccount, name: ci }] }
`);
    expect(stderr).toContain('Drover cannot be installed with these values:');
    for (const message of [
      '- image.tag is "2.0", but image.digest takes precedence: leave one of them empty',
      '- image.repository is "registry.example.com:5000/drover:1.0": remove the tag or digest',
      '- temporal.apiKey.secret is set, but TLS is disabled and the key would be sent unencrypted',
      '- temporal.tls.clientSecret is set, but has no effect while TLS is disabled',
      '- webhook.certificates.from is "secret", but webhook.certificates.secret is empty: set it to a Secret',
      '- webhook.certificates.issuer is set, but certificates come from "secret"',
      '- bridge.codec.enabled is true, but encryption is disabled: set encryption.secret to the keyring Secret',
      '- bridge.settings.controller-identity is true, but worker.settings.controller-identity is false: ',
      '- bridge.podDisruptionBudget.minAvailable is 2 of 2 replicas: this would block node drains',
      '- bridge.extraEnv sets TEMPORAL_ADDRESS a second time: use the chart value that controls it',
      '- worker.podDisruptionBudget.maxUnavailable is 0: this would block node drains',
      '- worker.extraEnv sets A a second time',
      '- monitoring.podMonitor and monitoring.serviceMonitor are both enabled: every component would be scraped twice',
      '- journal.url is empty, but standby, journal.keysSecret or journal.mode needs a journal',
      '- tracing.headersSecret is set, but has no effect while tracing is disabled',
      '- monitoring.exemplars is true, but tracing is disabled: set tracing.endpoint',
      "- networkPolicy.enabled is true, but networkPolicy.clusterRanges is empty: list the cluster's pod and Service CIDRs",
      '- planNamespaces lists "drover-system", which is Drover\'s own namespace and holds its keys',
      '- planNamespaces lists "shop" twice: merge the entries',
      '- planNamespaces: the operator ServiceAccount "ci" has no namespace: set its namespace field',
      '- planNamespaces is set, but rbac.create is false and nothing would be granted',
    ]) {
      expect(stderr).toContain(message);
    }
  });
});

describe('the OceanBase operator', () => {
  it('is rejected with malformed or conflicting values', async () => {
    const stderr = await renderRejected(`
oceanbase:
  enabled: true
  settings: { sweep: often }
  bridge: { podDisruptionBudget: { minAvailable: 2 }, extraEnv: [{ name: 1A }] }
  worker: { extraEnv: [{ name: OCEANBASE_SWITCH_SECONDS, value: '5' }] }
`);
    for (const message of [
      '- oceanbase.settings.sweep is "often": use a duration',
      '- oceanbase.bridge.podDisruptionBudget.minAvailable is 2 of 2 replicas',
      '- oceanbase.bridge.extraEnv[0].name is "1A"',
      '- oceanbase.worker.extraEnv sets OCEANBASE_SWITCH_SECONDS a second time',
    ]) {
      expect(stderr).toContain(message);
    }
  });

  it('may reach the Temporal development server', async () => {
    const values = ['--values', TEMPORAL_DEV_VALUES, '--set', 'oceanbase.enabled=true'];
    const server = await renderChart(helm, ...values, '--show-only', 'templates/temporal-dev.yaml');
    for (const name of ['bridge', 'worker']) expect(server).toContain(`component: oceanbase-${name}`);
  });

  it('may be missing from the values, as after an upgrade with --reuse-values', async () => {
    expect(await renderChart(helm, '--set', 'oceanbase=null')).toBe(await renderChart(helm));
  });
});

describe('the Temporal development server', () => {
  it('is reachable only from the bridge and the worker', async () => {
    const objects = parseAllDocuments(await renderChart(helm, '--values', TEMPORAL_DEV_VALUES)).map(
      (document) => document.toJS({ maxAliasCount: -1 }) as (KubeObject & { spec: object }) | null,
    );
    const findSpec = (kind: string, name: string) =>
      objects.find((object) => object?.kind === kind && object.metadata.name === name)?.spec;
    const selectPods = (name: string, more = {}) => ({
      podSelector: { matchLabels: { 'app.kubernetes.io/name': name, ...more } },
    });
    const ports = [{ port: 7233 }];
    const from = ['bridge', 'worker'].map((name) =>
      selectPods('drover', { 'app.kubernetes.io/component': name }),
    );
    expect(findSpec('NetworkPolicy', 'drover-temporal-dev')).toEqual({
      ...selectPods('drover-temporal-dev'),
      policyTypes: ['Ingress', 'Egress'],
      ingress: [{ from, ports }],
    });
    expect(findSpec('NetworkPolicy', 'drover')).toMatchObject({
      egress: expect.arrayContaining([{ to: [selectPods('drover-temporal-dev')], ports }]),
    });
    for (const name of ['drover-bridge', 'drover-worker'])
      expect(findSpec('Deployment', name)).toHaveProperty(
        'template.spec.containers.0.env',
        expect.arrayContaining([
          { name: 'TEMPORAL_ADDRESS', value: 'drover-temporal-dev.drover-system.svc:7233' },
        ]),
      );
  });

  it('is rejected with malformed values, or with values for another Temporal server', async () => {
    const stderr = await renderRejected(`
temporal:
  dev: { enabled: true, image: '', storage: { size: lots, className: Fast } }
  address: temporal-frontend.temporal:7233
  ui: temporal.example.com:443
  tls: { enabled: true }
`);
    for (const message of [
      '- temporal.address is "temporal-frontend.temporal:7233", but temporal.dev.enabled connects Drover to the development server: leave the address empty',
      '- temporal.ui is "temporal.example.com:443", but the development server',
      '- temporal.tls.enabled is true, but the development server of temporal.dev.enabled has no TLS',
      '- temporal.dev.image is "": use an image',
      '- temporal.dev.storage.size is "lots": use a size with a unit',
      '- temporal.dev.storage.className is "Fast": use a Kubernetes name',
    ]) {
      expect(stderr).toContain(message);
    }
  });

  it('may be missing from the values, as after an upgrade with --reuse-values', async () => {
    expect(await renderChart(helm, '--set', 'temporal.dev=null')).toBe(await renderChart(helm));
  });
});

it("opens EKS Pod Identity to the journal's clients only if they have no key", async () => {
  const journal = 'journal.url=https://s3.example.com/dr,journal.keysSecret=keys';
  const policies = 'crds.install=false,networkPolicy.enabled=true,networkPolicy.clusterRanges={10.0.0.0/8}';
  const countRules = async (...more: string[]) =>
    (await renderChart(helm, '--set', [journal, policies, ...more].join())).split('169.254.170.23/32')
      .length - 1;
  expect((await countRules()) - (await countRules('journal.credentialsSecret=s3'))).toBe(2);
});
