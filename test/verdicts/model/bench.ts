/** What the cases of one test share: a namespace, a watch on its executions, and the accidents that need the stack. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { gunzipSync } from 'node:zlib';
import { API_VERSION, GROUP } from '../../../api/core/group.js';
import type { RunReport } from '../../../api/plan/report/document.js';
import type { DRReport } from '../../../api/plan/schema/report.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { streamObjects } from '../../../activities/plan/objects/observe.js';
import { restoreObjects } from '../../../client/cli/plan/backup/restore-objects.js';
import { startRelay } from '../../../local/network/relay.js';
import { grant } from '../../support/accounts.js';
import { servers } from '../../support/servers.js';
import { openStack, poll } from '../../support/stack.js';
import type { Stack } from '../../support/stack.js';
import { createDrillNamespace } from '../../support/steering.js';
import { APPROVERS } from './manifests.js';

export type Bench = Awaited<ReturnType<typeof openBench>>;

export async function openBench() {
  const stack = await openStack('model');
  const { kube, namespace } = stack;
  const objects = await createDrillNamespace(kube);
  for (const name of APPROVERS)
    await grant(
      kube,
      { namespace, name },
      [{ apiGroups: [GROUP], resources: ['*'], verbs: ['patch', 'approve'] }],
      { kind: 'User', name },
    );
  const dead = await startRelay({ server: '' });
  dead.fail('refused');
  const stop = new AbortController();
  let seen = new Map<string, DRPlanExecution>();
  const watching = streamObjects(
    kube,
    { apiVersion: API_VERSION, kind: 'DRPlanExecution', namespace },
    stop.signal,
    (now) => (seen = now),
  );
  let stopped: Promise<unknown> = Promise.resolve();
  return {
    stack,
    objects,
    deadUrl: dead.url,
    executionsOf: (id: string): DRPlanExecution[] =>
      [...seen.values()].filter(({ spec }) => [id, `${id}-n`].includes(spec.planRef)),
    whileWorkerIsStopped: (work: () => Promise<unknown>) =>
      (stopped = stopped.catch(() => undefined).then(() => freezeWorker(work))),
    async close() {
      stop.abort();
      await Promise.allSettled([watching, stopped]);
      await kube.delete({ apiVersion: 'v1', kind: 'Namespace', name: objects });
      await stack.close();
    },
  };
}

/** Other cases share the worker, so it is only frozen, and only until the bridge has delivered the requests. */
async function freezeWorker(work: () => Promise<unknown>) {
  const { pids } = JSON.parse(await readFile(join(servers.dataDir, 'endpoints.json'), 'utf8')) as {
    pids: { worker: number };
  };
  process.kill(pids.worker, 'SIGSTOP');
  try {
    await work();
    await sleep(700);
  } finally {
    process.kill(pids.worker, 'SIGCONT');
  }
}

export async function readReport({ kube, namespace }: Stack, { metadata: { name, uid } }: DRPlanExecution) {
  const report = await poll(() =>
    kube.get<DRReport>({
      apiVersion: API_VERSION,
      kind: 'DRReport',
      namespace,
      name: `${name}-${uid.slice(0, 8)}`,
    }),
  );
  return JSON.parse(gunzipSync(Buffer.from(report!.spec.json.gzip, 'base64')).toString()) as RunReport;
}

/** Reads the objects of one case, as `drover backup` does for a whole cluster. */
export async function takeBackup({ stack: { kube, namespace }, executionsOf }: Bench, id: string) {
  const drplanexecutions = executionsOf(id);
  const plans = await Promise.all(
    [`${id}-n`, id].map((name) => kube.get({ apiVersion: API_VERSION, kind: 'DRPlan', namespace, name })),
  );
  const type = { apiVersion: 'v1', kind: 'Secret' };
  const secrets = (await kube.list(type, { namespace })).items.filter(({ metadata }) =>
    drplanexecutions.some((one) => one.metadata.uid === metadata.ownerReferences?.[0].uid),
  );
  return {
    drplanexecutions,
    'prior-state': secrets.map((secret) => ({ ...type, ...secret })),
    drplans: plans.filter(Boolean),
  };
}

/** Deletes the objects of one case, and restores the backup in their place. */
export async function replaceWithBackup(bench: Bench, id: string, backup: Record<string, object[]>) {
  const { kube, namespace } = bench.stack;
  const { drplans, ...others } = await takeBackup(bench, id);
  for (const {
    apiVersion,
    kind,
    metadata: { name },
  } of [...Object.values(others).flat(), ...drplans.toReversed()]) {
    const key = { apiVersion, kind, namespace, name };
    // Admission protects a run that is still in effect.
    await kube
      .patch(key, { metadata: { annotations: { [`${GROUP}/force-delete`]: 'true' } } }, { kind: 'merge' })
      .catch(() => undefined);
    await kube.delete(key);
    await poll(async () => (await kube.get(key)) === undefined);
  }
  const archive = {
    manifest: { takenAt: new Date().toISOString() },
    count: (category: string) => backup[category]?.length ?? 0,
    objects: (category: string) => backup[category] ?? [],
  };
  await restoreObjects({
    kube,
    archive,
    kinds: [{ kind: 'DRPlan', plural: 'drplans' }],
    now: () => new Date(),
    onProgress: () => undefined,
  });
}
