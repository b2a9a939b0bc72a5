/** What the histories of one test share: the stack's controllers, a namespace for plans, and what Drover publishes there. */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { streamObjects } from '../../../activities/plan/objects/observe.js';
import { API_VERSION, LABELS } from '../../../api/core/group.js';
import type { KubeClient } from '../../../kube/client.js';
import type { KubeObject } from '../../../kube/object.js';
import { dataPaths } from '../../../local/data/paths.js';
import { readState, writeJson } from '../../../local/data/state.js';
import { startDetached, stopProcess } from '../../../local/processes/processes.js';
import { servers } from '../../support/servers.js';
import { repairStack, restartDeadComponents, stop } from '../../support/stack-processes.js';
import { openStack, poll, unique } from '../../support/stack.js';
import { CLAIM, HISTORY_LABEL, VOLUME } from './site.js';
import { startWebhook, WEBHOOK_LABEL } from './webhook.js';

/** The local environment already runs the workload, garbage and quota controllers. */
const VOLUME_CONTROLLERS = ['persistentvolume-binder-controller', 'persistentvolume-protection-controller'];
const PUBLISHED = [
  ...['DRPlanExecution', 'DRPlan', 'DRReport'].map((kind) => ({ apiVersion: API_VERSION, kind })),
  { apiVersion: 'v1', kind: 'Event' },
];

const paths = () => dataPaths(servers.dataDir);

/** The new process is recorded as the stack's, so that it is stopped even if the test is interrupted. */
async function addVolumeControllers() {
  const state = await readState(paths().state);
  const record = state.processes.controllerManager;
  const [command, ...flags] = record.command;
  const args = flags.map((value, n) =>
    flags[n - 1] === '--controllers' ? [value, ...VOLUME_CONTROLLERS].join(',') : value,
  );
  await stopProcess(record, 0);
  const spec = { name: 'controllerManager', command, args, log: record.log };
  state.processes.controllerManager = await startDetached(spec);
  await writeJson(paths().state, state);
}

/** Adds the volume controllers to the stack, and makes its retention frequent. @returns the function that undoes this */
export async function prepareStack(): Promise<() => Promise<void>> {
  await stop('bridge');
  await restartDeadComponents({ DROVER_RETENTION_INTERVAL: '2s' });
  await addVolumeControllers();
  return async () => {
    await stopProcess((await readState(paths().state)).processes.controllerManager, 0);
    await repairStack();
  };
}

/** @returns a function that reads what the bridge and the worker have logged since this call */
async function followLogs(): Promise<() => Promise<string[]>> {
  const files = ['bridge', 'worker'].map((name) => join(paths().logs, `${name}.log`));
  const logs = await Promise.all(files.map(async (log) => ({ log, ...(await stat(log)) })));
  return () => Promise.all(logs.map(({ log, size }) => text(createReadStream(log, { start: size }))));
}

export type Cluster = Awaited<ReturnType<typeof openCluster>>;

async function createSiteNamespace(kube: KubeClient, prefix: string): Promise<string> {
  const [name, labels] = [unique(prefix), { [WEBHOOK_LABEL]: 'on', [LABELS.drillTarget]: 'allowed' }];
  await kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } });
  return name;
}

/** @param lanes how many histories play at once. Deleting a namespace costs hundreds of requests, so each lane keeps one. */
export async function openCluster(lanes: number) {
  const stack = await openStack('plans');
  const { kube, namespace } = stack;
  const twins = await createSiteNamespace(kube, 'twins');
  const sites = await Promise.all(Array.from({ length: lanes }, () => createSiteNamespace(kube, 'site')));
  const webhook = await startWebhook(kube, paths().pki);
  /** By the ID of the history, with which the names of its plans and executions begin. */
  const published = new Map<string, KubeObject[]>();
  const stopping = new AbortController();
  const watches = PUBLISHED.map((type) =>
    streamObjects(kube, { ...type, namespace }, stopping.signal, (all, changed) => {
      for (const object of changed === undefined ? all.values() : [changed]) {
        const { name } = (object.involvedObject ?? object.metadata) as { name: string };
        published.get(name.split('-')[0])?.push(object);
      }
    }),
  );
  return {
    stack,
    twins,
    sites,
    webhook,
    /** `versions` receives every version of the history's plans, executions, reports and Events. */
    async follow(id: string) {
      const versions: KubeObject[] = [];
      published.set(id, versions);
      return { versions, readLogs: await followLogs(), stop: () => published.delete(id) };
    },
    async close() {
      stopping.abort();
      await Promise.allSettled(watches);
      await webhook.close();
      for (const name of [twins, ...sites]) await kube.delete({ apiVersion: 'v1', kind: 'Namespace', name });
      await stack.close();
      // Only the volume controllers remove their finalizers.
      for (const type of [CLAIM, VOLUME])
        await poll(async () => (await kube.list(type, { labelSelector: HISTORY_LABEL })).items.length === 0);
    },
  };
}
