/**
 * A fake kubelet for operation pods: it runs each runner as a local process and reports the pod's status to the API
 * server.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pollFor } from '../../support/poll.js';
import { SERVER_AUDIENCE } from '../../../api/terraform/run-pin.js';
import type { KubeClient } from '../../../kube/client.js';
import type { KubeObject } from '../../../kube/object.js';
import { endSession } from '../../../shared/terraform/operation/process-session.js';
import { runnerScriptPath } from '../../../shared/terraform/operation/start.js';
import { signalIfAlive } from './runner-env.js';

interface Pod extends KubeObject {
  spec: {
    serviceAccountName: string;
    containers: { command: string[]; env: { name: string; value: string }[] }[];
  };
  status?: { phase?: string };
}

/** Runs the pods of one namespace. */
export interface JobKubelet {
  /** Waits for the Job's pod and runs it. @returns the pod's name */
  runPod: (job: string) => Promise<string>;
  /** Kills all processes of the Job's pod, as a container crash does. */
  crash: (job: string) => void;
  /** Fails the Job's pod before anything runs in it, as an unavailable image does. */
  fail: (job: string) => Promise<void>;
  /** Issues a token bound to the pod. */
  token: (pod: KubeObject, account: string) => Promise<string>;
  close: () => Promise<void>;
}

/** @param imageEnv the environment variables of the pods' image */
export async function startJobKubelet(
  kube: KubeClient,
  namespace: string,
  imageEnv: Record<string, string> = {},
): Promise<JobKubelet> {
  const root = await mkdtemp(join(tmpdir(), 'drover-pods-'));
  // Otherwise the scheduler would assign the pods to nodes that another fake kubelet serves.
  const cordon = async (unschedulable: boolean): Promise<void> => {
    for (const { metadata } of (await kube.list({ apiVersion: 'v1', kind: 'Node' })).items)
      await kube.patch(
        { apiVersion: 'v1', kind: 'Node', name: metadata.name },
        { spec: { unschedulable } },
        { kind: 'merge' },
      );
  };
  await cordon(true);
  // A dedicated node, so that no other process manages the pods bound to it.
  const node = `player-${namespace}`;
  await kube.create({ apiVersion: 'v1', kind: 'Node', metadata: { name: node } });
  const running = new Map<string, ChildProcess>();

  const listPods = async (job: string): Promise<Pod[]> =>
    (
      await kube.list<Pod>(
        { apiVersion: 'v1', kind: 'Pod' },
        { namespace, labelSelector: `batch.kubernetes.io/job-name=${job}` },
      )
    ).items;
  const patchPodStatus = (pod: KubeObject, status: object): Promise<unknown> =>
    kube.raw({
      method: 'PATCH',
      path: `/api/v1/namespaces/${namespace}/pods/${pod.metadata.name}/status`,
      headers: { 'content-type': 'application/merge-patch+json' },
      body: { status },
    });

  async function token({ metadata }: KubeObject, account: string): Promise<string> {
    const { status } = await kube.raw<{ status: { token: string } }>({
      method: 'POST',
      path: `/api/v1/namespaces/${namespace}/serviceaccounts/${account}/token`,
      body: {
        apiVersion: 'authentication.k8s.io/v1',
        kind: 'TokenRequest',
        spec: {
          audiences: [SERVER_AUDIENCE],
          boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name: metadata.name, uid: metadata.uid },
        },
      },
    });
    return status.token;
  }

  async function run(job: string, pod: Pod): Promise<void> {
    const folder = join(root, pod.metadata.name, 'operation');
    const tokens = join(root, pod.metadata.name, 'tokens');
    for (const each of [folder, tokens]) await mkdir(each, { recursive: true, mode: 0o700 });
    await writeFile(join(tokens, 'token'), await token(pod, pod.spec.serviceAccountName));
    const [container] = pod.spec.containers;
    const env = Object.fromEntries(
      container!.env.map(({ name, value }) => [name, value.replace('/var/run/secrets/drover', tokens)]),
    );
    const child = spawn(process.execPath, [runnerScriptPath(), folder], {
      env: { PATH: process.env.PATH, ...imageEnv, ...env },
      detached: true,
      stdio: 'ignore',
    });
    running.set(job, child);
    await patchPodStatus(pod, { phase: 'Running', startTime: new Date().toISOString() });
    child.once('exit', (code) => {
      // No process outlives a container's first process.
      void endSession(child.pid!, 0)
        .then(() => patchPodStatus(pod, { phase: code === 0 ? 'Succeeded' : 'Failed' }))
        .catch(() => undefined);
    });
  }

  return {
    token,
    async runPod(job) {
      const pod = await pollFor(`a pod of ${job}`, async () => (await listPods(job))[0]);
      await kube.raw({
        method: 'POST',
        path: `/api/v1/namespaces/${namespace}/pods/${pod.metadata.name}/binding`,
        body: {
          apiVersion: 'v1',
          kind: 'Binding',
          metadata: { name: pod.metadata.name },
          target: { apiVersion: 'v1', kind: 'Node', name: node },
        },
      });
      await run(job, pod);
      return pod.metadata.name;
    },
    crash(job) {
      const pid = running.get(job)?.pid;
      if (pid !== undefined) signalIfAlive(pid, 'SIGKILL');
    },
    async fail(job) {
      await patchPodStatus(await pollFor(`a pod of ${job}`, async () => (await listPods(job))[0]), {
        phase: 'Failed',
      });
    },
    async close() {
      for (const { pid, exitCode } of running.values()) {
        if (pid === undefined || exitCode !== null) continue;
        signalIfAlive(pid, 'SIGKILL');
        await endSession(pid, 0);
      }
      // No kubelet confirms the pods' deletion, so the namespace would otherwise never finish terminating.
      for (const { metadata } of (await kube.list({ apiVersion: 'v1', kind: 'Pod' }, { namespace })).items) {
        const key = { apiVersion: 'v1', kind: 'Pod', namespace, name: metadata.name };
        await kube.delete(key, { gracePeriodSeconds: 0 });
      }
      await kube.delete({ apiVersion: 'v1', kind: 'Node', name: node });
      await cordon(false);
      await rm(root, { recursive: true, force: true });
    },
  };
}
