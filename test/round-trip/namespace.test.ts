/** `init --from-namespace` and `join` on real clusters, and the runs of what they generate. */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { appendFile, readdir, readFile, writeFile } from 'node:fs/promises';
import { connect, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { listPlacedActions } from '../../api/plan/undo/placed-actions.js';
import { loadKubeConfig } from '../../kube/config.js';
import { createKubeClient } from '../../kube/kubeconfig-client.js';
import { createAccount } from '../support/accounts.js';
import { condition, openStack, poll, unique, type Stack } from '../support/stack.js';
import { issueToken } from '../triggers/support.js';
import { approveToEnd, checkNow, cronJob, readState, startSites, workload, type Sites } from './support.js';
import type { KubeClient } from '../../kube/client.js';

let sites: Sites;
const stacks: Stack[] = [];
beforeAll(async () => {
  sites = await startSites();
});
afterAll(() => Promise.all([sites.close(), ...stacks.map((stack) => stack.close())]));

const PASSWORD = 'do-not-show-this-value';
const RUNNING = { web: 3, db: 1, report: true };
const STOPPED = { web: 0, db: 0, report: false };

function listShop(namespace: string, isLive: boolean): object[] {
  const state = isLive ? RUNNING : STOPPED;
  const db = workload('StatefulSet', namespace, 'db', state.db);
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  const container = {
    name: 'main',
    image: 'web:1',
    envFrom: [{ secretRef: { name: 'db' } }],
    resources: { requests: { 'ephemeral-storage': '1Gi' } },
  };
  return [
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { namespace, name: 'db' },
      stringData: { password: PASSWORD },
    },
    workload('Deployment', namespace, 'web', state.web, { containers: [container] }),
    { ...db, spec: { ...db.spec, volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }] } },
    cronJob(namespace, 'report', !state.report),
    {
      apiVersion: 'autoscaling/v2',
      kind: 'HorizontalPodAutoscaler',
      metadata: { namespace, name: 'web' },
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
        minReplicas: 2,
        maxReplicas: 5,
      },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { namespace, name: 'web' },
      spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
    },
  ];
}
const listWeb = (namespace: string, isLive: boolean) => [
  workload('Deployment', namespace, 'web', isLive ? 2 : 0),
];

async function succeed(...args: string[]): Promise<string> {
  const { code, out, err } = await sites.cli(...args);
  expect(code, `${args.join(' ')}: ${out}${err}`).toBe(0);
  return out + err;
}

/** The test's workers are not in a pod, so a cluster needs a second address to stand for its load balancer. */
async function serveOutsideAddress({ server }: KubeClient): Promise<string> {
  const { hostname, port } = new URL(server);
  const balancer = createServer((client) => {
    const upstream = connect(Number(port), hostname);
    client.on('error', () => upstream.destroy()).pipe(upstream);
    upstream.on('error', () => client.destroy()).pipe(client);
  }).unref();
  await once(balancer.listen(0, hostname), 'listening');
  return `https://${hostname}:${(balancer.address() as AddressInfo).port}`;
}

/** The plans' namespace has only the permissions that the generated files grant. */
async function deploy(list = listWeb, standby = 'site-b') {
  const stack = await openStack('plans', { rbac: 'none' });
  stacks.push(stack);
  const app = unique('shop');
  const clusters = [sites.a, standby === 'drover' ? stack.kube : sites.b];
  for (const kube of clusters) {
    await kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: app } });
    for (const object of list(app, kube === sites.a)) await kube.create(object);
  }
  const dir = join(sites.folder, app);
  const init = [
    'init',
    dir,
    '--from-namespace',
    app,
    '--primary',
    'site-a',
    '--standby',
    standby,
    '-n',
    stack.namespace,
  ];
  const joinSite = (site: string) => ['join', site, '--from-context', site, '-f', dir, '--yes'];
  return {
    stack,
    app,
    dir,
    init,
    joinSite,
    away: `${app}-to-${standby}`,
    home: `${app}-to-site-a`,
    readStates: () => Promise.all(clusters.map((kube) => readState(kube, app))),
    protect: async (...flags: string[]) => {
      const shown = [await succeed(...init, ...flags)];
      for (const site of ['site-a', standby]) {
        const server = site === 'drover' ? ['--server', await serveOutsideAddress(stack.kube)] : [];
        shown.push(await succeed(...joinSite(site), ...flags, ...server));
      }
      await succeed('kubectl', 'apply', '--validate=strict', '-f', dir);
      return shown.join('');
    },
    run: async (plan: string, spec = {}, name?: string) => {
      const ended = await approveToEnd(stack, await stack.execute(plan, spec, name));
      expect(ended.status.phase, ended.status.message).toBe('Succeeded');
      return ended;
    },
  };
}

