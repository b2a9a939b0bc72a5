/** The site is lost at each record of a plan with writes, requests, a Job and a nested plan. Results are read at the targets. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { API_VERSION } from '../../api/core/group.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { actionsOf } from '../support/action-statuses.js';
import {
  listBoundaries,
  loseSite,
  lostRunOf,
  ON_TARGET,
  readBucket,
  type SiteLoss,
} from './support/site-loss.js';
import {
  conditionOf,
  continuing,
  destroySites,
  NAMESPACE,
  post,
  reverting,
  type Site,
} from './support/sites.js';

const CANARY = 'canary-7f3a91c2e5';
/** A start, an intent and an outcome for each of eight actions, and the start of the nested run. */
const CASES = listBoundaries('', 18, [1, 2, 3, 6, 7, 13, 16, 18]);
const REQUESTS = ['promote', 'inner', 'route'];

let recorder: Recorder;
let bucket: SiteLoss['bucket'];
let target: KubeClient;
let laptop: Site;
let takeover: SiteLoss['takeover'];

const secret = (name: string, value?: string) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name, namespace: NAMESPACE },
  stringData: value && { value },
});
const write = (id: string, operation: string) => ({
  name: operation.toLowerCase(),
  type: 'KubernetesResource',
  ...ON_TARGET,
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

async function createPlans(site: Site, cluster: KubeClient, id: string) {
  const base = `${recorder.url}/${id}`;
  const template = {
    spec: {
      template: { spec: { restartPolicy: 'Never', containers: [{ name: 'work', image: 'busybox' }] } },
    },
  };
  await cluster.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: id } });
  for (const name of ['apply', 'delete']) await cluster.create(secret(`${id}-${name}`, CANARY));
  await site.plan(`${id}-inner`, [[post(base, 'inner')]]);
  await site.plan(id, [
    [write(id, 'Apply'), write(id, 'Create'), write(id, 'Delete')],
    [
      post(base, 'promote', 'body=b'),
      { name: 'job', type: 'Job', ...ON_TARGET, job: { namespace: id, template, readOnly: true } },
      { name: 'nested', type: 'Plan', plan: { name: `${id}-inner` } },
      post(base, 'route', 'to={{ .outputs.promote.httpResponse.body | default "unknown" }}'),
    ],
  ]);
}

beforeAll(async () => {
  recorder = await startRecorder();
  ({ bucket, target, laptop, takeover } = await loseSite(CASES, { createPlans }));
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
  async (boundary, { expect }) => {
    const { id, isRevert, heldAt } = boundary;
    const lost = await laptop.get(lostRunOf(boundary));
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
  const { names, text: all } = await readBucket(bucket);
  expect(names.filter((name) => name.includes('/prior-state/')).length).toBeGreaterThan(CASES.length);
  const sealKeys = Object.values(
    JSON.parse(await readFile(join(laptop.dataDir, 'data/seal-ring.json'), 'utf8')) as Record<string, string>,
  );
  for (const text of [CANARY, btoa(CANARY), 'promote', 'apiVersion', ...sealKeys])
    expect(all.includes(text), text).toBe(false);
});
