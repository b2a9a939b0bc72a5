/**
 * Migrations with native agents, on real API servers and a real Temporal. Delay settings hold the clusters and
 * cancellations end the migrations, so nothing here depends on timing. Deadlines are tested in test/fuzz/migration,
 * with a virtual clock.
 */
import { readFile } from 'node:fs/promises';
import { beforeAll, describe, expect, it } from 'vitest';
import { poll } from '../support/poll.js';
import { ANNOTATIONS, LABELS } from '../../api/core/group.js';
import { HUB_KINDS } from '../../api/migration/hub-kinds.js';
import { readHubLink } from '../../api/migration/hub-link.js';
import {
  CLUSTER_ANNOTATIONS,
  GLOBAL_HUB_NAMESPACE,
  MIGRATION_MARK,
  MIGRATION_ANNOTATIONS,
} from '../../api/migration/names.js';
import { findMigrationCondition } from '../../api/migration/run-record.js';
import { applyCrds } from '../../local/apply.js';
import { buildSchemalessCrd } from '../../local/hubs/objects.js';
import { hubQueues, type MigrationInput } from '../../workflows/migration/contract.js';
import { createWorkflows } from '../../temporal/workflows.js';
import { droverIn } from '../support/drover-in.js';
import {
  fetchMigrationHistories,
  recordMigrationHistories,
  extractHistoryText,
} from './support/histories.js';
import {
  DISPOSABLE_NAMESPACE,
  randomName,
  reasonsOf,
  NO_ADMISSION_NAMESPACE,
  type MigrationHandle,
  type MigrationTestEnvironment,
} from './support/environment.js';
import { sharedMigrationEnvironment } from './support/shared-environment.js';

let environment: MigrationTestEnvironment;

beforeAll(async () => {
  environment = await sharedMigrationEnvironment();
  await environment.createNamespace(NO_ADMISSION_NAMESPACE, { [LABELS.admission]: 'disabled' });
}, 600_000);

const drover = (line: string) => droverIn(environment.dataDir, ...line.split(' '));

/** A migration that stays in Registering, with its one cluster between the hubs. */
async function startHeldMigration(metadata = {}): Promise<{ cluster: string; migration: MigrationHandle }> {
  const [cluster] = await environment.clusters(1, { reconnect: 'never' });
  const migration = await environment.migrate([cluster], {}, metadata);
  await environment.waitUntilFlipped(cluster);
  return { cluster, migration };
}

