import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { createEndpointClient } from './client.js';

const SCALER = { apiVersion: 'keda.sh/v1alpha1', kind: 'ScaledObject' };
const GROUP = '/apis/keda.sh/v1alpha1';

async function startCluster() {
  const state = { isInstalled: true, paths: [] };
  const resources = [{ name: 'scaledobjects', kind: SCALER.kind, namespaced: true }];
  const server = createServer(({ url, headers }, response) => {
    state.paths.push(url);
    if (headers.authorization !== 'good') response.writeHead(401).end('{}');
    else if (url === '/readyz') response.end();
    else if (state.isInstalled) response.end(JSON.stringify(url === GROUP ? { resources } : { items: [] }));
    else response.writeHead(404).end('404 page not found');
  });
  await new Promise((resolve) => void server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => server.close().closeAllConnections());
  const groups = new Map();
  const connect = (authorization = 'good') =>
    createEndpointClient(
      {
        server: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
        authenticate: () => Promise.resolve({ headers: { authorization }, dispatcher: undefined }),
      },
      {},
      groups,
    );
  return { state, connect };
}

it('asks once for all clients of a cluster', async () => {
  const { state, connect } = await startCluster();
  const first = connect();
  await Promise.all([first.list(SCALER), first.list(SCALER)]);
  await connect().list(SCALER);
  expect(state.paths.filter((path) => path === GROUP)).toHaveLength(1);
});

it("fails no client for another's token", async () => {
  const { connect } = await startCluster();
  const results = await Promise.allSettled([connect('expired').list(SCALER), connect().list(SCALER)]);
  expect(results).toMatchObject([{ reason: { code: 401 } }, { value: { items: [] } }]);
});

it('finds out from a list that a kind has been uninstalled', async () => {
  const { state, connect } = await startCluster();
  const kube = connect();
  await kube.list(SCALER);
  state.isInstalled = false;
  await expect(kube.list(SCALER)).rejects.toMatchObject({ reason: 'KindNotFound' });
});
