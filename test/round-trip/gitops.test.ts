/** Applications that Flux deploys to two real clusters. docs/dev/testing.md shows how to run this with Flux's controllers. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { API_VERSION } from '../../api/core/group.js';
import { keyOf } from '../../kube/client.js';
import { condition, poll, type Stack } from '../support/stack.js';
import { deployApplication, deployment, MERGE, type Setup } from './flux/application.js';
import {
  FLUX_DIR,
  FLUX_NAMESPACE,
  kustomization,
  SITE_NAMES,
  SOURCE,
  startFlux,
  type Flux,
  type Live,
  type SiteName,
} from './flux/index.js';
import { approveToEnd, cronJob, startSites, type Sites } from './support.js';

let sites: Sites;
let flux: Flux;
const stacks: Stack[] = [];
beforeAll(async () => {
  sites = await startSites();
  flux = await startFlux(sites);
});
afterAll(async () => {
  await flux.close();
  await Promise.all([sites.close(), ...stacks.map((stack) => stack.close())]);
});

const EMERGENCY = { runMode: 'Emergency' };
const TIMEOUT = { timeout: 900_000 };

async function deploy(setup: Setup) {
  const deployed = await deployApplication(sites, flux, setup);
  stacks.push(deployed.stack);
  return deployed;
}

const counted = (app: string, site: SiteName, release: number) => [
  deployment(app, 'web', release, site === 'site-a' ? 2 : 0),
];

const role = (app: string, namespace = FLUX_NAMESPACE) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  namespace,
  name: `${app}-role`,
});

const withSwitch = (
  render: Setup['render'],
  namespaceOf = (_app: string) => FLUX_NAMESPACE,
  more = (_app: string) => ({}),
): Setup => ({
  render,
  syncer: (app) =>
    namespaceOf(app) === FLUX_NAMESPACE
      ? { postBuild: { substituteFrom: [{ kind: 'ConfigMap', name: role(app).name }] } }
      : {},
  spec: (app) => ({
    switch: { ...role(app, namespaceOf(app)), field: '/data/replicas', active: '2', standby: '0' },
    ...more(app),
  }),
  local(app, site) {
    const { name, namespace, ...type } = role(app, namespaceOf(app));
    return [{ ...type, metadata: { name, namespace }, data: { replicas: site === 'site-a' ? '2' : '0' } }];
  },
});

const IGNORING: Setup = {
  render: (app, site, release) => [...counted(app, site, release), cronJob(app, 'report', site === 'site-b')],
};
// oxlint-disable-next-line no-template-curly-in-string -- Flux substitutes it
const FOLLOWS = '${replicas}';
const SWITCHING = withSwitch((app, _, release) => [deployment(app, 'web', release, FOLLOWS)]);

/** Flux installs a chart whose count comes from the switch. The stand-in has no Helm. */
async function deployChart() {
  const template = JSON.stringify(deployment('{{ .Release.Namespace }}', 'web', 0, 'COUNT'))
    .replace('"COUNT"', '{{ .Values.replicas }}')
    .replace('web:0', 'web:{{ .Values.release }}');
  await flux.commit({
    'chart/Chart.yaml': 'apiVersion: v2\nname: web\nversion: 1.0.0\n',
    'chart/templates/web.yaml': template,
  });
  const render: Setup['render'] = (app, _, release) => [
    {
      apiVersion: 'helm.toolkit.fluxcd.io/v2',
      kind: 'HelmRelease',
      metadata: { namespace: app, name: 'web' },
      spec: {
        interval: '1h',
        chart: { spec: { chart: './chart', sourceRef: { ...SOURCE, namespace: FLUX_NAMESPACE } } },
        values: { release },
        valuesFrom: [
          { kind: 'ConfigMap', name: role(app).name, valuesKey: 'replicas', targetPath: 'replicas' },
        ],
      },
    },
  ];
  return deploy(
    withSwitch(
      render,
      (app) => app,
      (app) => ({ gitOps: { syncers: [`${app}/HelmRelease/web`] } }),
    ),
  );
}

async function withoutSiteA(during: () => Promise<unknown>): Promise<void> {
  await flux.stop('site-a');
  await sites.stop('site-a');
  try {
    await during();
  } finally {
    await sites.restart();
    await flux.start('site-a');
  }
}