describe('migrating clusters', () => {
  it('migrates clusters, leaves nothing behind and leaks no secret [M1.1] [M1.6] [M4.8] [M7.1] [M8.1] [M8.3] [M11.1] [M11.3] [M11.6]', async () => {
    const clusters = await environment.clusters(2, { reconnect: 'never' });
    const canary = randomName('canary');
    const key = { ...HUB_KINDS.cluster, name: clusters[0] };
    await environment.hub('hub-a').patch(key, { metadata: { labels: { canary } } }, { kind: 'merge' });
    const migration = await environment.migrate(clusters);
    await environment.waitUntilFlipped(...clusters);
    const workflowId = await migration.workflowId();
    expect(await environment.temporal.workflow.getHandle(workflowId).query('progress')).toMatchObject({
      phase: 'Registering',
    });
    type Secret = { data: Record<string, string> };
    const { token = '' } =
      (
        await environment.global.get<Secret>({
          ...HUB_KINDS.secret,
          namespace: 'hub-b',
          name: migration.name,
        })
      )?.data ?? {};
    const { kubeconfig = '' } =
      (
        await environment
          .hub('hub-a')
          .get<Secret>({ ...HUB_KINDS.secret, namespace: 'multicluster-engine', name: 'bootstrap-hub-b' })
      )?.data ?? {};
    await environment.setDelays(clusters, { reconnect: '0s' });

    const ended = await migration.ended();
    expect(reasonsOf(ended)).toMatchObject({
      phase: 'Completed',
      MigrationStarted: 'InstanceStarted',
      ResourceValidated: 'ResourceValidated',
      ResourceInitialized: 'ResourceInitialized',
      ResourceDeployed: 'ResourcesDeployed',
      ClusterRegistered: 'ClusterRegistered',
      ResourceCleaned: 'ResourceCleaned',
    });
    expect(await migration.audit()).toEqual([]);
    expect((await environment.hub('hub-b').get(key))?.metadata.labels).toMatchObject({ canary });
    for (const reason of [
      'MigrationStarted',
      'Initializing',
      'Deploying',
      'Registering',
      'Cleaning',
      'Completed',
    ])
      await migration.event(reason);

    const histories = await fetchMigrationHistories(environment.temporal, workflowId);
    expect([...histories.keys()].map((id) => id.slice(workflowId.length))).toEqual([
      '',
      '/deploy/1',
      '/register/1',
      '/clean/1',
    ]);
    const processes = await Promise.all([
      environment.processOf('bridge'),
      environment.processOf('worker'),
      ...environment.names.map((hub) => environment.processOf('hubAgent', hub)),
    ]);
    const history = await extractHistoryText([...histories.values()]);
    expect(history).toContain('"parcel"');
    expect(history).toContain(hubQueues(workflowId.split('/')[1] ?? '', 'hub-b').waits);
    const seen = [
      history,
      JSON.stringify([ended, await migration.events(), await migration.data()]),
      ...(await Promise.all(processes.map(({ log }) => readFile(log, 'utf8')))),
    ].join();
    expect([token, atob(token), kubeconfig, canary].filter((secret) => seen.includes(secret))).toEqual([]);
    await recordMigrationHistories(environment.temporal, workflowId, 'completed');
    await migration.request('rollback');
    await migration.event('RequestIgnored');
  });

  it('moves a cluster once the target has its ManifestWorks, or their loss is accepted [M7.3] [M7.4] [M7.5]', async () => {
    const [kept, lost = ''] = await environment.clusters(2);
    const [source, target] = [environment.hub('hub-a'), environment.hub('hub-b')];
    const work = (namespace: string, name = 'shop', labels = {}) => ({
      ...HUB_KINDS.work,
      metadata: { namespace, name, labels },
      spec: {},
    });
    const ofAddon = { 'open-cluster-management.io/addon-name': 'volsync' };
    for (const one of [work(kept), work(lost, 'addon-volsync-deploy-0', ofAddon)]) await source.create(one);
    const config = {
      ...HUB_KINDS.klusterletConfig,
      metadata: { name: lost },
      spec: { priorityClassName: 'high' },
    };
    await source.create(config);
    const annotations = { [CLUSTER_ANNOTATIONS.klusterletConfig]: lost };
    await source.patch(
      { ...HUB_KINDS.cluster, name: lost },
      { metadata: { annotations } },
      { kind: 'merge' },
    );
    const route = `${kept} ${lost} --from hub-a --to hub-b`;
    const hubsOf = async () => {
      const { clusters } = await environment.oracle();
      return [clusters[kept], clusters[lost]];
    };

    expect(await drover(`migration run ${route} --watch --yes`)).toMatchObject({ code: 1 });
    expect(await hubsOf()).toEqual(['hub-a', 'hub-a']);
    await target.create({ ...HUB_KINDS.namespace, metadata: { name: kept } });
    await target.create(work(kept));
    const entries = `WorksStayBehind:${lost},KlusterletSettingsStayBehind:${lost}`;
    expect(await drover(`migration preflight ${route}`)).toMatchObject({
      code: 1,
      out: expect.stringContaining(`accept=${entries}`),
    });
    expect(await drover(`migration run ${route} --accept ${entries} --watch --yes`)).toMatchObject({
      code: 0,
    });
    expect(await hubsOf()).toEqual(['hub-b', 'hub-b']);
    expect(await target.get({ ...HUB_KINDS.work, namespace: kept, name: 'shop' })).toBeDefined();
    await source.delete({ ...HUB_KINDS.klusterletConfig, name: lost });
  });

  it('keeps the seven of ten clusters that arrived, and rolls back the other three [M1.7] [M3.6] [M5.3] [M6.1] [M7.2]', async () => {
    const [good, bad] = await Promise.all([
      environment.clusters(7),
      environment.clusters(3, { reconnect: 'never' }),
    ]);
    const migration = await environment.migrate([...good, ...bad]);
    await migration.waitForMessage('ClusterRegistered', '7 of 10 clusters registered');
    expect(await drover(`migration cancel ${migration.name} --yes --watch`)).toMatchObject({
      code: 2,
      out: expect.stringMatching(/RolledBack: +c-/),
    });
    expect(reasonsOf(await migration.ended())).toMatchObject({
      phase: 'Failed',
      ClusterRegistered: 'Cancelled',
      ResourceRolledBack: 'ResourceRolledBack',
      ResourceCleaned: 'ResourceCleaned',
    });
    expect(await migration.data()).toMatchObject({
      success: JSON.stringify(good),
      failure: JSON.stringify(bad),
      'all-clusters': JSON.stringify([...good, ...bad]),
    });
    expect(await migration.audit()).toEqual([]);
    expect(await migration.event('RegisteringFailed', 3)).toHaveLength(3);
    await recordMigrationHistories(environment.temporal, await migration.workflowId(), 'partly-rolled-back');
    await migration.request('rollback');
    expect(await migration.event('RequestIgnored')).toEqual([
      expect.stringContaining('nothing is left to do'),
    ]);
  });

  it('continues after the bridge, the worker and both agents are killed (restart fault 1) [M10.1] [M11.4]', async () => {
    const { cluster, migration } = await startHeldMigration();
    await Promise.all([
      environment.kill('bridge'),
      environment.kill('worker'),
      ...environment.names.map((hub) => environment.kill('hubAgent', hub)),
    ]);
    await environment.setDelays([cluster], { reconnect: '0s' });
    await environment.restartDead();
    expect((await migration.ended()).status?.phase).toBe('Completed');
    expect(await migration.audit()).toEqual([]);
  });

  it('names the agent that is not picking up tasks [M8.2]', async () => {
    const clusters = await environment.clusters(1);
    await environment.kill('hubAgent', 'hub-b');
    const migration = await environment.migrate(clusters);
    const waiting = await migration.waitForMessage('Progressing', 'has not picked up a task');
    await environment.restartDead();
    expect(findMigrationCondition(waiting, 'Progressing')).toMatchObject({
      reason: 'AgentUnreachable',
      message: expect.stringContaining('hub-b'),
    });
    expect((await migration.ended()).status?.phase).toBe('Completed');
  });
});

