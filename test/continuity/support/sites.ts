/** Whole installations with the shipped RBAC, which share a bucket. */
import { mkdtemp, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { API_VERSION } from '../../../api/core/group.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { readJournalState } from '../../../shared/records/journal-state.js';
import { applyObject } from '../../../local/apply.js';
import type { JournalBucket } from '../../../local/journal-bucket.js';
import { destroyEnvironment } from '../../../local/lose-site.js';
import { openLocalCluster } from '../../../local/open-cluster.js';
import { openS3Bucket } from '../../../runtime/s3/bucket.js';
import { droverIn } from '../../support/drover-in.js';
import { poll } from '../../support/poll.js';
import { upWithShippedRbac } from '../../support/shipped-rbac.js';
import { unique } from '../../support/unique.js';

export const NAMESPACE = 'default';
export type Site = Awaited<ReturnType<typeof openSite>>;

const folders: string[] = [];
export async function createFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'drover-site-'));
  folders.push(folder);
  return folder;
}
export const destroySites = () => Promise.all(folders.splice(0).map(destroyEnvironment));

/** With `dataDir`, it applies other settings to a site that runs. */
export async function startSite(
  env: Record<string, string>,
  dataDir?: string,
  ephemeral = true,
): Promise<Site> {
  const component = (name: string) => ({ command: process.execPath, args: [`dist/programs/${name}.js`] });
  dataDir ??= await createFolder();
  await upWithShippedRbac({
    dataDir,
    ephemeral,
    crdDir: 'deploy/crds',
    env: { ...process.env, ...env },
    bridge: component('crd-bridge'),
    worker: component('worker'),
    progress: () => undefined,
  });
  const site = await openSite(dataDir);
  await applyObject(site.kube, {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'RoleBinding',
    metadata: { name: 'drover-bridge-journal', namespace: NAMESPACE },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'drover-bridge-journal' },
    subjects: [{ kind: 'ServiceAccount', name: 'drover-bridge', namespace: 'drover-system' }],
  });
  await poll(site.state, ({ report }) => report);
  return site;
}

export async function openSite(dataDir: string) {
  const kube = await openLocalCluster(join(dataDir, 'kubeconfig'));
  const key = (kind: string, name: string) => ({ apiVersion: API_VERSION, kind, namespace: NAMESPACE, name });
  const create = (kind: string, name: string, spec: object) =>
    kube.create({ apiVersion: API_VERSION, kind, metadata: { name, namespace: NAMESPACE }, spec });
  const get = (name: string) => kube.get<DRPlanExecution>(key('DRPlanExecution', name));
  const ended = (name: string) =>
    poll(
      () => get(name),
      (run) => isTerminalExecution(run?.status?.phase),
    );
  const start = async (plan: string, spec = {}, name = unique(plan)) =>
    (await create('DRPlanExecution', name, { planRef: plan, operationType: 'Execute', ...spec })).metadata
      .name;
  return {
    dataDir,
    kube,
    create,
    get,
    ended,
    start,
    run: async (plan: string, spec = {}) => ended(await start(plan, spec)),
    cli: (...args: string[]) => droverIn(dataDir, ...args),
    state: () => readJournalState(kube, 'drover-system'),
    getPlan: (name: string) => kube.get<DRPlan>(key('DRPlan', name)),
    /** Each list of actions is a stage. */
    async plan(name: string, stages: object[][], spec = {}) {
      for (const [index, actions] of stages.entries())
        await create('DRWorkflow', `${name}-${index}`, { actions });
      await create('DRPlan', name, {
        stages: stages.map((_, index) => ({
          name: `s${index}`,
          workflows: [{ workflowRef: { name: `${name}-${index}` } }],
        })),
        ...spec,
      });
    },
  };
}

export async function takeOver(site: Site, ...flags: string[]) {
  const result = await site.cli('takeover', '--yes', ...flags);
  if (result.code !== 0) throw new Error(result.err);
  return result;
}

export const conditionOf = (run: DRPlanExecution | undefined, wanted: string) =>
  run?.status?.conditions?.find(({ type }) => type === wanted)?.status;
export const reverting = (name: string) => ({ operationType: 'Revert', revertExecutionRef: name });
export const continuing = (name: string) => ({ continueExecutionRef: name, reason: 'checked' });

/** In mode BestEffort, the steps after the last record may have run. This accepts those that a refusal names. */
export async function revertPastDoubts(site: Site, plan: string, name: string) {
  const first = await site.run(plan, reverting(name));
  const accept = first.status?.unaccepted ?? [];
  const revert =
    first.status?.reason === 'NoRollback' ? await site.run(plan, { ...reverting(name), accept }) : first;
  return { revert, accepted: accept.map((entry) => entry.split('/').at(-1)) };
}

export const post = (base: string, name: string, query = '') => ({
  name,
  type: 'HTTP',
  timeout: '20m',
  retryPolicy: { limit: 0 },
  http: { method: 'POST', url: `${base}/${name}?${query}` },
  rollback: { http: { method: 'POST', url: `${base}/undo-${name}` } },
});

/** rclone does not serve a file that was changed in its folder after it had read it. */
export async function replaceRecord(bucket: JournalBucket, name: string, body: Buffer) {
  const { DROVER_JOURNAL_URL: url, DROVER_JOURNAL_CREDENTIALS: credentials } = bucket.env;
  const s3 = await openS3Bucket(
    { endpoint: new URL(url).origin, name: 'journal', region: 'us-east-1' },
    {
      accessKeyId: 'drover',
      secretAccessKey: await readFile(join(credentials, 'AWS_SECRET_ACCESS_KEY'), 'utf8'),
    },
  );
  const signal = AbortSignal.timeout(30_000);
  await s3.remove(name, signal);
  await s3.put(name, { body, contentType: 'application/octet-stream' }, signal);
  s3.close();
}