it(
  'serves the current release on one site through two failovers, in both ways, and suspends nothing [S19.3] [S19.5] [S19.7]',
  TIMEOUT,
  async () => {
    const all = await Promise.all([
      deploy(IGNORING),
      deploy(SWITCHING),
      ...(FLUX_DIR === undefined ? [] : [deployChart()]),
    ]);
    const each = (step: (one: (typeof all)[number]) => Promise<unknown>) => Promise.all(all.map(step));
    const [ignoring] = all;
    await ignoring.awaitReason('HasGaps');
    expect((await ignoring.end('site-b')).status.reason).toBe('PlanNotReady');
    await ignoring.commitSyncer(await ignoring.readLines('site-b'));
    await each(async (one) => {
      await one.release(2);
      await one.expectSites({ 'site-a': 'web:2×2', 'site-b': 'web:2×0' });
      await poll(
        () => sites.cli('ready', 'shop-to-site-b', '--now', '-n', one.stack.namespace),
        ({ code }) => code === 0,
      );
    });

    await withoutSiteA(() =>
      each(async (one) => {
        await one.run('site-b', EMERGENCY);
        await one.expectSites({ 'site-b': 'web:2×2' });
        for (const release of [3, 4]) {
          await one.release(release);
          await one.expectSites({ 'site-b': `web:${release}×2` });
        }
      }),
    );
    await each(async (one) => {
      await one.expectSites({ 'site-a': 'web:4×0', 'site-b': 'web:4×2' });
      await one.awaitReason('ChecksPassed');
      await one.run('site-a');
      await one.expectSites({ 'site-a': 'web:4×2', 'site-b': 'web:4×0' });
      const second = await one.run('site-b');
      await one.expectSites({ 'site-a': 'web:4×0', 'site-b': 'web:4×2' });
      const revert = await one.stack.ended(await one.stack.revert(second));
      expect(revert.status.phase, revert.status.message).toBe('Succeeded');
      await one.expectSites({ 'site-a': 'web:4×2', 'site-b': 'web:4×0' });
      for (const site of SITE_NAMES) expect(await one.listSuspended(site)).toEqual([]);
    });
  },
);

it(
  'suspends a contesting syncer and the parent that would resume it, also in an owed Stop [S19.4] [S19.6]',
  TIMEOUT,
  async () => {
    const one = await deploy({
      render: counted,
      syncer: () => ({ suspend: false }),
      spec: (app) => ({
        gitOps: { syncers: [app, `${app}-root`].map((name) => `${FLUX_NAMESPACE}/Kustomization/${name}`) },
      }),
    });
    await one.awaitReason('HasGaps');
    await withoutSiteA(async () => {
      await one.run('site-b', EMERGENCY);
      await one.release(2);
      await flux.reconcile('site-b', one.parent);
      await one.expectSites({ 'site-b': 'web:1×2' });
      expect(await one.listSuspended('site-b')).toEqual([one.parent, one.app]);
      await one.awaitReason('GitOpsSuspended');
    });
    await poll(async () => (await one.listSuspended('site-a')).length === 2);
    const refused = await poll(
      () => one.end('site-a'),
      ({ status }) => status.reason === 'PlanNotReady',
    );
    expect(refused.status.message).toContain(
      `site-a: an Emergency run has suspended ${FLUX_NAMESPACE}/Kustomization/${one.app},`,
    );

    await one.commitSyncer(await one.readLines('site-a'));
    for (const site of SITE_NAMES) {
      await flux.awaitSource(site);
      await flux.clients[site].patch(one.syncerKey(one.parent), { spec: { suspend: false } }, MERGE);
    }
    await one.expectSites({ 'site-a': 'web:2×0', 'site-b': 'web:2×2' });
    await one.run('site-a');
    await one.expectSites({ 'site-a': 'web:2×2', 'site-b': 'web:2×0' });
  },
);

it(
  'has Git deploy a standby that has nothing, and stops the site that returns [S9.21] [S19.7]',
  TIMEOUT,
  async () => {
    const own = (app: string, site: SiteName) =>
      kustomization(`${app}-web`, `${app}/${site === 'site-a' ? 'on' : 'off'}`);
    const marker = (app: string, name: string) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { namespace: app, name },
    });
    const one = await deploy({
      render(app) {
        void flux.commit({
          [`${app}/on`]: [deployment(app, 'web', 1, 2)],
          [`${app}/off`]: [marker(app, 'off')],
        });
        return [marker(app, 'base')];
      },
      local: (app, site) => [own(app, site)],
      spec: (app) => ({
        gitOps: { syncers: [`${FLUX_NAMESPACE}/Kustomization/${app}-web`] },
        switch: {
          ...keyOf(own(app, 'site-a')),
          field: '/spec/path',
          active: `./${app}/on`,
          standby: `./${app}/off`,
        },
      }),
    });
    await one.expectSites({ 'site-a': 'web:1×2', 'site-b': '' });
    await one.awaitReason('ChecksPassed');
    await withoutSiteA(() => one.run('site-b', EMERGENCY));
    await one.expectSites({ 'site-b': 'web:1×2' });
    expect((await one.awaitReason('ChecksPassed')).status.activeSite).toBe('site-b');
  },
);