describe('the queue', () => {
  it('runs different hub pairs concurrently, and advances past a failed, a cancelled and a deleted migration (restart fault 6) [M2.1] [M2.3] [M2.4] [M6.2]', async () => {
    const { cluster, migration: first } = await startHeldMigration();
    const failing = await environment.migrate(['missing'], {}, { name: randomName('a') });
    const cancelled = await environment.migrate([cluster], {}, { name: randomName('b') });
    const last = await environment.migrate(await environment.clusters(1), {}, { name: randomName('c') });
    const opposite = await environment.migrate(await environment.clusters(1, { on: 'hub-b' }), {
      from: 'hub-b',
      to: 'hub-a',
    });
    expect((await opposite.ended()).status?.phase).toBe('Completed');
    expect(reasonsOf(await failing.waitForMessage('MigrationStarted', first.name))).toMatchObject({
      phase: 'Pending',
      MigrationStarted: 'Waiting',
    });
    await cancelled.cancel();
    expect(reasonsOf(await cancelled.ended())).toMatchObject({
      phase: 'Failed',
      ResourceValidated: 'Cancelled',
    });

    await environment.global.delete(first.key);
    await first.gone();
    expect(reasonsOf(await failing.ended()).ResourceValidated).toBe('ClusterNotFound');
    expect((await last.ended()).status?.phase).toBe('Completed');
    expect(await first.audit({ [cluster]: { result: 'RolledBack' } })).toEqual([]);
    expect([...(await last.audit()), ...(await opposite.audit())]).toEqual([]);
  });

  it('advances past a terminated migration, which a later request rolls back [M1.2] [M2.5] [M6.4] [M6.5]', async () => {
    const { cluster, migration } = await startHeldMigration();
    await migration.waitForMessage('ClusterRegistered', '0 of 1');
    await migration.request('rollback');
    expect(await migration.event('RequestIgnored')).toEqual([expect.stringContaining('is Registering')]);
    const next = await environment.migrate([cluster]);
    await environment.temporal.workflow.getHandle(await migration.workflowId()).terminate();
    expect(findMigrationCondition(await migration.ended(), 'ClusterRegistered')).toMatchObject({
      reason: 'Error',
      message: expect.stringMatching(/^RunTerminated.*rollback/),
    });
    expect(findMigrationCondition(await next.ended(), 'ResourceValidated')?.message).toContain(
      `${migration.name} has claimed it`,
    );
    expect(await migration.results()).toMatchObject({ [cluster]: { result: 'RollbackPending' } });

    await migration.request('rollback');
    const ended = await migration.ended();
    expect(reasonsOf(ended)).toMatchObject({ phase: 'Failed', ResourceRolledBack: 'ResourceRolledBack' });
    expect(ended.metadata.annotations?.[MIGRATION_ANNOTATIONS.epoch]).toBe('2');
    expect(await migration.audit()).toEqual([]);
    await recordMigrationHistories(environment.temporal, await migration.workflowId(), 'requested-rollback');
  });

  it('holds a migration that Git creates again after its deletion, without blocking others [M2.7]', async () => {
    const metadata = { name: randomName('git'), labels: { 'kustomize.toolkit.fluxcd.io/name': 'fleet' } };
    const { cluster, migration: first } = await startHeldMigration(metadata);
    await environment.global.delete(first.key);
    await first.gone();
    await environment.setDelays([cluster], { reconnect: '0s' });

    const again = await environment.migrate([cluster], {}, metadata);
    await again.event('RequestTooOld');
    const other = await environment.migrate(await environment.clusters(1));
    expect((await other.ended()).status?.phase).toBe('Completed');
    expect(reasonsOf(await again.read())).toEqual({ phase: 'Pending', Progressing: 'RequestTooOld' });
    expect((await environment.oracle()).clusters[cluster]).toBe('hub-a');

    await again.annotate({ [MIGRATION_ANNOTATIONS.requestedAt]: new Date().toISOString() });
    expect((await again.ended()).status?.phase).toBe('Completed');
    expect(await again.audit()).toEqual([]);
  });

  it('starts nothing while the Global Hub manager has replicas, and fails a migration that the manager started [M2.6]', async () => {
    const labels = { app: 'manager' };
    const manager = {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      namespace: NO_ADMISSION_NAMESPACE,
      name: 'multicluster-global-hub-manager',
    };
    const { apiVersion, kind, ...metadata } = manager;
    await environment.global.create({
      apiVersion,
      kind,
      metadata,
      spec: {
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers: [{ name: 'manager', image: 'manager' }] } },
      },
    });
    const migration = await environment.migrate(['any'], {}, { namespace: NO_ADMISSION_NAMESPACE });
    await migration.event('OriginalControllerRunning');
    expect((await migration.read()).status).toBeUndefined();
    await environment.global.patch(
      migration.key,
      { status: { phase: 'Deploying' } },
      { kind: 'merge', subresource: 'status' },
    );
    await environment.global.delete(manager);
    expect(findMigrationCondition(await migration.ended(), 'Succeeded')?.message).toMatch(
      /^AbandonedByPreviousController/,
    );
  });
});