const readAll = async (dir: string) =>
  (await Promise.all((await readdir(dir)).map((file) => readFile(join(dir, file), 'utf8')))).join('');

it(
  'fails over without the primary, fences it, fails back and fails over again [O12.15] [O12.16] [S5.66] [S9.1] [S9.20]',
  { timeout: 600_000 },
  async () => {
    const { stack, app, dir, away, home, protect, run, readStates } = await deploy(listShop);
    await poll(
      async () =>
        (await sites.a.list({ apiVersion: 'v1', kind: 'PersistentVolumeClaim' }, { namespace: app })).items
          .length,
    );
    const shown = await protect('--read-secrets');
    expect(shown).toMatch(
      /asks to move data: +StatefulSet\/db, PersistentVolumeClaim\/data-db-0\n +asks to switch: +Service\/web/,
    );
    expect(shown + (await readAll(dir))).not.toMatch(new RegExp(`${PASSWORD}|${btoa(PASSWORD)}|eyJ`));
    expect(await checkNow(stack, away)).toMatchObject({
      ready: { reason: 'ChecksPassed' },
      checks: { WorkloadsCovered: 'True: no gap in 3 workloads' },
    });

    await sites.stop('site-a');
    try {
      const failover = await run(away, { runMode: 'Emergency' }, 'failover');
      const { unaccepted } = (await stack.ended(await stack.revert(failover))).status;
      expect(unaccepted).toContainEqual(expect.stringMatching(/^TargetGivenUp:/));
      const accepted = await stack.ended(await stack.revert(failover, { accept: unaccepted }));
      expect(accepted.status.message).toContain('old-site-answers');
      const early = await stack.execute(home);
      await stack.until(early, (now) => condition(now, 'Progressing')?.reason === 'StepsOwed');
      await succeed('cancel', early.metadata.name, '--yes', '-n', stack.namespace);
      await stack.ended(early);
      expect(await readState(sites.b, app)).toEqual(RUNNING);
      expect((await checkNow(stack, home)).checks.OldStepsDone).toContain('drover continue failover --owed');
    } finally {
      await sites.restart();
    }
    await poll(
      () => readState(sites.a, app),
      ({ web, db }) => web === 0 && db === 0,
    );
    await succeed(
      'continue',
      'failover',
      '--owed',
      '--reason',
      'back',
      '--yes',
      '--watch',
      '-n',
      stack.namespace,
    );
    expect(await readStates()).toEqual([STOPPED, RUNNING]);

    await run(home);
    expect(await readStates()).toEqual([RUNNING, STOPPED]);
    expect((await checkNow(stack, away)).ready.reason).toBe('ChecksPassed');
    const again = await run(away);
    expect(await readStates()).toEqual([STOPPED, RUNNING]);
    const { unaccepted: accept } = (await stack.ended(await stack.revert(again))).status;
    expect(accept).toEqual([
      expect.stringMatching(/^NoRollback:.*\/data-is-moved$/),
      expect.stringMatching(/^NoRollback:.*\/traffic-is-switched$/),
    ]);
    expect(await readStates()).toEqual([STOPPED, RUNNING]);
    expect((await stack.ended(await stack.revert(again, { accept }))).status.phase).toBe('Succeeded');
    expect(await readStates()).toEqual([RUNNING, STOPPED]);
  },
);

