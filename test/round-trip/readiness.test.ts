/** Plans that a user has written by hand, with Drover on the standby and a second cluster as the primary. */
import { afterAll, beforeAll, describe, it, type TestContext } from 'vitest';
import { parseKubeconfig } from '../../local/kubeconfig.js';
import { startRelay } from '../../local/network/relay.js';
import { drover } from '../support/drover.js';
import { startSecondCluster, type SecondCluster } from '../support/second-cluster.js';
import { actionAt, condition, openStack, poll, type Stack } from '../support/stack.js';
import { issueToken, keyIn } from '../triggers/support.js';
import { checkNow, readState, scale, workload } from './support.js';

let second: SecondCluster;
beforeAll(async () => {
  second = await startSecondCluster();
});
afterAll(() => second.close());

const target = { kubeconfigSecretRef: { name: 'primary' } };
// These tests catch up by hand.
const AT_PRIMARY = {
  target,
  emergency: { timeout: '3s', retryLimit: 0, tolerateFailure: true, catchUp: false },
};
const WEB = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' };
const UP = { name: 'up', type: 'Wait', timeout: '60s', wait: { for: WEB, ready: true } };
const MOVE = [scale('web', 0, AT_PRIMARY), scale('web', 2), UP];

const storeKubeconfig = (stack: Stack, kubeconfig: string) =>
  stack.apply(
    JSON.stringify({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'primary' },
      stringData: { kubeconfig },
    }),
  );

async function deploy(
  onTestFinished: TestContext['onTestFinished'],
  actions: object[] = MOVE,
  protects = {},
) {
  const stack = await openStack('trip');
  const { namespace } = stack;
  const relay = await startRelay(parseKubeconfig(second.kubeconfig));
  onTestFinished(() => (relay.close(), stack.close()));
  await second.kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  await second.kube.create(workload('Deployment', namespace, 'web', 2));
  await stack.create(workload('Deployment', namespace, 'web', 0));
  await storeKubeconfig(stack, relay.kubeconfig);
  const readiness = {
    assumeDown: actions === MOVE ? ['primary'] : undefined,
    protects: { namespace, from: target, ...protects },
  };
  await stack.simplePlan('move', actions, { plan: { readiness } });
  return { stack, namespace, relay, check: () => checkNow(stack, 'move') };
}