describe('deletion', () => {
  it.each([
    ['Validating', 'Untouched', 'ResourceValidated'],
    ['Initializing', 'RolledBack', 'ResourceInitialized'],
    ['Deploying', 'RolledBack', 'ResourceDeployed'],
    ['Rollbacking', 'RolledBack', 'ResourceRolledBack'],
    ['Cleaning', 'Migrated', 'ResourceCleaned'],
  ] as const)('in %s leaves the cluster %s [M6.2]', async (phase, result, type) => {
    const [cluster] = await environment.clusters(1, {
      secure: 'never',
      return: 'never',
      reconnect: phase === 'Cleaning' ? '0s' : 'never',
    });
    const target = environment.hub('hub-b');
    const namespace = { ...HUB_KINDS.namespace, name: cluster };
    if (phase === 'Validating') await environment.kill('hubAgent', 'hub-b');
    if (phase === 'Initializing' || phase === 'Deploying')
      await environment.setDelays(['hub-b'], { token: 'never' });
    const migration = await environment.migrate([cluster]);
    if (phase === 'Deploying') {
      // Deploying waits for a namespace that began to terminate after Validating.
      await migration.waitForMessage('ResourceInitialized', '');
      await target.create({
        ...HUB_KINDS.namespace,
        metadata: { name: cluster, finalizers: ['example.com/held'] },
      });
      await target.delete(namespace);
      await environment.setDelays(['hub-b'], { token: '0s' });
    }
    if (phase === 'Rollbacking') await environment.waitUntilFlipped(cluster).then(migration.cancel);
    expect((await migration.waitForMessage(type, '')).status?.phase).toBe(phase);
    await environment.global.delete(migration.key);
    if (phase === 'Deploying') {
      await migration.waitForMessage('ResourceRolledBack', '');
      await target.patch(namespace, { metadata: { finalizers: [] } }, { kind: 'merge' });
    }
    await environment.setDelays([cluster], { secure: '0s', return: '0s' });
    await migration.gone();
    await environment.setDelays(['hub-b'], { token: '0s' });
    if (phase === 'Validating') await environment.restartDead();
    expect(await migration.audit({ [cluster]: { result } })).toEqual([]);
  });

  it('by force lets the run roll back after its object is removed [M6.2]', async () => {
    const { cluster, migration } = await startHeldMigration({
      annotations: { [ANNOTATIONS.forceDelete]: 'true' },
    });
    await environment.global.delete(migration.key);
    await migration.gone();
    expect(await migration.event('CompensationIncomplete')).toEqual([expect.stringContaining(cluster)]);
    await poll(migration.locks, (locks) => locks.length === 0);
    expect(await migration.audit({ [cluster]: { result: 'RolledBack' } })).toEqual([]);
  });

  it('is rejected while clusters are pending, until a rollback has finished them [M6.3]', async () => {
    const { migration } = await startHeldMigration();
    await environment.temporal.workflow.getHandle(await migration.workflowId()).terminate();
    await migration.ended();
    await expect(environment.global.delete(migration.key)).rejects.toThrow('unfinished work for c-');
    await migration.request('rollback');
    await migration.ended();
    expect(await migration.audit()).toEqual([]);
    await environment.global.delete(migration.key);
    await migration.gone();
  });

  it('waits for pending clusters without the webhook, and a rollback completes it [M6.3]', async () => {
    const { cluster, migration } = await startHeldMigration({ namespace: NO_ADMISSION_NAMESPACE });
    await environment.temporal.workflow.getHandle(await migration.workflowId()).terminate();
    await environment.global.delete(migration.key);
    expect(await migration.event('WorkPending')).toEqual([expect.stringContaining(cluster)]);
    expect((await environment.oracle()).clusters[cluster]).toBeNull();
    await migration.request('rollback');
    await migration.gone();
    expect(await migration.audit({ [cluster]: { result: 'RolledBack' } })).toEqual([]);
  });

  it('of the namespace rolls the migration back, then lets the namespace terminate [M6.2]', async () => {
    const namespace = { ...HUB_KINDS.namespace, name: DISPOSABLE_NAMESPACE };
    await environment.createNamespace(DISPOSABLE_NAMESPACE);
    const { cluster, migration } = await startHeldMigration({ namespace: DISPOSABLE_NAMESPACE });
    await environment.global.delete(namespace);
    await poll(
      () => environment.global.get(namespace),
      (found) => found === undefined,
    );
    expect(await migration.audit({ [cluster]: { result: 'RolledBack' } })).toEqual([]);
  });
});

