import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { FAKE_NODE_NAME } from '../../api/core/pod-status.js';
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import { packageRoot } from '../../runtime/package-root.js';
import { applyCrds, applyObject, fieldManager, readObjects, readObjectsFile } from '../apply.js';
import { loadClusternetCrds, clusternetSites, simulatorSpec } from '../clusternet/sites.js';
import type { ControlPlane } from './control-plane.js';
import { fakeNode, fakeNodeStatus } from '../fake-node/node.js';
import type { UpOptions } from '../options.js';
import type { DataPaths } from '../data/paths.js';
import { awaitAllOrThrow } from '../progress.js';
import { localUserObjects, localRbac } from './rbac.js';
import type { ProcessRunner } from '../processes/runner.js';
import { createStartDeadline } from '../processes/start-deadline.js';
import { isRecordedProcessAlive, type ProcessRecord } from '../data/state.js';
import { removeWebhooks, systemNamespace } from './system-namespace.js';

/**
 * Starts the control plane, the fake node and the Clusternet simulator, applies RBAC and CRDs, and waits until pods can
 * be scheduled.
 *
 * @throws Error that names what failed to start
 */
export async function startControlPlane(
  options: UpOptions,
  plane: ControlPlane,
  runner: ProcessRunner,
  paths: DataPaths,
): Promise<void> {
  const { admin } = plane;
  await startWorkloadPlane(plane, runner, {
    signal: options.signal,
    prepare: () => [
      applySystemNamespace(admin),
      options.webhook === false ? removeWebhooks(admin) : Promise.resolve(),
      applyCustomResources(options, admin).then(() =>
        runner.ensure(simulatorSpec(paths, plane.kubeconfigs.clusternet, admin)),
      ),
    ],
  });
}

/** @param options.prepare starts further work as soon as the API server is ready */
export async function startWorkloadPlane(
  plane: ControlPlane,
  runner: ProcessRunner,
  { signal, prepare }: { signal: AbortSignal | undefined; prepare: () => Promise<unknown>[] },
): Promise<void> {
  await runner.ensure(plane.specs.etcd);
  await runner.ensure(plane.specs.apiserver);
  const { admin } = plane;
  await awaitAllOrThrow([
    // kwok and the simulator cannot work until their RBAC exists.
    Promise.all(localRbac().map((object) => applyObject(admin, object))).then(() => startKwok(plane, runner)),
    runner.ensure(plane.specs.controllerManager),
    runner.ensure(plane.specs.scheduler),
    ensureFakeNode(admin),
    ...prepare(),
  ]);
  const { controllerManager, kwok } = runner.state.processes;
  const wait = { signal, records: [controllerManager, kwok].filter((one) => one !== undefined) };
  await waitForNode(admin, wait);
  await waitForDefaultServiceAccount(admin, wait);
}

async function applySystemNamespace(admin: KubeClient): Promise<void> {
  await applyObject(admin, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: systemNamespace } });
  const userRoles = await readObjectsFile(join(packageRoot(), 'deploy/rbac/users.yaml'));
  await Promise.all(
    [...localUserObjects(systemNamespace), ...userRoles].map((object) => applyObject(admin, object)),
  );
}

async function applyCustomResources(options: UpOptions, admin: KubeClient): Promise<void> {
  await applyCrds(admin, [
    ...(options.crdDir === undefined ? [] : await readObjects(options.crdDir)),
    ...(await loadClusternetCrds()),
  ]);
  for (const object of [...clusternetSites(), ...(options.extraObjects ?? [])]) {
    await applyObject(admin, object);
  }
}

const nodeKey = { apiVersion: 'v1', kind: 'Node', name: FAKE_NODE_NAME };

/** A new kwok runs no pods while the node's Lease names its predecessor, which lasts up to 40 s. */
async function startKwok({ admin, specs }: ControlPlane, runner: ProcessRunner): Promise<void> {
  if (!(await isRecordedProcessAlive(runner.state.processes.kwok)))
    await admin.delete({
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      namespace: 'kube-node-lease',
      name: FAKE_NODE_NAME,
    });
  await runner.ensure(specs.kwok);
}

async function ensureFakeNode(admin: KubeClient): Promise<void> {
  if ((await admin.get(nodeKey)) !== undefined) return;
  await applyObject(admin, fakeNode());
  await admin.patch(nodeKey, fakeNodeStatus(), { kind: 'merge', subresource: 'status', fieldManager });
}

interface Node extends KubeObject {
  spec?: { taints?: unknown[] };
  status?: { conditions?: { type: string; status: string }[] };
}

/** Pods can be scheduled once the node is Ready and the controllers have removed its taints. */
async function waitForNode(admin: KubeClient, wait: ControllerWait): Promise<void> {
  await until(`node ${FAKE_NODE_NAME} to be ready for pods`, wait, async () => {
    const node = await admin.get<Node>(nodeKey);
    const isReady = node?.status?.conditions?.some((c) => c.type === 'Ready' && c.status === 'True');
    return isReady === true && (node?.spec?.taints ?? []).length === 0;
  });
}

async function waitForDefaultServiceAccount(admin: KubeClient, wait: ControllerWait): Promise<void> {
  const key = { apiVersion: 'v1', kind: 'ServiceAccount', namespace: 'default', name: 'default' };
  await until('the default service account', wait, async () => (await admin.get(key)) !== undefined);
}

interface ControllerWait {
  /** The controllers whose work is awaited. */
  records: ProcessRecord[];
  signal: AbortSignal | undefined;
}

const MAX_IDLE_MS = 60_000;

async function until(
  what: string,
  { records, signal }: ControllerWait,
  reached: () => Promise<boolean>,
): Promise<void> {
  const checkDeadline = createStartDeadline(records, MAX_IDLE_MS);
  while (!(await reached())) {
    signal?.throwIfAborted();
    for (const record of records)
      if (!(await isRecordedProcessAlive(record)))
        throw new Error(`stopped waiting for ${what}: ${record.command[0]} exited; see ${record.log}`);
    const expired = await checkDeadline();
    if (expired !== undefined)
      throw new Error(
        `stopped waiting for ${what} ${expired}; see ${records.map(({ log }) => log).join(' and ')}`,
      );
    await sleep(100);
  }
}