describe.concurrent('readiness', () => {
  it('fails for each kind of gap between the sites, and about nothing else [O5.10]', async ({
    expect,
    onTestFinished,
  }) => {
    const { stack, namespace, check } = await deploy(onTestFinished, MOVE, { exclude: ['Deployment/debug'] });
    expect(await check()).toMatchObject({
      ready: { reason: 'ChecksPassed' },
      results: { 'Deployment/web': 'Covered' },
    });

    const needy = { volumes: [{ name: 'tls', secret: { secretName: 'tls' } }], serviceAccountName: 'mail' };
    for (const name of ['billing', 'search', 'mail', 'debug'])
      await second.kube.create(workload('Deployment', namespace, name, 1));
    await stack.create(workload('Deployment', namespace, 'search', 0));
    await stack.create(workload('Deployment', namespace, 'mail', 0, needy));
    const release = { spec: { template: { spec: { containers: [{ name: 'main', image: 'web:2' }] } } } };
    await second.kube.patch({ ...WEB, namespace }, release, { kind: 'merge' });

    const { code, out, ready, results } = await check();
    expect([code, ready.status, ready.reason]).toEqual([1, 'False', 'ChecksFailed']);
    expect(results).toEqual({
      'Deployment/billing': 'TwinMissing',
      'Deployment/debug': 'Excluded',
      'Deployment/mail': 'DependencyMissing',
      'Deployment/search': 'NotStarted',
      'Deployment/web': 'OtherImage',
    });
    expect(out).toMatch(/Deployment\/mail +1 replica +0 replicas +DependencyMissing .*ServiceAccount mail/);
    expect(out).toMatch(/Secret tls/);
  });

  it('says that an Emergency run works during the outage, and not without its workload [O5.11]', async ({
    expect,
    onTestFinished,
  }) => {
    const { stack, namespace, relay, check } = await deploy(onTestFinished);
    relay.fail('silent');
    const outage = await check();
    expect([outage.code, outage.ready.status]).toEqual([1, 'False']);
    expect(outage.out).toMatch(/^Emergency ready: True\n/);
    expect(outage.checks.SurvivesOutage).toMatch(/^True/);

    await relay.restore();
    await stack.kube.delete({ ...WEB, namespace });
    const { checks, out } = await check();
    expect(checks.EmergencyReady).toMatch(/^False: .*"start-web"/);
    expect(checks.SurvivesOutage).toMatch(/^False/);
    expect(out).not.toContain('Recovers');
  });

  it('warns that a quota has no room for a scale-up, which the failed Wait then quotes [O5.9]', async ({
    expect,
    onTestFinished,
  }) => {
    const { stack, namespace, check } = await deploy(onTestFinished, [
      scale('web', 3),
      { ...UP, timeout: '10s', retryPolicy: { limit: 0 } },
    ]);
    await stack.apply(
      "{ apiVersion: v1, kind: ResourceQuota, metadata: { name: small }, spec: { hard: { pods: '1' } } }",
    );
    await poll(
      async () =>
        (await stack.kube.get({ apiVersion: 'v1', kind: 'ResourceQuota', namespace, name: 'small' })).status
          ?.used !== undefined,
    );
    expect(await check()).toMatchObject({
      code: 0,
      ready: { reason: 'Warnings' },
      findings: [
        { at: '0/0/0', reason: 'ScaleQuota', message: expect.stringContaining('pods would exceed 1') },
      ],
      steps: { passed: 0, notChecked: 1 },
    });
    const run = await stack.ended(await stack.execute('move'));
    expect(actionAt(run, 0, 0, 1).message).toContain('exceeded quota: small');
  });

  it('warns about a token that expires soon [O5.9]', async ({ expect, onTestFinished }) => {
    const { stack, namespace, check } = await deploy(onTestFinished);
    await second.kube.create({
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: { namespace, name: 'dr' },
    });
    await second.kube.create({
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'RoleBinding',
      metadata: { namespace, name: 'dr' },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
      subjects: [{ kind: 'ServiceAccount', namespace, name: 'dr' }],
    });
    const token = await issueToken({ kube: second.kube, namespace }, 'dr', []);
    const config = JSON.parse(second.kubeconfig) as { users: object[] };
    await storeKubeconfig(
      stack,
      JSON.stringify({ ...config, users: [{ ...config.users[0], user: { token } }] }),
    );
    const { ready, findings, out } = await check();
    expect([ready.reason, findings.map(({ reason }) => reason)]).toEqual(['Warnings', ['TokenExpiring']]);
    expect(out).toContain('drover join');
    expect(out).not.toContain(token);
  });

  it('warns about a drill that is older than the actions [O5.2]', async ({ expect, onTestFinished }) => {
    const stack = await openStack('drilled');
    onTestFinished(() => stack.close());
    const rest = (duration) => ({ name: 'rest', type: 'Wait', wait: { duration } });
    await stack.simplePlan('shop', [rest('10ms')], { plan: { readiness: {}, drill: { fence: {} } } });
    await stack.ended(await stack.execute('shop', { runMode: 'Drill' }));
    expect((await checkNow(stack, 'shop')).checks.DrillCurrent).toBeUndefined();
    await stack.kube.patch(
      keyIn(stack, 'DRWorkflow', 'shop'),
      { spec: { actions: [rest('20ms')] } },
      { kind: 'merge' },
    );
    const { ready, checks } = await checkNow(stack, 'shop');
    expect([ready.reason, checks.DrillCurrent]).toEqual([
      'Warnings',
      expect.stringMatching(/^False: .*have changed/),
    ]);
  });
});

describe.concurrent('after a failover without the primary', () => {
  it('a revert is refused for the target that was given up, until the old site is stopped [S14.7] [S9.9]', async ({
    expect,
    onTestFinished,
  }) => {
    const { stack, namespace, relay } = await deploy(onTestFinished);
    const cli = (...args: string[]) => drover(...args, '-n', namespace);
    relay.fail('refused');
    await stack.ended(await stack.execute('move', { runMode: 'Emergency' }, 'first'));
    const RISK = /went on without cluster .*\(Secret primary\), which is not known to be back/;
    const refused = await cli('revert', 'first', '--yes', '--watch');
    expect([refused.code, refused.out + refused.err]).toEqual([1, expect.stringMatching(RISK)]);
    expect(await readState(stack.kube, namespace)).toEqual({ web: 2 });

    await relay.restore();
    const { code, err } = await cli(
      'continue',
      'first',
      '--owed',
      '--reason',
      'back',
      '--name',
      'fence',
      '--yes',
      '--watch',
    );
    expect(code, err).toBe(0);
    expect([await readState(second.kube, namespace), await readState(stack.kube, namespace)]).toEqual([
      { web: 0 },
      { web: 2 },
    ]);
    expect((await cli('revert', 'fence', '--yes', '--watch')).code).toBe(0);
  });

  it('a revert starts once that cluster answers again [S14.7]', async ({ expect, onTestFinished }) => {
    const { stack, namespace, relay } = await deploy(onTestFinished);
    relay.fail('refused');
    const run = await stack.ended(await stack.execute('move', { runMode: 'Emergency' }));
    expect(condition(run, 'EffectsHold').reason).toBe('StepsOwed');
    await relay.restore();
    await stack.ended(await stack.revert(run));
    expect([await readState(second.kube, namespace), await readState(stack.kube, namespace)]).toEqual([
      { web: 2 },
      { web: 0 },
    ]);
  });
});
