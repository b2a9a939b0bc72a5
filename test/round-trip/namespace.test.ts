/** `init --from-namespace` and `join` on real clusters, and the moves of the application that they set up. */
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { KubeClient } from '../../kube/client.js';
import { loadKubeConfig } from '../../kube/config.js';
import { createKubeClient } from '../../kube/kubeconfig-client.js';
import { createAccount } from '../support/accounts.js';
import { condition, poll, unique } from '../support/stack.js';
import { issueToken } from '../triggers/support.js';
import {
  CLAIM_SPEC,
  createOnBoth,
  deploy,
  listWeb,
  readAll,
  readSpec,
  service,
  sites,
  succeed,
  useSites,
} from './protected.js';
import { checkNow, cronJob, readState, workload } from './support.js';

useSites();

const PASSWORD = 'do-not-show-this-value';
const RUNNING = { web: 3, db: 1, report: true };
const STOPPED = { web: 0, db: 0, report: false };

function listShop(namespace: string, isLive: boolean): object[] {
  const state = isLive ? RUNNING : STOPPED;
  const db = workload('StatefulSet', namespace, 'db', state.db);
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
    { ...db, spec: { ...db.spec, volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: CLAIM_SPEC }] } },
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
    // A gateway in another namespace may send users to it.
    service(namespace),
  ];
}

async function defineKind(group: string, kind: string): Promise<void> {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const scale = { specReplicasPath: '.spec.replicas', statusReplicasPath: '.status.replicas' };
  const versions = [{ name: 'v1', served: true, storage: true, schema, subresources: { scale } }];
  for (const kube of [sites.a, sites.b]) {
    await kube.create({
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: `${plural}.${group}` },
      spec: { group, scope: 'Namespaced', names: { kind, plural }, versions },
    });
    await poll(() => kube.list({ apiVersion: `${group}/v1`, kind }).catch(() => undefined));
  }
}

it('names a Secret that the standby lacks, if its account may list Secrets [O13.4]', async () => {
  const { app, init, joinSite, protect, ready } = await deploy(listShop);
  await sites.b.delete({ apiVersion: 'v1', kind: 'Secret', namespace: app, name: 'db' });
  const gap = `site-b lacks Secret/db, without which ${app}/Deployment/web cannot start`;
  expect(await protect()).toContain(gap);
  expect(await ready()).toMatchObject({ code: 0 });
  expect(await succeed(...init, '--read-secrets')).toMatch(/drover join site-b .* --read-secrets/);
  await succeed(...joinSite('site-b'), '--read-secrets');
  expect(await ready()).toMatchObject({ code: 1, out: expect.stringContaining(gap) });
}, 300_000);