describe.concurrent('generated plans', () => {
  it("work if the standby is Drover's own cluster, and stop nothing at the live site [O12.15]", async ({
    expect,
  }) => {
    const { stack, app, dir, away, home, protect, run, readStates } = await deploy(listWeb, 'drover');
    await protect();
    // A step without a target would act on the other site after a takeover.
    expect(await readAll(dir)).toContain('to: { kubeconfigSecretRef: { name: drover } }');
    expect((await checkNow(stack, away)).ready.reason).toBe('ChecksPassed');
    const web = { apiVersion: 'apps/v1', kind: 'Deployment', namespace: app, name: 'web' };
    await sites.a.patch(web, { spec: { replicas: 5 } }, { kind: 'merge' });
    await run(home);
    expect(await readStates()).toEqual([{ web: 5 }, { web: 0 }]);
    await run(away);
    expect(await readStates()).toEqual([{ web: 0 }, { web: 2 }]);
    await run(home);
    expect(await readStates()).toEqual([{ web: 2 }, { web: 0 }]);
  });

  it('repeat no Job that the old site has run, and start the one that it has missed [O12.15]', async ({
    expect,
  }) => {
    const names = ['done', 'due'];
    const { app, away, home, protect, run } = await deploy((namespace, isLive) => [
      ...listWeb(namespace, isLive),
      ...names.map((name) => cronJob(namespace, name, !isLive)),
    ]);
    await protect();
    const key = (name: string) => ({ apiVersion: 'batch/v1', kind: 'CronJob', namespace: app, name });
    const year = new Date().getUTCFullYear();
    const newYear = (yearsAgo: number) => `${year - yearsAgo}-01-01T00:00:00Z`;
    const setLastRun = async (kube: KubeClient, name: string, yearsAgo: number) => {
      await kube.patch(
        key(name),
        { status: { lastScheduleTime: newYear(yearsAgo) } },
        { kind: 'merge', subresource: 'status' },
      );
      await kube.patch(key(name), { spec: { schedule: '@yearly', timeZone: 'UTC' } }, { kind: 'merge' });
    };
    const listStarted = async (kube: KubeClient) =>
      (await kube.list({ apiVersion: 'batch/v1', kind: 'Job' }, { namespace: app })).items.map(
        ({ metadata }) => metadata.ownerReferences[0].name,
      );
    for (const name of names) await setLastRun(sites.b, name, 2);
    await setLastRun(sites.a, 'done', 0);
    // A run in the wrong direction must not put the standby's older time on the live site.
    await run(home);
    await sites.a.patch(key('due'), { spec: { suspend: true } }, { kind: 'merge' });
    await setLastRun(sites.a, 'due', 1);
    await run(away);
    expect(
      await poll(
        () => listStarted(sites.b),
        (started) => started.length > 0,
      ),
    ).toEqual(['due']);
    expect((await sites.b.get(key('done'))).status.lastScheduleTime).toBe(newYear(0));
    expect(await listStarted(sites.a)).toEqual([]);
  });

  it('go on if a user skips the wait for a Job [O12.15]', async ({ expect }) => {
    const { stack, app, away, protect, readStates } = await deploy((namespace, isLive) => [
      ...listWeb(namespace, isLive),
      { ...cronJob(namespace, 'report', !isLive), metadata: { namespace, name: 'report.daily' } },
    ]);
    await protect();
    const key = { apiVersion: 'batch/v1', kind: 'CronJob', namespace: app, name: 'report.daily' };
    const neverEnds = { schedule: '@yearly', jobTemplate: { spec: { suspend: true } } };
    await sites.a.patch(key, { spec: neverEnds }, { kind: 'merge' });
    const status = { lastScheduleTime: '2020-01-01T00:00:00Z' };
    await sites.a.patch(key, { status }, { kind: 'merge', subresource: 'status' });
    await poll(
      () => sites.a.get(key),
      (now) => now.status.active !== undefined,
    );
    const moving = await stack.execute(away);
    const findWait = (run: DRPlanExecution) =>
      listPlacedActions(run.status?.stageStatuses ?? []).find(({ name }) => name.startsWith('jobs-of'));
    const { position } = findWait(
      await stack.until(moving, (now) => findWait(now)?.status.phase === 'Running'),
    );
    await succeed(
      'skip',
      moving.metadata.name,
      '--action',
      String(position),
      '--reason',
      'slow',
      '--yes',
      '-n',
      stack.namespace,
    );
    expect((await approveToEnd(stack, moving)).status.phase).toBe('Succeeded');
    expect((await readStates())[1]).toEqual({ web: 2, 'report.daily': true });
  });

  it('stop an old site from which a release has removed workloads [O12.15] [S8.13]', async ({ expect }) => {
    const { stack, app, dir, init, away, protect, run, readStates } = await deploy((namespace, isLive) => [
      ...listWeb(namespace, isLive),
      workload('Deployment', namespace, 'api', Number(isLive)),
      cronJob(namespace, 'report', !isLive),
    ]);
    await protect();
    await sites.a.delete({ apiVersion: 'apps/v1', kind: 'Deployment', namespace: app, name: 'api' });
    await sites.a.delete({ apiVersion: 'batch/v1', kind: 'CronJob', namespace: app, name: 'report' });
    const moved = await run(away);
    expect((await readStates())[0]).toEqual({ web: 0 });
    expect(condition(await stack.ended(await stack.revert(moved)), 'FullyReverted').status).toBe('True');
    expect((await readStates())[0]).toEqual({ web: 2 });

    const [other, before] = [await deploy(), await readAll(dir)];
    expect((await sites.cli(...init, '--from-namespace', other.app)).err).toContain(
      `belongs to namespace ${app}`,
    );
    expect(await readAll(dir)).toBe(before);
  });

  it('revert past a workload that a later release has removed [O12.15] [S8.13]', async ({ expect }) => {
    const { stack, app, away, protect, run, readStates } = await deploy((namespace, isLive) => [
      ...listWeb(namespace, isLive),
      workload('Deployment', namespace, 'api', Number(isLive)),
    ]);
    await protect();
    const moved = await run(away);
    for (const kube of [sites.a, sites.b])
      await kube.delete({ apiVersion: 'apps/v1', kind: 'Deployment', namespace: app, name: 'api' });
    const reverted = await stack.ended(await stack.revert(moved));
    expect(await readStates()).toEqual([{ web: 2 }, { web: 0 }]);
    expect(condition(reverted, 'FullyReverted').status).toBe('False');
  });

  it('keep the claims of a StatefulSet in a run and in its revert [O12.15] [S16.2]', async ({ expect }) => {
    const { stack, app, away, protect, run, readStates } = await deploy(listShop);
    await protect();
    const db = { apiVersion: 'apps/v1', kind: 'StatefulSet', namespace: app, name: 'db' };
    const spec = { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } };
    await sites.a.patch(db, { spec }, { kind: 'merge' });
    const moved = await run(away);
    expect(await readStates()).toEqual([STOPPED, RUNNING]);

    await sites.b.patch(db, { spec }, { kind: 'merge' });
    const skipActions = ['data-is-moved', 'traffic-is-switched'];
    expect((await stack.ended(await stack.revert(moved, { skipActions }))).status.phase).toBe('Succeeded');
    expect(await readStates()).toEqual([RUNNING, STOPPED]);
    for (const kube of [sites.a, sites.b])
      expect(await kube.get(db)).toMatchObject({
        spec: { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Retain' } },
      });
  });

  it('are not written again while a run has suspended a part of the site [O12.15]', async ({ expect }) => {
    const { app, init, away, protect, run } = await deploy(listShop);
    await protect();
    await run(away);
    const web = { apiVersion: 'apps/v1', kind: 'Deployment', namespace: app, name: 'web' };
    await sites.a.patch(web, { spec: { replicas: 3 } }, { kind: 'merge' });
    for (const key of [web, { ...web, kind: 'StatefulSet', name: 'db' }])
      await sites.b.patch(key, { spec: { replicas: 0 } }, { kind: 'merge' });
    expect((await sites.cli(...init)).err).toContain('a run has suspended CronJob/report');
  });

  it.for([
    ['runs', 'Succeeded', [{ web: 2 }, { web: 0 }]],
    ['was fenced', 'Failed', [{ web: 0 }, { web: 2 }]],
  ])(
    'leave one site running if an Emergency run is reverted and the old site %s [O12.15]',
    async ([old, phase, states], { expect }) => {
      const { stack, app, away, protect, run, readStates } = await deploy();
      await protect();
      const secret = { apiVersion: 'v1', kind: 'Secret', namespace: stack.namespace, name: 'site-a' };
      const data = (await stack.kube.get<{ data: { kubeconfig: string } }>(secret)).data;
      const refused = atob(data.kubeconfig).replace(/"token":"[^"]+"/, '"token":"revoked"');
      await stack.kube.patch(secret, { data: { kubeconfig: btoa(refused) } }, { kind: 'merge' });
      await run(away, { runMode: 'Emergency' }, 'first');
      await stack.kube.patch(secret, { data }, { kind: 'merge' });
      const web = { apiVersion: 'apps/v1', kind: 'Deployment', namespace: app, name: 'web' };
      if (old === 'was fenced') await sites.a.patch(web, { spec: { replicas: 0 } }, { kind: 'merge' });
      const reverted = await stack.ended(
        await stack.revert({ metadata: { name: 'first' }, spec: { planRef: away } }),
      );
      expect([reverted.status.phase, await readStates()]).toEqual([phase, states]);
    },
  );

  it('notice what a release has changed since init [O5.11] [O12.15]', async ({ expect }) => {
    const { stack, app, away, protect } = await deploy(listShop);
    await protect();
    const key = { apiVersion: 'apps/v1', namespace: app };
    for (const kube of [sites.a, sites.b]) await kube.delete({ ...key, kind: 'Deployment', name: 'web' });
    expect((await checkNow(stack, away)).checks.EmergencyReady).toMatch(/^False: .*start-deployments.*\/web/);
    await sites.b.delete({ apiVersion: 'batch/v1', kind: 'CronJob', namespace: app, name: 'report' });
    expect((await checkNow(stack, away)).checks.ActionsAccepted).toMatch(/^False: .*resume-cronjobs/);
  });

  it('show a later workload as not covered, until init has run again [O5.10] [O12.15]', async ({
    expect,
  }) => {
    const { stack, app, dir, init, away, protect, run } = await deploy(listShop);
    await protect();
    expect(await succeed(...init)).toContain('match the clusters');
    await sites.a.create(workload('Deployment', app, 'billing', 1));
    await sites.b.create(workload('Deployment', app, 'billing', 0));
    expect(await checkNow(stack, away)).toMatchObject({
      code: 1,
      results: { 'Deployment/billing': 'NotStarted' },
    });
    expect((await stack.ended(await stack.execute(away))).status.unaccepted).toEqual([
      `PlanNotReady:${away}/Deployment/billing`,
    ]);

    const file = join(dir, '10-workflows.yaml');
    const generated = await readFile(file, 'utf8');
    await appendFile(file, '# my edit\n');
    expect(await sites.cli(...init)).toMatchObject({
      code: 1,
      out: expect.stringMatching(/^\+.*name: billing/m),
    });
    expect(await readFile(file, 'utf8')).toBe(`${generated}# my edit\n`);

    await writeFile(file, generated);
    expect(await protect()).toContain('adds rules to');
    expect((await checkNow(stack, away)).ready.reason).toBe('ChecksPassed');
    await run(away);
  });

  it('suspend Flux on both sites, and resume it only where Git has no replica count [O12.15]', async ({
    expect,
  }) => {
    const group = 'kustomize.toolkit.fluxcd.io';
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
    const { stack, app, away, home, protect, run, readStates } = await deploy(() => []);
    const flux = { apiVersion: `${group}/v1`, kind: 'Kustomization', namespace: app, name: 'shop' };
    for (const kube of [sites.a, sites.b]) {
      await kube.create({
        apiVersion: 'apiextensions.k8s.io/v1',
        kind: 'CustomResourceDefinition',
        metadata: { name: `kustomizations.${group}` },
        spec: {
          group,
          scope: 'Namespaced',
          names: { kind: flux.kind, plural: 'kustomizations' },
          versions: [{ name: 'v1', served: true, storage: true, schema }],
        },
      });
      await poll(() =>
        kube
          .create({
            apiVersion: flux.apiVersion,
            kind: flux.kind,
            metadata: { namespace: app, name: 'shop' },
            spec: {},
            status: { inventory: { entries: [{ id: `${app}_web_apps_Deployment` }] } },
          })
          .catch(() => undefined),
      );
      const [web] = listWeb(app, kube === sites.a);
      // Git leaves the count of the primary to an autoscaler.
      if (kube === sites.a) {
        await kube.create(web);
        delete web.spec.replicas;
      }
      Object.assign(web.metadata.labels, { [`${group}/name`]: 'shop', [`${group}/namespace`]: app });
      await kube.patch({ apiVersion: 'apps/v1', kind: 'Deployment', namespace: app, name: 'web' }, web, {
        kind: 'apply',
        fieldManager: 'kustomize-controller',
      });
    }
    const readSuspended = () =>
      Promise.all(
        [sites.a, sites.b].map(
          async (kube) => (await kube.get<{ spec: { suspend: boolean } }>(flux)).spec.suspend,
        ),
      );
    expect(await protect()).toMatch(/leaves Kustomization \S+ suspended on site-b/);
    const moved = await run(away);
    expect(await readSuspended()).toEqual([true, true]);
    await sites.b.patch(flux, { spec: { suspend: false } }, { kind: 'merge' });
    expect((await stack.ended(await stack.revert(moved))).status.message).toContain('still-suspended');
    expect(await readStates()).toEqual([{ web: 0 }, { web: 2 }]);
    await run(home);
    expect(await readSuspended()).toEqual([false, true]);
  });
});

