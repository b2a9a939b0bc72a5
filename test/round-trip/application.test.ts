/** A DRApplication over two real clusters, with only the permissions that its plans derive. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { API_VERSION, GROUP, LABELS } from '../../api/core/group.js';
import { APPLICATION_TYPE } from '../../api/plan/application/names.js';
import { buildMoveDefinitions } from '../../api/plan/application/plans.js';
import type { DRApplication } from '../../api/plan/application/schema.js';
import { createClient } from '../../client/api/index.js';
import { grant } from '../support/accounts.js';
import { servers } from '../support/servers.js';
import { condition, openStack, poll, unique, type Stack } from '../support/stack.js';
import { approveToEnd, cronJob, readState, startSites, workload, type Sites } from './support.js';

let sites: Sites;
const stacks: Stack[] = [];
beforeAll(async () => {
  sites = await startSites();
});
afterAll(() => Promise.all([sites.close(), ...stacks.map((stack) => stack.close())]));

const MERGE = { kind: 'merge' } as const;
const deployment = (namespace: string, name: string) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  namespace,
  name,
});

async function succeed(...args: string[]): Promise<string> {
  const { code, out, err } = await sites.cli(...args);
  expect(code, `${args.join(' ')}: ${out}${err}`).toBe(0);
  return out;
}

/** Deploys `web` to both sites and grants the access. The application itself is not created yet. */
async function prepare(spec: object = { traffic: [] }) {
  const stack = await openStack('apps', { rbac: 'none' });
  stacks.push(stack);
  const { namespace, kube } = stack;
  const app = unique('shop');
  const deploy = async (name: string, a: number, b: number) => {
    await sites.a.create(workload('Deployment', app, name, a));
    await sites.b.create(workload('Deployment', app, name, b));
  };
  for (const site of [sites.a, sites.b])
    await site.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: app } });
  await deploy('web', 2, 0);
  const approver = await succeed('kubectl', 'auth', 'whoami', '-o', 'jsonpath={.status.userInfo.username}');
  const application = {
    ...APPLICATION_TYPE,
    metadata: { name: 'shop', namespace },
    spec: {
      serviceAccountName: 'dr',
      namespaces: [app],
      sites: ['site-a', 'site-b'],
      approvers: { users: [approver.trim()] },
      ...spec,
    },
  };
  const dir = join(sites.folder, app);
  const { plans, workflows } = buildMoveDefinitions(application);
  await mkdir(dir);
  await writeFile(
    join(dir, 'plans.yaml'),
    [...workflows, ...plans].map((one) => JSON.stringify(one)).join('\n---\n'),
  );
  await kube.create({ apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'dr', namespace } });
  await stack.apply(await succeed('rbac', dir, '-n', namespace));
  for (const site of ['site-a', 'site-b'])
    await succeed('join', site, '--from-context', site, '-f', dir, '--yes');
  const key = { ...APPLICATION_TYPE, namespace, name: 'shop' };
  const awaitReason = (reason: string, name = 'shop') =>
    poll(
      () => kube.get<DRApplication>({ ...key, name }),
      (now) =>
        condition(now, 'Ready')?.reason === reason &&
        condition(now, 'Ready').observedGeneration === now.metadata.generation,
    );
  const end = async (to: string, more = {}) =>
    approveToEnd(stack, await stack.execute(`shop-to-${to}`, more));
  return {
    stack,
    app,
    application,
    key,
    deploy,
    awaitReason,
    end,
    readStates: () => Promise.all([sites.a, sites.b].map((site) => readState(site, app))),
    run: async (to: string, more = {}) => {
      const ended = await end(to, more);
      expect(ended.status.phase, ended.status.message).toBe('Succeeded');
      return ended;
    },
  };
}

