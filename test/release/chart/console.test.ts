/** Tests what the chart renders for the web console. */
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { CONSOLE } from '../../../components/console/server/options.js';
import { SERVER } from '../../../components/terraform/server/config.js';
import type { KubeObject } from '../../../kube/object.js';
import type { ComponentDefinition, OptionTable } from '../../../runtime/options/option.js';
import { readOptions } from '../../../runtime/options/read-options.js';
import { HELM_INSTALL_TIMEOUT_MS, openHelm, type Helm } from '../../../scripts/chart/helm.js';
import { EVERYTHING_VALUES, OTHERWISE_VALUES, renderChart } from '../../../scripts/chart/renders.js';
import { WORKER } from '../../../worker/config.js';
import type { PodSpec } from './volumes.js';

type Rendered = KubeObject & { spec: { template: { spec: PodSpec } } };

let helm: Helm;
let everything: Rendered[];
let otherwise: Rendered[];
beforeAll(async () => {
  helm = await openHelm({ home: await mkdtemp(join(tmpdir(), 'console-')), progress: () => undefined });
  everything = await render('--values', EVERYTHING_VALUES);
  otherwise = await render('--values', OTHERWISE_VALUES);
}, HELM_INSTALL_TIMEOUT_MS);

const render = async (...args: string[]): Promise<Rendered[]> =>
  parseAllDocuments(await renderChart(helm, '--set', 'crds.install=false', ...args))
    .map((document) => document.toJS({ maxAliasCount: -1 }) as Rendered | null)
    .filter((object) => object !== null);

const find = (objects: Rendered[], kind: string, name = 'drover-console'): Rendered | undefined =>
  objects.find((object) => object.kind === kind && object.metadata.name === name);

const podOf = (objects: Rendered[], name: string): PodSpec =>
  find(objects, 'Deployment', name)!.spec.template.spec;

/** Parses a Deployment's variables as its component does. */
function readSettings<O extends OptionTable>(
  objects: Rendered[],
  name: string,
  component: ComponentDefinition<O>,
) {
  const { env } = podOf(objects, name).containers[0]!;
  const variables = Object.fromEntries(
    env.map((variable) => [variable.name, variable.value ?? 'from-a-secret']),
  );
  const result = readOptions(component, [], variables);
  if (result.kind !== 'values') throw new Error(JSON.stringify(result));
  return result.values;
}

it('is absent by default, and with values reused from a chart without it', async () => {
  const byDefault = await renderChart(helm);
  expect(byDefault).not.toMatch(/drover-console|DROVER_CONSOLE/);
  expect(await renderChart(helm, '--set', 'console=null,server.logApiTokens=null')).toBe(byDefault);
});

it('has no permissions, no token and nothing of Temporal [O10.1]', () => {
  const bindings = everything.filter(({ kind }) => kind?.endsWith('RoleBinding'));
  expect(JSON.stringify(bindings)).toContain('drover-worker');
  expect(JSON.stringify(bindings)).not.toContain('drover-console');
  expect(find(everything, 'ServiceAccount')).toHaveProperty('automountServiceAccountToken', false);
  const pod = podOf(everything, 'drover-console');
  expect(pod).toMatchObject({ serviceAccountName: 'drover-console', automountServiceAccountToken: false });
  expect(pod.containers[0]!.env.filter(({ name }) => !name.startsWith('DROVER_CONSOLE_'))).toEqual([]);
  const file = (name: string, key: string, path: string) => ({ name, items: [{ key, path }] });
  expect(pod.volumes?.flatMap(({ projected }) => projected?.sources)).toEqual([
    { configMap: file('kube-root-ca.crt', 'ca.crt', 'api-ca.crt') },
    { secret: file('drover-console-session', 'key', 'session.key') },
    { secret: file('console-oidc', 'client-secret', 'oidc-client-secret') },
    { secret: file('login-ca', 'ca.crt', 'oidc-ca.crt') },
    { secret: file('drover-server-tls', 'ca.crt', 'server-ca.crt') },
  ]);
});