describe.concurrent('join', () => {
  it('stores an account with only the derived rules, and revokes a token only on request [O12.16]', async ({
    expect,
  }) => {
    const { stack, app, init, joinSite } = await deploy();
    const key = { apiVersion: 'v1', kind: 'Secret', namespace: stack.namespace, name: 'site-b' };
    const openStored = async () => {
      const file = join(sites.folder, unique('stored'));
      await writeFile(
        file,
        atob((await stack.kube.get<{ data: { kubeconfig: string } }>(key)).data.kubeconfig),
      );
      expect(await readFile(file, 'utf8')).not.toContain('client-key');
      return createKubeClient(loadKubeConfig({ file }));
    };
    const listWith = (kube: KubeClient, kind = 'Pod') =>
      kube.list({ apiVersion: 'v1', kind }, { namespace: app }).then(
        () => 200,
        ({ code }: { code: number }) => code,
      );
    await succeed(...init);
    expect(await succeed(...joinSite('site-b'), '--dry-run')).toContain('kind: RoleBinding');
    expect(await stack.kube.get(key)).toBeUndefined();

    await succeed(...joinSite('site-b'));
    const first = await openStored();
    expect([await listWith(first), await listWith(first, 'Secret')]).toEqual([200, 403]);
    expect(await succeed(...joinSite('site-b'))).toContain('nothing to change');

    expect(await succeed(...joinSite('site-b'), '--rotate')).toContain('1 earlier token');
    expect(await listWith(first)).toBe(200);
    await succeed(...joinSite('site-b'), '--revoke');
    await poll(async () => (await listWith(first)) === 401);
    expect(await listWith(await openStored())).toBe(200);
  });

  it('refuses a foreign Secret, a second name and an unknown name, and leaves nothing behind [O12.16]', async ({
    expect,
  }) => {
    const { stack, app, dir, init, joinSite } = await deploy();
    const countRoles = async (kube: KubeClient) =>
      (await kube.list({ apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'Role' }, { namespace: app }))
        .items.length;
    const refuse = async (name: string, context: string) => {
      const { code, err } = await sites.cli('join', name, '--from-context', context, '-f', dir, '--yes');
      expect(code).not.toBe(0);
      return err;
    };
    await succeed(...init);
    await succeed(...joinSite('site-a'));
    expect(await refuse('site-b', 'site-a')).toContain('already joined as "site-a"');
    expect(await refuse('site-c', 'site-b')).toContain('the plans have these: site-a, site-b');
    await stack.apply('{ apiVersion: v1, kind: Secret, metadata: { name: site-b } }');
    expect(await refuse('site-b', 'site-b')).toContain('has not created it');
    expect([await countRoles(sites.a), await countRoles(sites.b)]).toEqual([1, 0]);
  });
});