describe.concurrent('an application', { timeout: 400_000 }, () => {
  it('moves what runs now, there and back, and refuses a gap [O13.1] [O13.4] [O13.5] [O13.6] [O13.7] [O13.8]', async ({
    expect,
  }) => {
    const data = [{ name: 'files', covers: ['PersistentVolumeClaim/files'] }];
    const { stack, app, application, key, deploy, awaitReason, end, run, readStates } = await prepare({
      data,
    });
    await sites.a.create(cronJob(app, 'report', false));
    await sites.b.create(cronJob(app, 'report', true));
    await stack.create(application);
    expect((await awaitReason('ChecksPassed')).status).toMatchObject({
      activeSite: 'site-a',
      inventory: { workloads: [{ replicas: 2 }] },
    });
    expect((await end('site-a')).status.reason).toBe('AlreadyAtSite');

    // No periodic survey has seen this release.
    await sites.a.create(workload('Deployment', app, 'payments', 1));
    await sites.a.patch(deployment(app, 'web'), { spec: { replicas: 3 } }, MERGE);
    expect((await end('site-b')).status).toMatchObject({
      reason: 'PlanNotReady',
      unaccepted: [`PlanNotReady:shop-to-site-b/${app}/Deployment/payments`],
    });
    await sites.b.create(workload('Deployment', app, 'payments', 0));
    const moving = await stack.execute('shop-to-site-b');
    await stack.until(moving, ({ status }) => status?.waitingFor === 'Approval');
    await expect(stack.kube.delete(key)).rejects.toThrow(/is moving/);
    const moved = await approveToEnd(stack, moving);
    expect(moved.status.phase, moved.status.message).toBe('Succeeded');
    const [live, idle] = [
      { web: 3, payments: 1, report: true },
      { web: 0, payments: 0, report: false },
    ];
    expect(await readStates()).toEqual([idle, live]);
    expect((await stack.ended(await stack.revert(moved))).status.message).toContain(
      'fail back instead: drover run shop-to-site-a',
    );
    expect((await awaitReason('ChecksPassed')).status).toMatchObject({
      activeSite: 'site-b',
      inventory: { site: 'site-b' },
    });

    await deploy('search', 0, 2);
    await sites.b.patch(deployment(app, 'payments'), { spec: { replicas: 0 } }, MERGE);
    const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    await sites.b.create({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { namespace: app, name: 'stray' },
      spec: claim,
    });
    const { unaccepted: accept } = (await end('site-a')).status;
    expect(accept).toEqual([`PlanNotReady:shop-to-site-a/${app}/PersistentVolumeClaim/stray`]);
    await run('site-a', { accept });
    expect(await readStates()).toEqual([
      { ...live, payments: 0, search: 2 },
      { ...idle, search: 0 },
    ]);
    await awaitReason('HasGaps');
    expect(await succeed('get', 'drapp', '-n', stack.namespace)).toMatch(/shop +site-a +False +HasGaps/);
    expect(await succeed('describe', 'drapp/shop', '-n', stack.namespace)).toContain(
      `${app}/Deployment/search`,
    );
  });

  it('leaves an unfinished move in either direction, and reverts one without data [O13.6] [O13.7]', async ({
    expect,
  }) => {
    const { stack, application, awaitReason, run, readStates } = await prepare({});
    await stack.create(application);
    await awaitReason('ChecksPassed');
    const cancelAtTraffic = async (to: string) => {
      const half = await stack.execute(`shop-to-${to}`);
      await stack.until(half, ({ status }) => status?.waitingFor === 'Approval');
      await succeed('cancel', half.metadata.name, '--yes', '-n', stack.namespace);
      await stack.ended(half);
      expect((await awaitReason('MoveUnfinished')).status.activeSite).toBe(to);
      return half;
    };
    const reverted = await stack.ended(await stack.revert(await cancelAtTraffic('site-b')));
    expect(reverted.status.phase, reverted.status.message).toBe('Succeeded');
    expect((await awaitReason('ChecksPassed')).status.activeSite).toBe('site-a');

    await run('site-b');
    await cancelAtTraffic('site-a');
    // The plan is still Executed.
    await run('site-b');
    expect(await readStates()).toEqual([{ web: 0 }, { web: 2 }]);
  });

  it('fails an Emergency run for a missing twin only after the traffic has moved [S18.3] [S18.6]', async ({
    expect,
  }) => {
    const data = [{ name: 'cache', covers: ['Pod/cache'], disposable: true }];
    const { stack, app, application, key, end, readStates } = await prepare({ data });
    const spec = { containers: [{ name: 'main', image: 'cache:1' }] };
    await sites.a.create({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { namespace: app, name: 'cache' },
      spec,
    });
    await sites.a.create(workload('Deployment', app, 'payments', 1));
    await stack.create(application);
    await poll(
      () => stack.kube.get<DRApplication>(key),
      ({ status }: DRApplication) =>
        status?.inventory?.workloads.length === 2 && status.observedGeneration === 1,
    );
    const { status } = await end('site-b', { runMode: 'Emergency' });
    expect(status).toMatchObject({ phase: 'Failed', reason: 'RecoveryUndone' });
    expect(status.message).toContain('payments');
    expect(new Set(status.stageStatuses.map(({ phase }) => phase))).toEqual(new Set(['Succeeded']));
    expect(await readStates()).toEqual([{ web: 0, payments: 0 }, { web: 2 }]);
  });

  it('grants nothing, owns and adopts its plans, and takes them along unless they are in effect [O13.2] [O13.3] [O13.9]', async ({
    expect,
  }) => {
    const { stack, app, application, key, awaitReason, run, readStates } = await prepare();
    const { kube, namespace } = stack;
    const plan = (name: string) => ({ apiVersion: API_VERSION, kind: 'DRPlan', namespace, name });
    const [user, subject] = [kube.as({ user: 'eve' }), { kind: 'User', name: 'eve' } as const];
    const allow = (name: string, group: string, resource: string, verb: string) =>
      grant(
        kube,
        { namespace, name },
        [{ apiGroups: [group], resources: [resource], verbs: [verb] }],
        subject,
      );
    const tryCreate = (object: object) => user.create(object, { dryRun: true }).then(() => 'allowed', String);
    await allow('create', GROUP, 'drapplications', 'create');
    await poll(
      () => tryCreate(application),
      (answer) => answer.includes('may not use service account'),
    );
    await allow('use', '', 'serviceaccounts', 'use');
    const traffic = [{ name: 'dns', workflowRef: { namespace: 'default', name: 'dns' } }];
    await poll(
      () => tryCreate({ ...application, spec: { ...application.spec, traffic } }),
      (answer) => answer.includes('may not read workflow'),
    );
    expect(await tryCreate(application)).toBe('allowed');

    const actions = [{ name: 'wait', type: 'Wait', wait: { duration: '1ms' } }];
    await stack.simplePlan('shop-to-site-b', actions, { plan: { serviceAccountName: 'dr' } });
    await stack.create(application);
    await awaitReason('NameTaken');
    const generated = {
      reversedBy: ['shop-to-site-a'],
      readiness: { protects: { namespace: app, to: { kubeconfigSecretRef: { name: 'site-b' } } } },
    };
    await kube.delete(key);
    const { uid } = (await kube.patch(plan('shop-to-site-b'), { spec: generated }, MERGE)).metadata;
    await poll(
      () => tryCreate(application),
      (answer) => answer.includes('would adopt'),
    );
    await stack.create(application);
    await awaitReason('ChecksPassed');
    expect((await stack.getPlan('shop-to-site-b')).metadata).toMatchObject({
      uid,
      labels: { [LABELS.application]: 'shop' },
    });
    await expect(kube.patch(plan('shop-to-site-b'), { spec: { historyLimit: 1 } }, MERGE)).rejects.toThrow(
      /belongs to DRApplication/,
    );
    await expect(kube.delete(plan('shop-to-site-b'))).rejects.toThrow(/belongs to DRApplication/);
    await expect(kube.patch(key, { spec: { sites: ['site-a', 'site-c'] } }, MERGE)).rejects.toThrow(
      /cannot be changed/,
    );

    const createOther = (name: string, spec = {}) =>
      stack.create({ ...application, metadata: { name, namespace }, spec: { ...application.spec, ...spec } });
    await createOther('twin');
    await createOther('typo', { namespaces: ['other'], sites: ['site-a', 'site-c'] });
    await awaitReason('NamespaceClaimed', 'twin');
    expect(condition(await awaitReason('SiteUnreachable', 'typo'), 'Ready').message).toContain(
      'site-c cannot be read',
    );
    expect((await stack.ended(await stack.execute('twin-to-site-b'))).status.reason).toBe('NamespaceClaimed');
    await kube.delete({ ...key, name: 'twin' });
    await poll(async () => (await kube.get(plan('twin-to-site-b'))) === undefined);

    await run('site-b');
    const { status }: { status?: { inventory?: object } } = await awaitReason('ChecksPassed');
    const file = join(sites.folder, `${app}.backup`);
    await succeed('backup', file, '--without-secrets');
    await kube.delete(key);
    await kube.delete({ ...key, name: 'typo' });
    await poll(async () => (await kube.get(plan('typo-to-site-a'))) === undefined);
    expect((await stack.getPlan('shop-to-site-b')).status.phase).toBe('Executed');
    expect((await stack.ended(await stack.execute('shop-to-site-b'))).status.reason).toBe('PlanExecuted');
    expect(await readStates()).toEqual([{ web: 0 }, { web: 2 }]);

    // Without the backup, nothing would show what the application has run.
    await sites.b.patch(deployment(app, 'web'), { spec: { replicas: 0 } }, MERGE);
    await succeed('restore', file, '--merge', '--yes');
    expect((await awaitReason('RunsNowhere')).status).toMatchObject({
      activeSite: 'site-b',
      inventory: status.inventory,
    });
  });
});

