/**
 * One copy of a plan is held at each record of its run and of its revert. The site is then destroyed once, and a laptop
 * takes over. Results are read from the target cluster and from the receiver of the requests.
 */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { API_VERSION } from '../../api/core/group.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import { up } from '../../local/index.js';
import { startJournalBucket, type JournalBucket } from '../../local/journal-bucket.js';
import { destroyEnvironment } from '../../local/lose-site.js';
import { openLocalCluster } from '../../local/open-cluster.js';
import { objectRecordId } from '../../runtime/journal/names.js';
import type { RunRecord } from '../../workflows/plan/contract/journal.js';
import { droverIn, type CliResult } from '../support/drover-in.js';
import { poll } from '../support/poll.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { startBucketGate } from './support/bucket-gate.js';
import {
  actionsOf,
  conditionOf,
  continuing,
  createFolder,
  destroySites,
  NAMESPACE,
  openSite,
  post,
  reverting,
  startSite,
  type Site,
} from './support/sites.js';

const CANARY = 'canary-7f3a91c2e5';
/** A start, an intent and an outcome for each of eight actions, and the start of the nested run. */
const RECORDS = 18;
const CASES = [
  ...Array.from({ length: RECORDS }, (_, index) => ({
    id: `run${index + 1}`,
    heldAt: index + 1,
    isRevert: false,
  })),
  ...[1, 2, 3, 6, 7, 13, 16, 18].map((heldAt) => ({ id: `undo${heldAt}`, heldAt, isRevert: true })),
];
const REQUESTS = ['promote', 'inner', 'route'];

let bucket: JournalBucket;
let recorder: Recorder;
let target: KubeClient;
let laptop: Site;
let takeover: CliResult;

const onTarget = { target: { kubeconfigSecretRef: { name: 'target' } } };
const secret = (name: string, value?: string) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name, namespace: NAMESPACE },
  stringData: value && { value },
});
const write = (id: string, operation: string) => ({
  name: operation.toLowerCase(),
  type: 'KubernetesResource',
  ...onTarget,
  resource: {
    operation,
    manifest: JSON.stringify(
      secret(`${id}-${operation.toLowerCase()}`, operation === 'Delete' ? undefined : 'after'),
    ),
  },
});
const readValues = (id: string) =>
  Promise.all(
    ['apply', 'create', 'delete'].map(async (name) => {
      const found = await target.get<{ data: { value: string } }>({
        apiVersion: 'v1',
        kind: 'Secret',
        namespace: NAMESPACE,
        name: `${id}-${name}`,
      });
      return found && atob(found.data.value);
    }),
  );
const listJobs = async (id: string) =>
  (await target.list<KubeObject>({ apiVersion: 'batch/v1', kind: 'Job' }, { namespace: id })).items;

async function createPlans(site: Site, id: string) {
  const base = `${recorder.url}/${id}`;
  const template = {
    spec: {
      template: { spec: { restartPolicy: 'Never', containers: [{ name: 'work', image: 'busybox' }] } },
    },
  };
  await target.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: id } });
  for (const name of ['apply', 'delete']) await target.create(secret(`${id}-${name}`, CANARY));
  await site.plan(`${id}-inner`, [[post(base, 'inner')]]);
  await site.plan(id, [
    [write(id, 'Apply'), write(id, 'Create'), write(id, 'Delete')],
    [
      post(base, 'promote', 'body=b'),
      { name: 'job', type: 'Job', ...onTarget, job: { namespace: id, template } },
      { name: 'nested', type: 'Plan', plan: { name: `${id}-inner` } },
      post(base, 'route', 'to={{ .outputs.promote.httpResponse.body | default "unknown" }}'),
    ],
  ]);
}