describe('bad input', () => {
  it('is rejected by the CRD, or otherwise fails without a run [M1.1] [M1.3] [M2.3]', async () => {
    const namespace = NO_ADMISSION_NAMESPACE;
    await expect(environment.migrate(undefined, {}, { namespace })).rejects.toThrow('exactly one of');
    await expect(
      environment.migrate(['a'], { includedManagedClustersPlacementRef: 'p' }, { namespace }),
    ).rejects.toThrow('exactly one of');
    await environment.global.create({
      ...HUB_KINDS.configMap,
      metadata: { namespace, name: 'taken' },
      data: { mine: 'yes' },
    });
    const cases = {
      'spec.to: "hub-a" is the same as spec.from': await environment.migrate(
        ['a'],
        { to: 'hub-a' },
        { namespace },
      ),
      RestoredCopy: await environment.migrate(
        ['a'],
        {},
        { namespace, annotations: { [ANNOTATIONS.stamp]: 'another' } },
      ),
      'the results need that name': await environment.migrate(['a'], {}, { namespace, name: 'taken' }),
    };
    for (const [text, migration] of Object.entries(cases)) {
      const ended = await migration.ended();
      expect(findMigrationCondition(ended, 'ResourceValidated')).toMatchObject({
        reason: 'ResourceInvalid',
        message: expect.stringContaining(text),
      });
      expect(findMigrationCondition(ended, 'RunRecorded')).toBeUndefined();
    }
    expect(await cases['the results need that name'].data()).toEqual({ mine: 'yes' });
  });

  it("in the run's annotations is reverted if no admission webhook rejects it [M1.2]", async () => {
    const migration = await environment.migrate(
      ['a'],
      { to: 'nowhere' },
      { namespace: NO_ADMISSION_NAMESPACE },
    );
    const { metadata } = await migration.ended();
    await migration.annotate({ [MIGRATION_ANNOTATIONS.runId]: 'edited', [ANNOTATIONS.stamp]: 'edited' });
    const restored = await poll(
      migration.read,
      (now) => now.metadata.annotations?.[ANNOTATIONS.stamp] !== 'edited',
    );
    expect(restored.metadata.annotations).toEqual(metadata.annotations);
  });

  // Admission fails open after a few seconds, which a busy machine can exceed.
  it('is rejected by the admission webhook, which also records the requester [M1.2] [M1.3] [M1.8]', async () => {
    await expect(environment.migrate(['a'], { supportedConfigs: { stageTimeout: '25h' } })).rejects.toThrow(
      'stageTimeout',
    );
    const migration = await environment.migrate(['a'], {}, { namespace: GLOBAL_HUB_NAMESPACE });
    expect((await migration.ended()).metadata.annotations?.[ANNOTATIONS.requestedBy]).toBe('drover:admin');
    await expect(migration.annotate({ [MIGRATION_ANNOTATIONS.epoch]: '7' })).rejects.toThrow(
      'cannot be changed',
    );
    await expect(
      environment.global.patch(migration.key, { spec: { to: 'hub-c' } }, { kind: 'merge' }),
    ).rejects.toThrow('spec: cannot be changed');
  });

  it('is detected by a preflight check, which claims no cluster [M3.2] [M7.2]', async () => {
    const [name, other = ''] = await environment.clusters(2);
    const source = environment.hub('hub-a');
    const hive = { apiVersion: 'hive.openshift.io/v1', kind: 'ClusterDeployment' };
    await applyCrds(source, [buildSchemalessCrd(hive)]);
    await poll(
      () => source.raw({ method: 'GET', path: '/apis' }),
      (groups) => JSON.stringify(groups).includes(hive.apiVersion),
    );
    await source.raw({
      method: 'POST',
      path: `/apis/${hive.apiVersion}/namespaces/${name}/clusterdeployments`,
      body: { ...hive, metadata: { name } },
    });
    expect(await drover(`migration preflight ${name} --from hub-a --to hub-b`)).toMatchObject({
      code: 1,
      out: expect.stringMatching(/ClusterValidateFailed.*ClusterDeployment/),
    });
    expect(await drover(`migration preflight ${other} --from hub-a --to hub-b`)).toMatchObject({ code: 0 });
    expect(
      (await source.get({ ...HUB_KINDS.cluster, name: other }))?.metadata.annotations?.[MIGRATION_MARK],
    ).toBeUndefined();
  });
});