it(
  'fails over from a dead site with the last inventory, stops it on its return, and fails back [O13.5] [O13.6] [O13.7]',
  { timeout: 400_000 },
  async () => {
    const { stack, app, application, deploy, awaitReason, run, readStates } = await prepare();
    await deploy('api', 3, 0);
    await stack.create(application);
    await awaitReason('ChecksPassed');
    const client = createClient({ kubeconfig: servers.kubeconfig, namespace: stack.namespace });
    await sites.a.delete(deployment(app, 'api'));
    await succeed('ready', 'shop-to-site-b', '--now', '-n', stack.namespace);
    await poll(async () => (await awaitReason('ChecksPassed')).status.held);

    await sites.stop('site-a');
    try {
      const failover = await client.wait(await client.failover('shop', 'site-b', { runMode: 'Emergency' }));
      expect(failover.phase, failover.message).toBe('Succeeded');
      expect(await readState(sites.b, app)).toEqual({ web: 2, api: 3 });
      await awaitReason('SiteUnreachable');
      expect(await client.getApplication('shop')).toMatchObject({
        activeSite: 'site-b',
        ready: false,
        sites: [{ state: 'Silent' }, { state: 'Running' }],
      });
      await expect(client.failover('shop', 'site-b')).rejects.toMatchObject({
        code: 'Refused',
        reason: 'AlreadyAtSite',
      });
      expect((await client.wait(await client.revert(failover))).unaccepted).toEqual([
        expect.stringMatching(/^TargetGivenUp:/),
      ]);
    } finally {
      await sites.restart();
    }
    await poll(
      () => readState(sites.a, app),
      ({ web }) => web === 0,
    );
    await sites.a.create(workload('Deployment', app, 'api', 0));
    await run('site-a');
    expect(await readStates()).toEqual([
      { web: 2, api: 3 },
      { web: 0, api: 0 },
    ]);
  },
);