/** Returns the cases that have reached their boundary. The status of every other pair of them is never copied. */
function holdRuns(gate: Awaited<ReturnType<typeof startBucketGate>>): Set<string> {
  const held = new Set<string>();
  const seen = new Map(CASES.map(({ id }) => [id, [] as string[]]));
  const nameOf = ({ id, isRevert }: (typeof CASES)[number]) => `${id}-${isRevert ? 'back' : 'first'}`;
  const stale = CASES.filter(({ heldAt }) => heldAt % 4 < 2).map((one) =>
    objectRecordId({ namespace: NAMESPACE, name: nameOf(one) }),
  );
  gate.decide = ({ method, name, record }) => {
    if (stale.some((id) => name.includes(`/drplanexecutions/${id}`)))
      return method === 'DELETE' || (record as DRPlanExecution).status?.temporal ? 'drop' : 'pass';
    const run = record as RunRecord;
    const own =
      name.includes('/attempts/') &&
      CASES.find((one) => run?.execution.startsWith(`${NAMESPACE}/${nameOf(one)}`));
    if (!own) return 'pass';
    const step = JSON.stringify([run.execution, run.kind, 'at' in run && run.at]);
    if (!seen.get(own.id).includes(step)) seen.get(own.id).push(step);
    if (seen.get(own.id).indexOf(step) + 1 < own.heldAt) return 'pass';
    held.add(own.id);
    return 'silent';
  };
  return held;
}

beforeAll(async () => {
  [bucket, recorder] = await Promise.all([startJournalBucket(await createFolder()), startRecorder()]);
  const gate = await startBucketGate(bucket);
  const held = holdRuns(gate);
  const { kubeconfig } = await up({
    dataDir: await createFolder(),
    ephemeral: true,
    progress: () => undefined,
  });
  target = await openLocalCluster(kubeconfig);
  const credentials = { ...secret('target'), stringData: { kubeconfig: await readFile(kubeconfig, 'utf8') } };
  const first = await startSite({ ...gate.env, DROVER_JOURNAL_MODE: 'Required' });
  await first.kube.create(credentials);
  await Promise.all(
    CASES.map(async ({ id, isRevert }) => {
      await createPlans(first, id);
      const name = await first.start(id, {}, `${id}-first`);
      if (isRevert && (await first.ended(name))) await first.start(id, reverting(name), `${id}-back`);
    }),
  );
  await poll(
    () => CASES.filter(({ id }) => !held.has(id)),
    (left) => left.length === 0,
  );
  await destroyEnvironment(first.dataDir);
  gate.close();

  const dataDir = await createFolder();
  await droverIn(dataDir, 'up', '--ephemeral', '--no-console');
  laptop = await openSite(dataDir);
  await laptop.kube.create(credentials);
  const { DROVER_JOURNAL_URL: url, DROVER_JOURNAL_KEYS: keys, DROVER_JOURNAL_CREDENTIALS: s3 } = bucket.env;
  takeover = await laptop.cli(
    'takeover',
    '--yes',
    '--journal-url',
    url,
    '--journal-keys',
    keys,
    '--journal-credentials',
    s3,
  );
  if (takeover.code !== 0) throw new Error(takeover.err);
}, 600_000);
afterAll(() => Promise.all([destroySites(), recorder.close()]));

/** Does what an operator would: checks at the receiver whether each request in doubt has arrived. */
function decideAndContinue(id: string, run: DRPlanExecution) {
  const doubts = actionsOf(run)
    .filter(({ type, effect }) => type === 'HTTP' && effect === 'Unknown')
    .map(({ name }) => name);
  const skipActions = doubts.filter((name) => recorder.of(`/${id}/${name}`).length > 0);
  return laptop.run(run.spec.planRef, {
    ...continuing(run.metadata.name),
    skipActions,
    repeatActions: doubts.filter((name) => !skipActions.includes(name)),
  });
}

