/**
 * The site is lost at each record of two more plans: one with a secret output, a command, a Service call, a script and a
 * finally stage, and one with a Subscription for each cluster. The kubelet is a stand-in, and Clusternet is simulated.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { DRPlanExecution } from '../../api/plan/types.js';
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { APPS, configMapManifest } from '../support/sites.js';
import { startStandInPod } from '../support/stand-in-pod.js';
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

const TOKEN = 'canary-0b64d1e9a7';
/** A start, and an intent and an outcome for each of five actions. */
const COMMANDS = listBoundaries('cmd', 11, [2, 3, 4, 5, 6, 7]);
/** A start, the list of clusters, and an intent and an outcome for each of two. */
const ROLLOUTS = listBoundaries('sub', 6, []);
const POD = { namespace: NAMESPACE, name: 'database' };

let recorder: Recorder;
let loss: SiteLoss;
let pod: ReturnType<typeof startStandInPod>;

async function createCommandPlan(site: Site, target: KubeClient, id: string) {
  await (pod ??= startStandInPod(target, POD, recorder.url));
  await target.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: id } });
  const token = '{{ .outputs.login.secrets.token }}';
  const request = (name: string) => ({ ...post(`${recorder.url}/${id}`, name), rollback: undefined });
  const exec = (name: string) => ({
    type: 'Exec',
    ...ON_TARGET,
    exec: { pod: POD, command: ['post', `/${id}/${name}`] },
  });
  const call = (name: string) => ({
    type: 'HTTP',
    ...ON_TARGET,
    http: { service: { ...POD, port: 80 }, method: 'POST', path: `/${id}/${name}`, body: token },
  });
  const script = { image: 'busybox', source: 'true', env: { TOKEN: token } };
  await site.create('DRWorkflow', id, {
    actions: [
      {
        name: 'login',
        type: 'HTTP',
        http: {
          method: 'POST',
          url: `${recorder.url}/${id}/login?echo=x-token`,
          headers: { 'X-Token': '{{ .secrets.token }}' },
        },
        secrets: { token: { secretKeyRef: { name: 'login', key: 'token' } } },
        secretOutputs: { token: 'response.body' },
        rollback: { http: request('undo-login').http },
      },
      { name: 'command', ...exec('command'), rollback: exec('undo-command') },
      { name: 'call', ...call('call'), rollback: call('undo-call') },
      { name: 'script', type: 'Job', ...ON_TARGET, job: { namespace: id, script, readOnly: true } },
    ],
  });
  await site.create('DRWorkflow', `${id}-close`, { actions: [request('close')] });
  await site.create('DRPlan', id, {
    stages: [
      { name: 'switch', workflows: [{ workflowRef: { name: id } }] },
      { name: 'close', finally: true, workflows: [{ workflowRef: { name: `${id}-close` } }] },
    ],
  });
}

function createRolloutPlan(site: Site, id: string) {
  const feeds = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'web', namespace: 'app-shop' }];
  const subscribers = [{ clusterAffinity: { matchExpressions: [{ key: 'site', operator: 'Exists' }] } }];
  const rollout = {
    name: 'rollout',
    type: 'Subscription',
    waitReady: true,
    clusterExecutionMode: 'PerCluster',
    maxConcurrentClusters: 1,
    timeout: '20m',
    subscription: { name: id, spec: { feeds, subscribers } },
  };
  return site.plan(id, [[rollout]]);
}

beforeAll(async () => {
  recorder = await startRecorder();
  const metadata = { name: 'login', namespace: NAMESPACE };
  loss = await loseSite([...COMMANDS, ...ROLLOUTS], {
    createPlans: (site, target, id) =>
      id.startsWith('cmd') ? createCommandPlan(site, target, id) : createRolloutPlan(site, id),
    async prepare({ kube }) {
      await kube.create({ apiVersion: 'v1', kind: 'Secret', metadata, stringData: { token: TOKEN } });
      await kube.create(configMapManifest('shop', 'web'));
    },
  });
}, 600_000);
afterAll(async () => {
  await (await pod)?.close();
  await Promise.all([destroySites(), recorder.close()]);
});

const countOf = (id: string, name: string) => recorder.of(`/${id}/${name}`).length;
const listUids = async (kube: KubeClient, apiVersion: string, kind: string, namespace: string, prefix = '') =>
  (await kube.list<KubeObject>({ apiVersion, kind }, { namespace })).items
    .filter(({ metadata }) => metadata.name.startsWith(prefix) && metadata.deletionTimestamp === undefined)
    .map(({ metadata }) => metadata.uid);