it(
  'moves the applications of a site with one command, and one of them back [O12.17]',
  { timeout: 400_000 },
  async () => {
    const labels = { group: unique('group') };
    const both = await Promise.all([prepare({}), prepare({})]);
    for (const { stack, application } of both)
      await stack.create({ ...application, metadata: { ...application.metadata, labels } });
    await Promise.all(both.map(({ awaitReason }) => awaitReason('ChecksPassed')));
    const group = ['--from', 'site-a', '-A', '-l', `group=${labels.group}`];
    const awaitApprovals = () =>
      poll(
        () => sites.cli('approve', ...group),
        ({ err }) => err.split('Switch the traffic').length === 3,
      );
    expect(await succeed('failover', ...group, '--dry-run')).toMatch(/start Planned[^]*start Planned/);
    await succeed('failover', ...group, '--yes');
    await awaitApprovals();
    await succeed('cancel', ...group, '--yes');
    expect((await sites.cli('watch', ...group)).code).toBe(2);

    expect((await sites.cli('failover', ...group, '--yes')).err).toMatch(
      /continue shop-to-site-b[^]*created 2/,
    );
    await awaitApprovals();
    await succeed('approve', ...group, '--yes');
    expect(await succeed('watch', ...group)).toContain('2 moved');
    for (const { readStates } of both) expect(await readStates()).toEqual([{ web: 0 }, { web: 2 }]);
    expect((await sites.cli('failover', ...group, '--yes')).err).toContain('created 0 executions');

    const [{ stack, readStates }] = both;
    const here = ['--yes', '-n', stack.namespace];
    expect((await sites.cli('drill', 'shop-to-site-a', ...here)).err).toContain('--dry-run');
    await succeed('failover', 'shop', '--to', 'site-a', '--name', 'back', ...here);
    const back = await stack.kube.get({
      apiVersion: API_VERSION,
      kind: 'DRPlanExecution',
      namespace: stack.namespace,
      name: 'back',
    });
    expect((await approveToEnd(stack, back)).status.phase).toBe('Succeeded');
    expect(await readStates()).toEqual([{ web: 2 }, { web: 0 }]);
  },
);