async function finishRun(id: string): Promise<DRPlanExecution> {
  const lost = await laptop.get(`${id}-first`);
  if (lost.status.temporal === undefined) return laptop.run(id);
  const { items } = await laptop.kube.list<DRPlanExecution>({
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
  });
  const nested = items.find(
    (one) => one.spec.planRef === `${id}-inner` && actionsOf(one)[0]?.effect === 'Unknown',
  );
  if (nested !== undefined) await decideAndContinue(id, nested);
  return decideAndContinue(id, lost);
}

it.concurrent.for(CASES)(
  'finishes and reverts after the loss of the site at $id [S10.2] [S10.6]',
  async ({ id, isRevert, heldAt }, { expect }) => {
    const lost = await laptop.get(`${id}-${isRevert ? 'back' : 'first'}`);
    expect(lost.status.reason).toBe(heldAt === 1 ? 'RestoredCopy' : 'SiteLost');
    expect(actionsOf(lost).filter(({ phase }) => phase === 'Failed').length).toBeLessThan(2);
    const jobsBefore = (await listJobs(id)).map(({ metadata }) => metadata.uid);
    const last = isRevert ? await laptop.get(`${id}-first`) : await finishRun(id);
    expect(last.status.phase, last.status.message).toBe('Succeeded');
    expect(REQUESTS.map((name) => recorder.of(`/${id}/${name}`).length)).toEqual([1, 1, 1]);
    expect(recorder.of(`/${id}/route`)[0].query).toBe(id === 'run9' ? '?to=unknown' : '?to=b');
    if (!isRevert) {
      expect(await readValues(id)).toEqual(['after', 'after', undefined]);
      expect((await listJobs(id)).map(({ metadata }) => metadata.uid)).toEqual([
        jobsBefore[0] ?? expect.any(String),
      ]);
    }
    expect((await laptop.getPlan(id)).status.phase).toBe('Executed');

    const revert = await laptop.run(id, reverting(last.metadata.name));
    expect(conditionOf(revert, 'FullyReverted'), JSON.stringify(actionsOf(revert))).toBe('True');
    expect(await readValues(id)).toEqual([CANARY, undefined, CANARY]);
    expect(await listJobs(id)).toEqual([]);
    // Only an undo whose outcome was lost is sent again, and with the same key.
    const again = { undo3: 'route', undo7: 'inner' }[id];
    for (const name of REQUESTS) {
      expect(recorder.of(`/${id}/undo-${name}`), name).toHaveLength(name === again ? 2 : 1);
      expect(recorder.effects(`/${id}/undo-${name}`)).toBe(1);
    }
    expect((await laptop.getPlan(id)).status.phase).toBe('Ready');
  },
);

it('prints the doubts and the commands of each interrupted run', () => {
  expect(takeover.out).toMatch(
    /run9-first .*3 of 7 actions succeeded\n +in doubt: 1\/0\/0 \(s1\/run9-1\/promote\)\n +(?:npx )?drover continue run9-first -n default.*\n +(?:npx )?drover revert run9-first/,
  );
  expect(takeover.out).toContain('drover revert undo6-first');
  expect(takeover.err).not.toContain('BestEffort');
});

it('leaves nothing readable in the bucket [S10.1]', async () => {
  const files = (await readdir(bucket.folder, { recursive: true })).filter(
    (name) => name.split('/').length === 3,
  );
  expect(files.filter((name) => name.includes('/prior-state/')).length).toBeGreaterThan(CASES.length);
  // The laptop's bridge may just have replaced a record.
  const contents = await Promise.all(
    files.map((name) => readFile(join(bucket.folder, name), 'latin1').catch(() => '')),
  );
  const sealKeys = Object.values(
    JSON.parse(await readFile(join(laptop.dataDir, 'data/seal-ring.json'), 'utf8')) as Record<string, string>,
  );
  const all = [...files, ...contents].join('\n');
  for (const text of [CANARY, btoa(CANARY), 'promote', 'apiVersion', ...sealKeys])
    expect(all.includes(text), text).toBe(false);
});