describe.concurrent('a move', TIMEOUT, () => {
  const database = (app: string, primary: string) => ({
    apiVersion: 'postgresql.cnpg.io/v1',
    kind: 'Cluster',
    metadata: { namespace: app, name: 'db' },
    spec: { replica: { primary } },
  });
  /** Git has no counts. */
  const uncounted = (app: string, release: number) => deployment(app, 'web', release);
  async function park(one: Awaited<ReturnType<typeof deploy>>): Promise<void> {
    await sites.b.patch(keyOf(uncounted(one.app, 1)), { spec: { replicas: 0 } }, MERGE);
    await sites.cli('ready', 'shop-to-site-b', '--now', '-n', one.stack.namespace);
  }

  it('keeps the role and the weight that a person sets at its Approvals [S19.2] [S19.6]', async ({
    expect,
  }) => {
    const WEIGHT = 'external-dns.alpha.kubernetes.io/aws-weight';
    const ingress = (app: string, weight: string) => ({
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: { namespace: app, name: 'web', annotations: { [WEIGHT]: weight } },
      spec: { defaultBackend: { service: { name: 'web', port: { number: 80 } } } },
    });
    const one = await deploy({
      render: (app, site, release) => [
        uncounted(app, release),
        database(app, 'db-a'),
        ingress(app, site === 'site-a' ? '100' : '0'),
      ],
      spec: () => ({ data: [{ name: 'db', covers: ['Cluster/db'] }], traffic: undefined }),
    });
    await park(one);
    const { stack, app } = one;
    expect((await one.end('site-b')).status.message).toMatch(
      /Cluster\/db \/spec\/replica\/primary, .*aws-weight/,
    );
    const run = await stack.execute('shop-to-site-b', EMERGENCY);
    await stack.until(run, ({ status }) => status?.waitingFor === 'Approval');
    for (const object of [database(app, 'db-b'), ingress(app, '100')])
      await sites.b.patch(keyOf(object), object, MERGE);
    await flux.reconcile('site-b', app);
    expect((await approveToEnd(stack, run)).status.phase).toBe('Succeeded');
    await one.expectSites({ 'site-a': 'web:1×0', 'site-b': 'web:1×1' });
    expect((await sites.b.get<Live>(keyOf(database(app, '')))).spec.replica.primary).toBe('db-b');
    expect((await sites.b.get<Live>(keyOf(ingress(app, '')))).metadata.annotations[WEIGHT]).toBe('100');
    expect(await one.listSuspended('site-b')).toEqual([app]);
  });

  it('treats the writes of a data workflow by the same rule [S19.6] [S19.8]', async ({ expect }) => {
    const promote = (app: string) => ({
      name: 'promote',
      type: 'KubernetesResource',
      target: { kubeconfigSecretRef: { name: '{{ .params.to }}' } },
      resource: {
        operation: 'Patch',
        manifest: JSON.stringify({
          apiVersion: 'v1',
          kind: 'ConfigMap',
          metadata: { namespace: app, name: 'db' },
          data: { primary: '{{ .params.to }}' },
        }),
      },
    });
    const config = (app: string) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { namespace: app, name: 'db' },
      data: { primary: 'site-a' },
    });
    const parameters = [{ name: 'from' }, { name: 'to' }];
    const one = await deploy({
      render: (app, _, release) => [uncounted(app, release), config(app)],
      spec: () => ({ data: [{ name: 'db', covers: ['StatefulSet/db'], workflowRef: { name: 'promote' } }] }),
      workflows: (app) => [
        {
          apiVersion: API_VERSION,
          kind: 'DRWorkflow',
          metadata: { name: 'promote' },
          spec: { parameters, actions: [promote(app)] },
        },
      ],
    });
    await park(one);
    expect((await one.end('site-b')).status.message).toMatch(
      /would fail with Contested: .* paths: \[\/data\/primary\]/,
    );
    await one.run('site-b', EMERGENCY);
    await one.expectSites({ 'site-b': 'web:1×1' });
    expect((await sites.b.get<Live>(keyOf(config(one.app)))).data.primary).toBe('site-b');
    expect([await one.listSuspended('site-a'), await one.listSuspended('site-b')]).toEqual([[], [one.app]]);
    await one.awaitReason('GitOpsSuspended');
    await one.commitSyncer(await one.readLines('site-a'));
    await poll(async () => (await sites.b.get<Live>(one.syncerKey())).spec.ignore);
    await sites.b.patch(one.syncerKey(), { spec: { suspend: false } }, MERGE);
    await one.release(2);
    await one.expectSites({ 'site-b': 'web:2×1' });
    expect((await sites.b.get<Live>(keyOf(config(one.app)))).data.primary).toBe('site-b');
  });

  it('finds a count that does not follow the switch, before the traffic moves [S19.5] [S19.7]', async ({
    expect,
  }) => {
    const one = await deploy(
      withSwitch((app, site, release) => [
        deployment(app, 'mail', release, site === 'site-a' ? 1 : 0),
        deployment(app, 'web', release, FOLLOWS),
      ]),
    );
    await one.awaitReason('ChecksPassed');
    const { status } = await one.end('site-b');
    expect(status).toMatchObject({
      phase: 'Failed',
      message: expect.stringContaining('Deployment/mail /spec/replicas'),
    });
    expect(await one.listSuspended('site-a')).toEqual([]);
    await one.run('site-b', EMERGENCY);
    await one.expectSites({ 'site-a': 'mail:1×0 web:1×0', 'site-b': 'mail:1×1 web:1×2' });
    for (const site of SITE_NAMES) expect(await one.listSuspended(site)).toEqual([one.app]);
  });

  it('is refused if the syncer of its destination is suspended, but not if that of its source is [S19.4]', async ({
    expect,
  }) => {
    const one = await deploy({ render: (app, _, release) => [uncounted(app, release)] });
    await park(one);
    await sites.b.patch(one.syncerKey(), { spec: { suspend: true } }, MERGE);
    expect((await one.end('site-b')).status.message).toContain(
      'is suspended, so this site may lack the current release',
    );
    await sites.b.patch(one.syncerKey(), { spec: { suspend: false } }, MERGE);
    await sites.a.patch(one.syncerKey(), { spec: { suspend: true } }, MERGE);
    await one.run('site-b');
    expect((await one.end('site-a')).status.reason).toBe('PlanNotReady');
    await one.expectSites({ 'site-a': 'web:1×0', 'site-b': 'web:1×1' });
  });

  it("keeps KEDA running at a site that Git parks with KEDA's annotation [S19.2] [S19.3]", async ({
    expect,
  }) => {
    const scaler = (app: string, annotations = {}) => ({
      apiVersion: 'keda.sh/v1alpha1',
      kind: 'ScaledObject',
      metadata: { namespace: app, name: 'web', annotations },
      spec: { scaleTargetRef: { name: 'web' }, minReplicaCount: 1 },
    });
    const PAUSE = 'autoscaling.keda.sh/paused';
    let parked: object = { [`${PAUSE}-replicas`]: '0' };
    const one = await deploy({
      render: (app, site, release) => {
        const object = scaler(app, site === 'site-b' ? parked : {});
        return [
          uncounted(app, release),
          { ...object, spec: { ...object.spec, maxReplicaCount: release + 5 } },
        ];
      },
    });
    await park(one);
    expect(condition(await one.awaitReason('HasGaps'), 'Ready').message).toContain(
      'paused-replicas out of Git',
    );
    parked = { [PAUSE]: 'true' };
    await one.release(1);
    await poll(async () => (await sites.b.get<Live>(keyOf(scaler(one.app)))).metadata.annotations[PAUSE]);
    await park(one);
    await one.commitSyncer(await one.readLines('site-b'));
    await poll(async () => (await sites.b.get<Live>(one.syncerKey())).spec.ignore);
    await one.run('site-b');
    await one.release(2);
    await one.expectSites({ 'site-a': 'web:2×0', 'site-b': 'web:2×1' });
    const live = await poll(
      () => sites.b.get<Live>(keyOf(scaler(one.app))),
      ({ spec }: Live) => spec.maxReplicaCount === 7,
    );
    expect(Object.entries(live.metadata.annotations).filter(([key]) => key.startsWith(PAUSE))).toEqual([
      [PAUSE, 'false'],
    ]);
  });
});