describe('an attacker with access only to Temporal', () => {
  it('cannot move a cluster with a stolen, altered or unsigned token [M8.4]', async () => {
    const { cluster, migration } = await startHeldMigration();
    const workflowId = await migration.workflowId();
    const { runId, taskQueue } = await environment.temporal.workflow.getHandle(workflowId).describe();
    const { voucher, times } = (await createWorkflows(environment.temporal).input(
      workflowId,
      runId,
    )) as MigrationInput;
    const forgeries = {
      stolen: voucher,
      altered: { ...voucher, value: { ...voucher.value, workflowId: 'altered' } },
      [`${workflowId}/unsigned`]: { value: voucher.value },
    };
    for (const [id, forged] of Object.entries(forgeries)) {
      const args = [{ voucher: forged, times, batch: { kind: 'withdraw', number: 1, clusters: [cluster] } }];
      expect(
        await environment.temporal.workflow.execute('migrationBatch', { workflowId: id, taskQueue, args }),
      ).toMatchObject({
        done: [],
        failures: { [cluster]: { message: expect.stringMatching(/signed token|token signed/) } },
      });
    }
    expect(await environment.hub('hub-a').get({ ...HUB_KINDS.cluster, name: cluster })).toMatchObject({
      spec: { hubAcceptsClient: false },
    });
    await environment.setDelays([cluster], { reconnect: '0s' });
    expect((await migration.ended()).status?.phase).toBe('Completed');
  });

  it('cannot impersonate an agent with a different key [M8.2] [M8.4]', async () => {
    const [a, b] = await Promise.all(
      environment.names.map(
        async (name) => readHubLink(await environment.global.get({ ...HUB_KINDS.cluster, name })).key,
      ),
    );
    expect(await drover(`migration agents trust hub-b --key=${a} --yes`)).toMatchObject({ code: 0 });
    const ended = await (await environment.migrate(['any'])).ended();
    await drover(`migration agents trust hub-b --key=${b} --yes`);
    expect(findMigrationCondition(ended, 'ResourceValidated')).toMatchObject({
      reason: 'HubClusterInvalid',
      message: expect.stringContaining('is not the trusted key'),
    });
  });
});
