import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decodeMigrationEvent, encodeMigrationMessage } from './event-codecs.js';
import { EVENT_PROTOCOLS } from './hub-link.js';
import type { MigrationMessage } from './messages.js';

const STAGES = ['Validating', 'Initializing', 'Deploying', 'Registering', 'Rollbacking', 'Cleaning'] as const;

/** One message for each direction and stage. */
function messages(clusters: string[], time: number, includesPeer: boolean): MigrationMessage[] {
  const header = { migrationId: 'id', time, expires: time + 300_000 };
  const report = { ...header, kind: 'report', sender: 'hub-b', receiver: 'global-hub' } as const;
  return [
    ...STAGES.flatMap((stage): MigrationMessage[] => {
      const order = {
        ...header,
        kind: 'order',
        sender: 'global-hub',
        run: 'uid/1',
        stage,
        clusters,
        rollbackStage: stage === 'Rollbacking' ? 'Registering' : undefined,
      } as const;
      return [
        {
          ...order,
          role: 'source',
          receiver: 'hub-a',
          peer: 'hub-b',
          kubeconfig: stage === 'Initializing' ? 'e30=' : undefined,
        },
        stage === 'Deploying'
          ? {
              ...header,
              kind: 'bundle',
              sender: 'hub-a',
              receiver: 'hub-b',
              total: 2,
              clusters: clusters.map((name) => ({ name, objects: [{ kind: 'ManagedCluster' }] })),
            }
          : {
              ...order,
              role: 'target',
              receiver: 'hub-b',
              peer: includesPeer ? 'hub-a' : undefined,
              account: { name: 'move', namespace: 'addon' },
            },
        {
          ...report,
          stage,
          findings: stage === 'Rollbacking' ? { failedClusters: clusters, failedClustersReported: true } : {},
        },
      ];
    }),
    {
      ...report,
      stage: 'Validating',
      findings: { errMessage: 'no', clusterErrors: { a: 'taken' }, managedClusters: clusters },
    },
    { ...report, migrationId: '', findings: { resync: true } },
  ];
}

describe.each(EVENT_PROTOCOLS)('protocol %s', (protocol) => {
  it('encodes events that match the golden file [M9.3]', async () => {
    const lines = messages(['cluster1'], Date.parse('2030-01-01T00:00:00Z'), true).map(
      (message) => `${JSON.stringify(encodeMigrationMessage(message, protocol))}\n`,
    );
    await expect(lines.join('')).toMatchFileSnapshot(`golden/${protocol}.jsonl`);
  });

  it('decodes the messages that it encodes [M9.3]', () => {
    fc.assert(
      fc.property(fc.array(fc.stringMatching(/^[a-z][a-z0-9]{0,8}$/)), fc.nat(), (clusters, time) => {
        const all = messages(clusters, time, protocol !== 'seed');
        expect(all.map((message) => decodeMigrationEvent(encodeMigrationMessage(message, protocol)))).toEqual(
          all,
        );
      }),
      { numRuns: 30 },
    );
  });
});

const EARLY = {
  type: 'migration.open-cluster-management.io/managedclustermigration.target',
  source: 'hub-a',
  subject: 'hub-b',
  time: '2030-01-01T01:00:00.123456789+01:00',
};

it("decodes the field names of the earliest agents, and Go's nulls and timestamps [M9.3]", () => {
  const data = {
    migrationId: 'id',
    stage: '',
    managedClusters: null,
    migrationClusterResources: [{ clusterName: 'a', resouceList: [{}] }],
  };
  expect(decodeMigrationEvent({ ...EARLY, data })).toMatchObject({
    kind: 'bundle',
    total: 1,
    clusters: [{ name: 'a', objects: [{}] }],
  });
});

it('decodes the bundle of a 1.7 agent, which has the total in an attribute [M9.3]', () => {
  const event = {
    ...EARLY,
    type: 'io.open-cluster-management.operator.multiclusterglobalhubs.managedclustermigration',
    clustername: 'hub-b',
    totalclusters: '3',
    data: { migrationId: 'id', migrationClusterResources: [{ clusterName: 'a', resourceList: [] }] },
  };
  expect(decodeMigrationEvent(event)).toMatchObject({ kind: 'bundle', receiver: 'hub-b', total: 3 });
});

it.each([
  null,
  'text',
  {},
  { migrationId: 'id', stage: 'Resting' },
  { migrationId: 'id', stage: 'Cleaning', failedClusters: ['../a'] },
])('returns no message for %j [M9.1]', (data) => {
  expect(decodeMigrationEvent({ ...EARLY, data })).toBeUndefined();
});