/** Does what an operator would: skips what has arrived, but logs in again, because the token is lost. */
function finishCommands(id: string, lost: DRPlanExecution) {
  if (lost.status.temporal === undefined) return loss.laptop.run(id);
  const doubts = actionsOf(lost)
    .filter(({ name, effect }) => effect === 'Unknown' && ['login', 'command', 'call'].includes(name))
    .map(({ name }) => name);
  const skipActions = doubts.filter((name) => name !== 'login' && countOf(id, name) > 0);
  const repeatActions = doubts.filter((name) => !skipActions.includes(name));
  const force = countOf(id, 'close') > 0;
  return loss.laptop.run(id, { ...continuing(lost.metadata.name), skipActions, repeatActions, force });
}

it.concurrent.for(COMMANDS)(
  'finishes and reverts commands after the loss of the site at $id [S10.2] [S10.6] [S11.11]',
  async (boundary, { expect }) => {
    const { id, isRevert } = boundary;
    const { laptop, target } = loss;
    const listJobs = () => listUids(target, 'batch/v1', 'Job', id);
    const [jobBefore] = await listJobs();
    const lost = await laptop.get(lostRunOf(boundary));
    const last = isRevert ? await laptop.get(`${id}-first`) : await finishCommands(id, lost);
    expect(last.status.phase, last.status.message).toBe('Succeeded');
    expect([countOf(id, 'command'), countOf(id, 'call')]).toEqual([1, 1]);
    expect([countOf(id, 'login'), recorder.effects(`/${id}/login`)]).toEqual([id === 'cmdrun3' ? 2 : 1, 1]);
    expect(countOf(id, 'close')).toBe(id === 'cmdrun11' ? 2 : 1);
    if (!isRevert) expect(await listJobs()).toEqual([jobBefore ?? expect.any(String)]);

    // Nothing can find out whether a command has run, so the operator skips the one in doubt.
    const skipActions = id === 'cmdundo7' ? ['command'] : [];
    if (id === 'cmdundo7') expect(loss.takeover.out).toMatch(/cmdundo7-back .*\n.* in doubt: .*command/);
    const revert = await laptop.run(id, { ...reverting(last.metadata.name), skipActions, reason: 'checked' });
    expect(revert.status.phase, JSON.stringify(actionsOf(revert))).toBe('Succeeded');
    // In cmdrun5, nobody saw the command end, and a skip does not prove that it has.
    const isFull = skipActions.length === 0 && id !== 'cmdrun5';
    expect(conditionOf(revert, 'FullyReverted')).toBe(isFull ? 'True' : 'False');
    expect(await listJobs()).toEqual([]);
    expect(countOf(id, 'undo-command')).toBe(1);
    for (const name of ['undo-call', 'undo-login']) expect(recorder.effects(`/${id}/${name}`), name).toBe(1);
    const calls = [...recorder.of(`/${id}/call`), ...recorder.of(`/${id}/undo-call`)];
    expect(new Set(calls.map(({ body }) => body))).toEqual(new Set([`x-token: ${TOKEN}`]));
    expect(JSON.stringify([lost, last, revert])).not.toContain(TOKEN);
  },
);

it.concurrent.for(ROLLOUTS)(
  'repeats a rollout from the lost cluster only on request, at $id [S10.6] [S10.7]',
  async (boundary, { expect }) => {
    const { id, heldAt } = boundary;
    const { laptop } = loss;
    const listSubscriptions = () => listUids(laptop.kube, APPS, 'Subscription', NAMESPACE, `${id}--`);
    const hasBegun = heldAt > 3;
    const spec = heldAt === 1 ? {} : continuing(lostRunOf(boundary));
    if (hasBegun) await expect(laptop.start(id, spec)).rejects.toThrow('taken effect in cluster');
    const consent = heldAt > 1 && { inThisCluster: true, ...(hasBegun && { repeatActions: ['rollout'] }) };
    const last = await laptop.run(id, { ...spec, ...consent });
    expect(last.status.phase, last.status.message).toBe('Succeeded');
    expect(await listSubscriptions()).toHaveLength(2);

    const revert = await laptop.run(id, reverting(last.metadata.name));
    expect(await listSubscriptions()).toEqual([]);
    expect([conditionOf(revert, 'FullyReverted'), actionsOf(revert)[0].reason]).toEqual(
      hasBegun ? ['False', 'LeftInOtherCluster'] : ['True', undefined],
    );
  },
);

it('leaves no secret output readable in the bucket [S10.1] [S11.11]', async () => {
  const { names, text } = await readBucket(loss.bucket);
  expect(names.filter((name) => name.includes('/prior-state/')).length).toBeGreaterThan(COMMANDS.length / 2);
  for (const form of [TOKEN, btoa(TOKEN)]) expect(text.includes(form), form).toBe(false);
});