it(
  'fails over without the primary, fences it, fails back and fails over again [O12.15] [O12.16] [O13.10] [S5.66] [S9.1] [S9.20]',
  { timeout: 600_000 },
  async () => {
    const { stack, app, dir, away, home, protect, ready, run, readStates } = await deploy(listShop);
    const claims = { apiVersion: 'v1', kind: 'PersistentVolumeClaim' };
    await poll(async () => (await sites.a.list(claims, { namespace: app })).items.length);
    const shown = await protect('--read-secrets');
    expect(await ready()).toMatchObject({ code: 0, out: expect.stringContaining('2 workloads can move') });
    expect(shown).toMatch(/asks to move data: +StatefulSet\/db\n +traffic: +an Approval/);
    expect(shown).not.toContain('warning: the application');
    expect(shown + (await readAll(dir))).not.toMatch(new RegExp(`${PASSWORD}|${btoa(PASSWORD)}|eyJ`));
    await succeed('validate', '--strict', '--cluster', dir);

    await sites.stop('site-a');
    let failover: string;
    try {
      const ended = await run(away, '--run-mode', 'Emergency');
      failover = ended.metadata.name;
      const { unaccepted } = (await stack.ended(await stack.revert(ended))).status;
      expect(unaccepted).toContainEqual(expect.stringMatching(/^(TargetGivenUp|NoRollback):/));
      const early = await stack.execute(home);
      await stack.until(early, (now) => condition(now, 'Progressing')?.reason === 'StepsOwed');
      await succeed('cancel', early.metadata.name, '--yes', '-n', stack.namespace);
      await stack.ended(early);
      expect(await readState(sites.b, app)).toEqual(RUNNING);
      expect((await checkNow(stack, home)).checks.OldStepsDone).toContain(
        `drover continue ${failover} --owed`,
      );
    } finally {
      await sites.restart();
    }
    await poll(
      () => readState(sites.a, app),
      ({ web, db }) => web === 0 && db === 0,
    );
    await succeed(
      'continue',
      failover,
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
    expect((await ready()).code).toBe(0);
    await run(away);
    expect(await readStates()).toEqual([STOPPED, RUNNING]);
  },
);

describe.concurrent('an application that init has written', { timeout: 400_000 }, () => {
  it("runs right after it is applied, also if the standby is Drover's own cluster [O12.15] [O13.10]", async ({
    expect,
  }) => {
    const { app, dir, away, home, protect, run, readStates } = await deploy(listWeb, 'drover');
    await protect();
    await run(away);
    expect(await readStates()).toEqual([{ web: 0 }, { web: 2 }]);
    await run(home);
    expect(await readStates()).toEqual([{ web: 2 }, { web: 0 }]);
    expect(await readSpec(dir, app)).toMatchObject({ sites: ['site-a', 'drover'], traffic: [] });
  });

  it('needs no new join for a release, and gets entries for a claim and a namespace [O12.15] [O12.16] [O13.10]', async ({
    expect,
  }) => {
    const { app, dir, init, away, protect, ready, run, readStates } = await deploy();
    await protect();
    expect(await succeed(...init)).toContain('need no change');
    await sites.a.create(workload('Deployment', app, 'billing', 1));
    expect(await ready()).toMatchObject({
      code: 1,
      out: expect.stringContaining(`site-b lacks ${app}/Deployment/billing`),
    });
    await sites.b.create(workload('Deployment', app, 'billing', 0));
    expect((await ready()).code).toBe(0);

    const file = join(dir, `30-${app}.yaml`);
    await writeFile(file, `${await readFile(file, 'utf8')}  priority: 5 # my edit\n`);
    const metadata = { namespace: app, name: 'uploads' };
    await sites.a.create({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec: CLAIM_SPEC });
    const other = `${app}-data`;
    await createOnBoth(other, (namespace, isLive) => [
      workload('Deployment', namespace, 'cache', Number(isLive), {
        containers: [{ name: 'main', image: 'valkey:8' }],
      }),
      workload('StatefulSet', namespace, 'replica', 1),
      service(namespace),
    ]);
    await protect('--from-namespace', other, '--exclude', 'StatefulSet/replica');
    expect(await readFile(file, 'utf8')).toContain('priority: 5 # my edit');
    expect(await readSpec(dir, app)).toMatchObject({
      namespaces: [app, other],
      exclude: ['StatefulSet/replica'],
      data: [
        `${other}/Deployment/cache`,
        `${other}/StatefulSet/replica`,
        `${app}/PersistentVolumeClaim/uploads`,
      ].map((one) => ({ covers: [one] })),
      traffic: [{ name: app }],
    });
    await run(away);
    expect((await readStates())[1]).toEqual({ web: 2, billing: 1 });
    expect(await readState(sites.a, other)).toEqual({ cache: 0, replica: 1 });
  });

  it("moves a custom workload, and leaves an operator's database running [O12.15] [O12.16]", async ({
    expect,
  }) => {
    await defineKind('apps.openshift.io', 'DeploymentConfig');
    await defineKind('postgresql.cnpg.io', 'Cluster');
    const config = { apiVersion: 'apps.openshift.io/v1', kind: 'DeploymentConfig' };
    const database = { apiVersion: 'postgresql.cnpg.io/v1', kind: 'Cluster' };
    const { app, dir, joinSite, protect, ready } = await deploy((namespace, isLive) => [
      { ...config, metadata: { namespace, name: 'web' }, spec: { replicas: isLive ? 2 : 0 } },
      { ...database, metadata: { namespace, name: 'db' }, spec: { replicas: 1 } },
    ]);
    for (const kube of [sites.a, sites.b]) {
      const { uid } = (await kube.get({ ...database, namespace: app, name: 'db' })).metadata;
      const ownerReferences = [{ ...database, name: 'db', uid, controller: true }];
      const pod = {
        metadata: { namespace: app, name: 'db-1', ownerReferences },
        spec: { containers: [{ name: 'main', image: 'postgresql:17' }] },
      };
      await poll(() => kube.create({ apiVersion: 'v1', kind: 'Pod', ...pod }).catch(() => undefined));
    }
    await protect();
    expect(await readSpec(dir, app)).toMatchObject({
      exclude: ['Cluster/db'],
      data: [{ covers: ['Cluster/db'] }],
    });
    expect(await ready()).toMatchObject({ code: 0, out: expect.stringContaining('1 workload can move') });
    const granted = await succeed(...joinSite('site-b'), '--dry-run');
    expect([granted.includes('deploymentconfigs/scale'), granted.includes('clusters/scale')]).toEqual([
      true,
      false,
    ]);
  });

  it('lists its syncer, and gets the lines for Git [O12.15] [O12.16]', async ({ expect }) => {
    const group = 'kustomize.toolkit.fluxcd.io';
    await defineKind(group, 'Kustomization');
    const { app, dir, protect, ready } = await deploy(() => []);
    const flux = `${app}-flux`;
    await createOnBoth(flux, (namespace) => [
      {
        apiVersion: `${group}/v1`,
        kind: 'Kustomization',
        metadata: { namespace, name: 'shop' },
        spec: {},
        status: { inventory: { entries: [{ id: `${app}_web_apps_Deployment` }] } },
      },
    ]);
    for (const kube of [sites.a, sites.b]) {
      const web = workload('Deployment', app, 'web', kube === sites.a ? 2 : 0);
      Object.assign(web.metadata.labels, { [`${group}/name`]: 'shop', [`${group}/namespace`]: flux });
      const key = { apiVersion: 'apps/v1', kind: 'Deployment', namespace: app, name: 'web' };
      await kube.patch(key, web, { kind: 'apply', fieldManager: 'kustomize-controller' });
    }
    const shown = await protect();
    expect(shown).toMatch(/# Add to Git for site-a and site-b:[^]*\/spec\/replicas/);
    expect(shown).toContain(`get (shop), patch (shop) on kustomizations.${group} in namespace ${flux}`);
    expect((await readSpec(dir, app)).gitOps.syncers).toEqual([`${flux}/Kustomization/shop`]);
    expect(await ready()).toMatchObject({ code: 1, out: expect.stringContaining('# Add to Git') });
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
  expect(await refuse()).toContain('neither cluster has a workload to move');
  for (const kube of [sites.a, sites.b]) await kube.create(workload('Deployment', app, 'web', 0));
  expect(await refuse()).toContain('runs on neither cluster');
  for (const kube of [sites.a, sites.b]) await kube.create(workload('Deployment', app, 'api', 1));
  expect(await refuse()).toContain(`runs on both clusters; context "site-b" runs ${app}/Deployment/api`);
  expect(await refuse('--exclude', 'Deployment/apo')).toContain('neither cluster has that workload');
  expect(await refuse('--from-namespace', 'no-such')).toContain('has no namespace no-such');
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
  expect(await refuse('--standby', 'viewer')).toMatch(/may not list \S+CronJob, \S+HorizontalPodAutoscaler/);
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