it('names bad input, and writes nothing [O12.15]', async () => {
  const { app, dir, init } = await deploy(() => []);
  const refuse = async (...more: string[]) => {
    const { code, err } = await sites.cli(...init, ...more);
    expect([code === 0, existsSync(dir)]).toEqual([false, false]);
    return err;
  };
  expect(await refuse()).toContain('has no Deployment or StatefulSet');
  for (const kube of [sites.a, sites.b]) await kube.create(workload('Deployment', app, 'web', 0));
  expect(await refuse()).toContain('runs on neither cluster');
  for (const kube of [sites.a, sites.b]) await kube.create(workload('Deployment', app, 'api', 1));
  expect(await refuse()).toContain('runs on both clusters; context "site-b" runs Deployment/api');
  expect(await refuse('--standby', 'site-a')).toContain('are the same cluster');
  expect(await refuse('--standby', 'site-c')).toMatch(/site-c[^]*set KUBECONFIG=FILE/);

  await createAccount(sites.b, { namespace: app, name: 'viewer' }, [
    { apiGroups: ['', 'apps'], resources: ['*'], verbs: ['get', 'list'] },
  ]);
  const config = JSON.parse(await readFile(sites.kubeconfig, 'utf8')) as Record<string, object[]>;
  config.users.push({
    name: 'viewer',
    user: { token: await issueToken({ kube: sites.b, namespace: app }, 'viewer', []) },
  });
  config.contexts.push({ name: 'viewer', context: { cluster: 'site-b', user: 'viewer' } });
  await writeFile(sites.kubeconfig, JSON.stringify(config));
  expect(await refuse('--standby', 'viewer')).toMatch(
    /may not read CronJob in namespace \S+, HorizontalPodAutoscaler/,
  );
});

it('generates and checks 200 workloads [O12.15] [O5.10]', { timeout: 600_000 }, async () => {
  // Pods that no scheduler takes cost little.
  const { stack, away, protect } = await deploy((namespace, isLive) =>
    Array.from({ length: 200 }, (_, n) =>
      workload('Deployment', namespace, `a-service-with-a-long-name-${n}`, Number(isLive), {
        schedulerName: 'none',
      }),
    ),
  );
  await protect();
  expect(await checkNow(stack, away)).toMatchObject({
    ready: { reason: 'ChecksPassed' },
    checks: { WorkloadsCovered: expect.stringContaining('no gap in 200 workloads') },
  });
});

it('names a context that does not answer [O12.15] [O12.16]', async () => {
  const { init, joinSite } = await deploy();
  await succeed(...init);
  await sites.stop('site-b');
  expect((await sites.cli(...init)).err).toContain('--standby is "site-b", but that cluster cannot be used');
  expect((await sites.cli(...joinSite('site-b'))).err).toContain(
    '--from-context is "site-b", but that cluster cannot be used',
  );
});
