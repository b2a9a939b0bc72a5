/** `drover doctor` for a cluster that it knows only by a kubeconfig. */
import { createServer, type AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { readEndpoints } from '../../local/endpoints.js';
import { dataPaths } from '../../local/data/paths.js';
import { droverIn } from '../support/drover-in.js';
import { drover } from '../support/drover.js';
import { servers } from '../support/servers.js';
import { openStack, type Stack } from '../support/stack.js';

let stack: Stack;
beforeAll(async () => {
  stack = await openStack('doctor');
});
afterAll(() => stack.close());

const doctor = (...args: string[]) =>
  droverIn(`${servers.dataDir}-unused`, 'doctor', '--kubeconfig', servers.kubeconfig, ...args);

/** Creates a Deployment whose pods fit no node. */
async function deploy(name: string, replicas: number, labels: Record<string, string>): Promise<void> {
  const key = { apiVersion: 'apps/v1', kind: 'Deployment', namespace: stack.namespace, name };
  const pod = { nodeSelector: { missing: 'label' }, containers: [{ name, image: 'drover' }] };
  await stack.kube.create({
    apiVersion: key.apiVersion,
    kind: key.kind,
    metadata: { namespace: key.namespace, name, labels },
    spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } },
  });
  onTestFinished(async () => void (await stack.kube.delete(key)));
}

it('finds a bridge outside the cluster by its Lease, and reports the rest as not checked', async () => {
  const { code, out } = await doctor();
  expect(out).toMatch(/bridge +is renewing its Lease/);
  expect(out).toMatch(/\? worker +not checked: the cluster has no worker Deployment/);
  expect(out).toMatch(/\? temporal +not checked: its address is unknown/);
  expect(code).toBe(0);
});

it('finds a bridge and a worker outside the cluster through Temporal', async () => {
  const endpoints = await readEndpoints(dataPaths(servers.dataDir).endpoints);
  const { code, out } = await doctor('--temporal', endpoints!.temporal);
  expect(out).toMatch(/bridge +polled Temporal.*\n.*worker +polled Temporal.*\n.*temporal .* is reachable/);
  expect(code).toBe(0);
});

it('asks the Temporal server of a data directory that is up for this cluster', async () => {
  expect((await drover('doctor', '--kubeconfig', servers.kubeconfig)).out).toMatch(/worker +polled Temporal/);
});

it('fails when Temporal does not respond at the given address', async () => {
  const server = createServer((socket) => socket.destroy());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const { code, out } = await doctor('--temporal', `127.0.0.1:${(server.address() as AddressInfo).port}`);
  expect(out).toMatch(/temporal +cannot reach Temporal at/);
  expect(code).toBe(3);
});

it("fails when no worker pod is ready and the chart's Temporal is scaled to zero", async () => {
  await deploy('temporal', 0, { 'app.kubernetes.io/name': 'drover-temporal-dev' });
  await deploy('worker', 2, { 'app.kubernetes.io/name': 'drover', 'app.kubernetes.io/component': 'worker' });
  const { code, out } = await doctor();
  expect(out).toMatch(/no worker is ready: Deployment \S+ has 0 of 2 replicas ready/);
  expect(out).toMatch(/Temporal is unreachable: Deployment .*\n +scale it up: kubectl/);
  expect(code).toBe(3);
});
