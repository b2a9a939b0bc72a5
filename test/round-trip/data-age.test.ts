/** The age of the standby's data, read from the standby alone. */
import { afterAll, beforeAll, describe, it, type TestContext } from 'vitest';
import { keyOf, type KubeClient } from '../../kube/client.js';
import { drover } from '../support/drover.js';
import type { SecondCluster } from '../support/second-cluster.js';
import { servers } from '../support/servers.js';
import { condition, poll, unique } from '../support/stack.js';
import { connectSites, startClusters } from './relayed-sites.js';
import { workload } from './support.js';

let clusters: SecondCluster[];
let a: KubeClient;
let b: KubeClient;
beforeAll(async () => {
  clusters = await startClusters();
  [a, b] = clusters.map(({ kube }) => kube);
});
afterAll(() => Promise.all(clusters.map((cluster) => cluster.close())));

const ago = (minutes: number): string => new Date(Date.now() - minutes * 60_000).toISOString();

async function open({ onTestFinished }: TestContext) {
  const sites = await connectSites(clusters);
  onTestFinished(() => sites.close());
  const app = unique('shop');
  const replica = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: app, name: 'replica' } };
  for (const kube of [a, b]) {
    await kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: app } });
    await kube.create(workload('Deployment', app, 'web', Number(kube === a)));
    await kube.create({
      ...replica,
      data: { time: kube === a ? '' : ago(1), follows: kube === a ? '' : 'site-a' },
    });
  }
  return {
    ...sites,
    app,
    replica: keyOf(replica),
    report: (data: object) => b.patch(keyOf(replica), { data }, { kind: 'merge' }),
    cli: async (...args: string[]) => {
      const { out, err } = await drover(...args, '-n', sites.stack.namespace);
      return out + err;
    },
  };
}

describe.concurrent('the age of the data', { timeout: 600_000 }, () => {
  it("decides an application's readiness, and is shown before and after an Emergency run [O13.11]", async (test) => {
    const { expect } = test;
    const { stack, app, replica, report, cli, ...sites } = await open(test);
    await stack.workflow('promote', {
      parameters: ['from', 'to'].map((name) => ({ name, required: true })),
      actions: [
        {
          name: 'replica',
          type: 'Wait',
          target: { kubeconfigSecretRef: { name: '{{ .params.to }}' } },
          wait: { for: replica, condition: 'object != null' },
          outputs: {
            lastSync: 'object.data.time',
            gap: 'object.data.follows == params.from ? "" : params.to + " does not follow " + params.from',
          },
        },
      ],
    });
    await sites.createApplication({
      namespaces: [app],
      objectives: { rpo: '10m' },
      data: [{ name: 'db', covers: [], workflowRef: { name: 'promote' } }],
      traffic: [],
    });
    const readReason = async () => condition(await sites.surveyNow(), 'Ready').reason;
    await poll(sites.readApplication, (now) => condition(now, 'Ready')?.reason === 'ChecksPassed');
    expect(await cli('ready', 'shop-to-site-b')).toMatch(
      /oldest data at site-b, db, was \dm\d+s old \(RPO 10m\)/,
    );

    await report({ time: '' });
    expect(await readReason()).toBe('RPOUnknown');
    expect((await sites.readApplication()).status.data.lastSync).toBeUndefined();
    const lastSync = ago(30);
    await report({ time: lastSync, follows: '' });
    const refused = await sites.finish(await stack.execute('shop-to-site-b'));
    expect(refused.status.message).toContain('data/db: site-b does not follow site-a');
    await report({ follows: 'site-a' });
    expect(await readReason()).toBe('RPOMissed');
    expect(await (await fetch(servers.endpoints.metrics.bridge)).text()).toMatch(
      /^drover_bridge_application_data_age_seconds (1[89]|2\d)\d\d\b/m,
    );

    await sites.setLost('site-a', true);
    expect(await readReason()).toBe('SiteUnreachable');
    const emergency = ['--run-mode', 'Emergency'];
    expect(await cli('failover', '--from', 'site-a', ...emergency, '--dry-run')).toMatch(
      /DATA AGE[^]* 3\dm\d+s /,
    );
    const proposal = await stack.execute('shop-to-site-b', {
      runMode: 'Emergency',
      approval: { approvers: { users: ['bob'] } },
    });
    const { status } = await stack.until(proposal, (now) => now.status?.approval !== undefined);
    expect(status.approval.message).toContain(`site-b has the data up to ${lastSync}`);
    await cli('cancel', proposal.metadata.name, '--yes');
    await stack.ended(proposal);

    // The run reads for itself what has arrived since the survey.
    await report({ time: ago(20) });
    expect(
      await cli('failover', 'shop', '--to', 'site-b', ...emergency, '--name', 'urgent', '--yes'),
    ).toContain(`site-b has the data up to ${lastSync}`);
    const run = await stack.ended({ metadata: { name: 'urgent', namespace: stack.namespace } });
    expect(run.status).toMatchObject({
      phase: 'Succeeded',
      objectives: { rpo: { state: 'Missed', target: '10m', measured: expect.stringMatching(/^2\dm/) } },
    });

    await sites.setLost('site-a', false);
    const back = await poll(sites.readApplication, (now) => condition(now, 'Ready')?.reason === 'HasGaps');
    expect(condition(back, 'Ready').message).toContain('site-a does not follow site-b');
    expect(back.status.data).toMatchObject({
      site: 'site-a',
      entries: [{ message: 'site-a reports no replication' }],
    });
  });

  it("is read at a target for a user's own plan [O6.1]", async (test) => {
    const { expect } = test;
    const { stack, replica, report, cli, setLost } = await open(test);
    const target = { kubeconfigSecretRef: { name: 'site-b' } };
    const objectives = {
      rpo: '10m',
      lastSyncFrom: { manifestRef: { ...replica, jsonPath: '{.data.time}', target } },
    };
    const pause = { name: 'pause', type: 'Wait', wait: { duration: '1ms' } };
    await stack.simplePlan('own', [pause], { plan: { objectives, readiness: undefined } });
    const run = async (more = {}) =>
      (await stack.ended(await stack.execute('own', { rerun: 'Allowed', ...more }))).status;

    expect((await run()).objectives.rpo).toMatchObject({ state: 'Met' });
    await report({ time: ago(30) });
    expect((await run()).unaccepted).toEqual(['PlanNotReady:own/rpo']);
    expect(await cli('preflight', 'own')).toContain('the last replication is 30m');
    await setLost('site-b', true);
    expect(await run({ runMode: 'Emergency' })).toMatchObject({
      phase: 'Succeeded',
      objectives: { rpo: { state: 'Unknown' } },
    });
  });
});
