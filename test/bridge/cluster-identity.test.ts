/** Two installations restored from the same etcd backup. Runs against real servers. */
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { request } from 'undici';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { clusterId } from '../../api/core/cluster-id.js';
import { CLAIM_CONFIG_MAP, createClaimTokenStore } from '../../kube/claim-tokens.js';
import { readClusterUid } from '../../kube/cluster-id.js';
import { createClaimNote } from '../../runtime/claim/note.js';
import { createClusterClaim, REMEMBERED_CLAIM_TOKENS } from '../../runtime/claim/cluster-claim.js';
import { startDetached, stopProcess } from '../../local/processes/processes.js';
import type { ProcessRecord } from '../../local/data/state.js';
import { reservePort } from '../../scripts/test-port.js';
import { recordServer } from '../support/leftovers.js';
import { servers } from '../support/servers.js';
import { openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { taskQueues } from '../../workflows/core/contract.js';

let stack: Stack;
const processes: ProcessRecord[] = [];
beforeAll(async () => {
  stack = await openStack('identity');
});
afterAll(async () => {
  for (const component of processes) await stopProcess(component, 0);
  await stack.close();
});

/** Starts a component of a second installation, whose cluster has no record of the claim in Temporal. */
async function startSecondInstallation(component: 'crd-bridge' | 'worker'): Promise<string> {
  const port = await reservePort();
  const folder = await mkdtemp(join(tmpdir(), 'drover-stranger-'));
  const name = component === 'worker' ? 'worker' : 'bridge';
  const record = await startDetached({
    name,
    command: process.execPath,
    args: [`dist/programs/${component}.js`],
    env: {
      DROVER_KUBECONFIG: servers.kubeconfig,
      DROVER_NAMESPACE: stack.namespace,
      DROVER_HEALTH_PORT: String(port),
      TEMPORAL_ADDRESS: servers.temporal,
      TEMPORAL_NAMESPACE: servers.temporalNamespace,
    },
    log: join(folder, 'log'),
  });
  processes.push(record);
  await recordServer(folder, name, record);
  return `http://127.0.0.1:${port}`;
}

const readiness = async (at: string): Promise<string> => {
  const { body } = await request(`${at}/readyz`);
  return body.text();
};

it('the second installation reports ClusterIdentityTaken, is not ready and polls for no tasks [S6.18]', async () => {
  const bridge = await startSecondInstallation('crd-bridge');
  const waiting = (at: string): Promise<string> =>
    poll(
      () => readiness(at).catch(() => ''),
      (text) => text.includes('ClusterIdentityTaken'),
    );
  expect(await waiting(bridge)).toMatch(/restored from the same etcd backup.*Stop the other installation/s);
  const worker = await startSecondInstallation('worker');
  await waiting(worker);
  // Nothing is partially installed: there is no claim and there are no keys.
  const { namespace } = stack;
  expect(await stack.kube.get({ ...key, namespace })).toBeUndefined();
  expect(
    await stack.kube.get({ apiVersion: 'v1', kind: 'Secret', namespace, name: 'drover-seal' }),
  ).toBeUndefined();
  const queues = taskQueues(clusterId(await readClusterUid(stack.kube)));
  for (const taskQueue of [queues.bridge, queues.worker]) {
    const { pollers } = await stack.temporal.workflowService.describeTaskQueue({
      namespace: servers.temporalNamespace,
      taskQueue: { name: taskQueue },
      taskQueueType: 2,
    });
    const pids = (pollers ?? []).map(({ identity }) => identity?.split('@')[0]);
    for (const component of processes) expect(pids).not.toContain(String(component.pid));
  }
});

const key = { apiVersion: 'v1', kind: 'ConfigMap', name: CLAIM_CONFIG_MAP };

it('stores claim tokens in a ConfigMap and in the note of a paused Schedule', async () => {
  const cluster = unique('c');
  const claim = (namespace: string, renews = true) =>
    createClusterClaim({
      tokens: createClaimTokenStore({ kube: stack.kube, namespace }),
      note: createClaimNote(stack.temporal, cluster),
      renews,
      renewMs: 0,
      takeOverMs: 300,
    });
  const first = claim(stack.namespace);
  for (let attempt = 0; attempt < 5; attempt += 1) expect(await first.check()).toEqual({ kind: 'held' });
  const stored = await stack.kube.get<{ data: { words: string } }>({ ...key, namespace: stack.namespace });
  const handle = stack.temporal.schedule.getHandle(`drover-claim-${cluster}`);
  const { state, info } = await handle.describe();
  expect(state).toMatchObject({ paused: true, note: stored?.data.words.split(' ')[0]?.split('/')[1] });
  expect(stored?.data.words.split(' ')).toHaveLength(REMEMBERED_CLAIM_TOKENS);
  expect(info.nextActionTimes).toEqual([]);
  // Another replica and a worker of the same installation.
  expect(await claim(stack.namespace).check()).toEqual({ kind: 'held' });
  expect(await claim(stack.namespace, false).check()).toEqual({ kind: 'held' });
  const other = claim('default');
  try {
    expect((await other.check()).kind).toBe('taken');
    await poll(
      () => other.check(),
      ({ kind }) => kind === 'held',
    );
    expect((await claim(stack.namespace).check()).kind).toBe('taken');
  } finally {
    await stack.kube.delete({ ...key, namespace: 'default' });
    await handle.delete();
  }
});