it('gets settings that it accepts, and the worker links to it', () => {
  expect(readSettings(everything, 'drover-console', CONSOLE)).toMatchObject({
    url: 'https://dr.example.com',
    host: '::',
    port: 8480,
    'health-port': 8081,
    'api-ca': '/etc/drover/console/api-ca.crt',
    'session-key': '/etc/drover/console/session.key',
    'sign-in': ['oidc'],
    'oidc-client-id': 'drover',
    'oidc-client-secret': '/etc/drover/console/oidc-client-secret',
    'oidc-ca': '/etc/drover/console/oidc-ca.crt',
    'oidc-scopes': ['openid', 'email', 'groups'],
    'cluster-name': 'Production',
    'flow-groups': ['oceanbase.oceanbase.com'],
    'temporal-ui-url': 'https://temporal.example.com',
    'log-level': 'debug',
  });
  expect(readSettings(otherwise, 'drover-console', CONSOLE)['sign-in']).toEqual(['token']);
  const worker = readSettings(otherwise, 'drover-worker', WORKER);
  expect(worker['console-url']).toBe('http://localhost:8480');
  expect(worker['egress-never']).toContainEqual({ host: 'drover-console.drover-system', port: 80 });
});

it("sends users' tokens to the state server only with server.logApiTokens [O10.12]", () => {
  const read = (objects: Rendered[]) => [
    readSettings(objects, 'drover-server', SERVER)['log-api-tokens'],
    readSettings(objects, 'drover-console', CONSOLE)['iac-server-url'],
  ];
  expect(read(everything)).toEqual([true, 'https://drover-server.drover-system.svc:8444']);
  expect(read(otherwise)).toEqual([false, undefined]);
});

it('reaches DNS, the API server and the issuer, and is excluded from the policy that allows Temporal [O10.1]', () => {
  expect(find(everything, 'NetworkPolicy', 'drover')).toHaveProperty('spec.podSelector.matchExpressions', [
    { key: 'app.kubernetes.io/component', operator: 'NotIn', values: ['console'] },
  ]);
  expect(find(everything, 'NetworkPolicy')?.spec).toMatchObject({
    policyTypes: ['Ingress', 'Egress'],
    ingress: [{ ports: [{ port: 8081 }] }, { ports: [{ port: 8480 }], from: [{ namespaceSelector: {} }] }],
    egress: [
      { ports: [{ port: 53 }, { port: 53 }] },
      { ports: [{ port: 443 }, { port: 6443 }] },
      { ports: [{ port: 8443 }], to: [{ ipBlock: { cidr: '192.0.2.20/32' } }] },
    ],
  });
});

it('has an optional Ingress with TLS for the host of its URL', async () => {
  expect(find(otherwise, 'Ingress')).toBeUndefined();
  const values = 'console.enabled=true,console.url=https://dr.example.com:8443/,console.ingress.enabled=true';
  expect(find(await render('--set', values), 'Ingress')?.spec).toMatchObject({
    tls: [{ hosts: ['dr.example.com'] }],
    rules: [{ host: 'dr.example.com' }],
  });
});

it.each([
  ['url=', 'console.url is "": use the address that users open'],
  ['url=http://dr.example.com', 'console.url is "http://dr.example.com": use the address'],
  ['url=https://example.com/dr', 'console.url is "https://example.com/dr": use the address'],
  ['url=https://192.0.2.1,console.ingress.enabled=true', 'an Ingress needs https and a host name'],
  ['tokenSignIn=false', 'so no user could sign in'],
  ['oidc.issuer=https://login.example.com', 'console.oidc.clientId is empty'],
  [
    'oidc.issuer=http://login.example.com',
    'console.oidc.issuer is "http://login.example.com": use an https URL',
  ],
  ['oidc.issuer=https://login.example.com,console.oidc.scopes={email}', 'console.oidc.scopes lacks openid'],
  ['oidc.clientSecret=oidc', 'console.oidc.clientSecret is set, but has no effect without an issuer'],
  ['flowGroups={apps}', 'console.flowGroups[0] is "apps": use an API group'],
  ['extraEnv[0].name=DROVER_CONSOLE_URL', 'console.extraEnv sets DROVER_CONSOLE_URL a second time'],
])('is rejected with console.%s', async (value, message) => {
  const values = `console.enabled=true,console.url=https://dr.example.com,console.${value}`;
  await expect(renderChart(helm, '--set', values)).rejects.toThrow(message);
});
