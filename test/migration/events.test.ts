/**
 * Migrations through the gateway, over real HTTP and a real Kafka. Lost and duplicate events are tested in
 * test/fuzz/migration.
 */
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Producer, stringSerializers } from '@platformatic/kafka';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { poll } from '../support/poll.js';
import { encodeMigrationMessage } from '../../api/migration/event-codecs.js';
import { dataPaths } from '../../local/data/paths.js';
import { readState } from '../../local/data/state.js';
import {
  fetchMigrationHistories,
  recordMigrationHistories,
  extractHistoryText,
} from './support/histories.js';
import {
  randomName,
  startMigrationTestEnvironment,
  reasonsOf,
  type MigrationTestEnvironment,
} from './support/environment.js';

let environment: MigrationTestEnvironment;
const KAFKA = { transport: 'kafka' } as const;

const ports = async () => (await readState(dataPaths(environment.dataDir).state))?.ports;
const waitUntilOn = (cluster: string, hub: string | null) =>
  poll(
    () => environment.oracle(),
    ({ clusters }) => clusters[cluster] === hub,
  );

describe('with CloudEvents', { timeout: 400_000 }, () => {
  beforeAll(async () => {
    environment = await startMigrationTestEnvironment(await mkdtemp(join(tmpdir(), 'events-')), {
      hubs: { transport: 'http', protocol: 'directional' },
    });
  }, 600_000);
  afterAll(() => environment.close());

  it('migrates clusters over HTTP, with no kubeconfig in the workflow history [M9.1] [M9.2] [M9.3]', async () => {
    const migration = await environment.migrate(await environment.clusters(3));
    expect((await migration.ended()).status?.phase).toBe('Completed');
    expect(await migration.audit()).toEqual([]);
    const history = await extractHistoryText([
      ...(await fetchMigrationHistories(environment.temporal, await migration.workflowId())).values(),
    ]);
    expect(history).toContain('hubReport');
    expect(history).not.toMatch(/eyJhcGlWZXJzaW9u|eyJhbGci/);
  });

  it('reports with fields of the wrong type do not stop a run [M11.6]', async () => {
    const [cluster] = await environment.clusters(1, { reconnect: 'never' });
    const migration = await environment.migrate([cluster]);
    await environment.waitUntilFlipped(cluster);
    const run = environment.temporal.workflow.getHandle(await migration.workflowId());
    const unprintable = { toString: 7 };
    await run.signal('hubReport', null);
    for (const fields of [{ errMessage: unprintable }, { clusterErrors: { [cluster]: unprintable } }])
      await run.signal('hubReport', {
        eventId: randomName('event'),
        role: 'target',
        stage: 'Registering',
        round: 0,
        ...fields,
      });
    await environment.setDelays([cluster], { reconnect: '0s' });
    expect((await migration.ended()).status?.phase).toBe('Completed');
  });

  describe('over Kafka', () => {
    beforeAll(() => environment.restartDead(KAFKA).then(() => undefined), 600_000);

    it('migrates one cluster and rolls back another when the gateway and agents are killed [M9.2] [M9.8]', async () => {
      const [[good], [bad]] = await Promise.all([
        environment.clusters(1),
        environment.clusters(1, { reconnect: 'never' }),
      ]);
      const migration = await environment.migrate([good, bad]);
      await waitUntilOn(good, 'hub-b');
      await waitUntilOn(bad, null);
      await Promise.all([
        environment.kill('gateway'),
        ...environment.names.map((hub) => environment.kill('hubAgent', hub)),
      ]);
      await migration.cancel();
      await environment.restartDead(KAFKA);
      expect(reasonsOf(await migration.ended())).toMatchObject({
        phase: 'Failed',
        ResourceRolledBack: 'ResourceRolledBack',
        ResourceCleaned: 'ResourceCleaned',
      });
      // A known limitation of this protocol: the target releases the cluster before the source accepts it again.
      expect(await migration.audit()).toEqual([expect.stringMatching(`^${bad} .RolledBack.: stranded`)]);
      await recordMigrationHistories(environment.temporal, await migration.workflowId(), 'events');
    });

    it('a migration completes after the broker is unavailable for longer than the stage timeout [M4.6]', async () => {
      const [cluster] = await environment.clusters(1, { reconnect: 'never' });
      const migration = await environment.migrate([cluster], { supportedConfigs: { stageTimeout: '10s' } });
      await waitUntilOn(cluster, null);
      await environment.kill('kafka');
      await environment.setDelays([cluster], { reconnect: '0s' });
      await sleep(15_000);
      await environment.restartDead(KAFKA);
      expect((await migration.ended()).status?.phase).toBe('Completed');
      expect(await migration.audit()).toEqual([]);
    });

    it("reads snappy-compressed chunks, and drops and counts a report on another hub's topic [M9.1] [M9.2]", async () => {
      const { kafka, gateway } = (await ports()) ?? {};
      const { data, ...attributes } = encodeMigrationMessage(
        {
          kind: 'report',
          sender: 'hub-b',
          receiver: 'global-hub',
          migrationId: 'any',
          time: Date.now(),
          stage: 'Registering',
          findings: { errMessage: 'forged' },
        },
        'current',
      );
      const part = (value: string, more: object) => ({
        topic: 'gh-status.hub-a',
        value,
        headers: Object.fromEntries(
          Object.entries({ ...attributes, ...more }).map(([name, text]) => [`ce_${name}`, String(text)]),
        ),
      });
      const text = JSON.stringify(data);
      const whole = { id: randomName('event'), extsize: text.length };
      const messages = [
        part('not JSON', { id: 'other' }),
        part(text.slice(0, 9), { ...whole, extoffset: 9 }),
        part(text.slice(9), { ...whole, extoffset: text.length }),
      ];
      const producer = new Producer({
        clientId: 'test',
        bootstrapBrokers: [`127.0.0.1:${kafka}`],
        serializers: stringSerializers,
      });
      await producer.send({ compression: 'snappy', messages });
      await producer.close();
      const metrics = await poll(
        async () => (await fetch(`http://127.0.0.1:${gateway}/metrics`)).text(),
        (page) => page.includes('fate="wrong_sender"'),
      );
      expect(metrics).toMatch(/fate="malformed".*\} 1\n/);
    });
  });
});
