import { describe, expect, it } from 'vitest';
import { stringify } from 'yaml';
import { readYaml } from '../../../api/core/documents/yaml.js';
import type { RamenSettings } from '../../../api/placement/settings.js';
import { buildClusterConfig } from './config.js';
import type { Manifest } from './work.js';
import { buildOperatorManifests } from './operator-manifests.js';
import { findSecretRecipients } from '../stores/s3-secrets.js';
import { parseRamenSettings } from '../settings.js';

function settingsOf(document: object): RamenSettings {
  const read = parseRamenSettings(stringify(document, { compat: 'yaml-1.1' }));
  if (read.kind === 'bad') throw new Error(read.message);
  return read.settings;
}
const automated = (operator: object = {}, more: object = {}) =>
  settingsOf({ drClusterOperator: { deploymentAutomationEnabled: true, ...operator }, ...more });

function build(settings: RamenSettings, current: Manifest[] = []): Manifest[] {
  const built = buildOperatorManifests(current, settings, 'hub');
  if ('problem' in built) throw new Error(built.problem);
  return built;
}
const find = (manifests: Manifest[], kind: string) => manifests.find((each) => each['kind'] === kind);
const namesOf = (manifests: Manifest[]) =>
  manifests.map(({ metadata }) => (metadata as { name: string }).name.split(':').at(-1));

describe("Ramen's settings", () => {
  it('match keys in any case, and an absent setting is false [P21.1]', () => {
    expect(settingsOf({ multiNamespace: { VolsyncSupported: true }, drClusterOperator: null })).toMatchObject(
      {
        multiNamespaceVolSync: true,
        multiNamespace: false,
        installsOperator: false,
      },
    );
    expect(settingsOf({ drClusterOperator: { s3SecretDistributionEnabled: true } }).deliversS3Secrets).toBe(
      false,
    );
  });

  it.each([
    ['drClusterOperator: true', 'drClusterOperator must be a mapping'],
    [
      'drClusterOperator: {deploymentAutomationEnabled: "true"}',
      'deploymentAutomationEnabled must be true or false',
    ],
    ['drClusterOperator: {channelName: 4.19}', 'drClusterOperator.channelName must be a string'],
  ])('are unreadable with %j [P21.3]', (text, message) => {
    expect(parseRamenSettings(text)).toEqual({ kind: 'bad', message: expect.stringContaining(message) });
  });
});

describe('ramen-dr-cluster', () => {
  const ROLES = [
    'volrepgroup-edit',
    'mmode-edit',
    'drclusterconfig-edit',
    'networkfence-edit',
    'recipe-edit',
  ];

  it('holds five roles, and with automation the operator [P21.1]', () => {
    expect(namesOf(build(settingsOf({})))).toEqual(ROLES);
    expect(namesOf(build(automated({ namespaceName: 'dr' }, { ramenOpsNamespace: 'ops' })))).toEqual([
      ...ROLES,
      ...['ops', 'dr', 'olm-edit', 'ramen-operator-group'],
      ...['ramen-dr-cluster-operator-config', 'ramen-dr-cluster-subscription'],
    ]);
  });

  it("passes on the hub's settings, with the operator's role and Lease [P21.2]", () => {
    const more = {
      ramenControllerType: 'dr-hub',
      leaderElection: { leaderElect: true },
      unknown: ['on', '0', '010'],
    };
    const data = find(build(automated({}, more)), 'ConfigMap')?.['data'] as Record<string, string>;
    expect(readYaml(data['ramen_manager_config.yaml'] ?? '')).toEqual({
      ok: true,
      value: {
        drClusterOperator: { deploymentAutomationEnabled: true },
        ramenControllerType: 'dr-cluster',
        leaderElection: { leaderElect: true, resourceName: 'dr-cluster.ramendr.openshift.io' },
        unknown: ['on', '0', '010'],
      },
    });
  });

  it('replaces the Subscription only for another channel, package or catalog [P21.2]', () => {
    const operator = { channelName: 'stable', packageName: 'odr', clusterServiceVersionName: 'odr.v1' };
    const current = build(automated(operator));
    const specFor = (changed: object) => find(build(automated(changed), current), 'Subscription')?.['spec'];
    const installed = { channel: 'stable', name: 'odr', sourceNamespace: 'hub', startingCSV: 'odr.v1' };
    expect(specFor({ ...operator, clusterServiceVersionName: 'odr.v2' })).toMatchObject(installed);
    expect(specFor({})).toMatchObject(installed);
    expect(specFor({ channelName: 'next', clusterServiceVersionName: 'odr.v2' })).toMatchObject({
      ...installed,
      channel: 'next',
      startingCSV: 'odr.v2',
    });
  });

  it('never loses a manifest, and does not move the operator [P21.3]', () => {
    const foreign = { kind: 'CatalogSource', metadata: { name: 'own' } };
    const current = [foreign, ...build(automated({}, { ramenOpsNamespace: 'ops' })).reverse()];
    expect(build(settingsOf({}), current)).toEqual(current);
    expect(namesOf(build(automated({}, { ramenOpsNamespace: 'new' }), current))).toEqual([
      ...namesOf(current),
      'new',
    ]);
    expect(buildOperatorManifests(current, automated({ namespaceName: 'other' }), 'hub')).toEqual({
      problem: expect.stringContaining('set drClusterOperator.namespaceName: hub'),
    });
  });
});

it('a DRClusterConfig lists each interval once, and is kept if only their order differs [P21.4]', () => {
  const policies = ['5m', '', '1h', '5m'].map((schedulingInterval) => ({
    spec: { drClusters: [], schedulingInterval },
  }));
  const east = { name: 'east', clusterID: 'id' };
  const built = buildClusterConfig(undefined, east, policies);
  expect(built['spec']).toEqual({ clusterID: 'id', replicationSchedules: ['1h', '5m'] });
  const ramens = { ...built, spec: { clusterID: 'id', replicationSchedules: ['5m', '1h'] } };
  expect(buildClusterConfig(ramens, east, policies)).toBe(ramens);
  expect(buildClusterConfig(ramens, east, [])['spec']).toEqual({ clusterID: 'id' });
});

it("a cluster receives the Secrets of its own and its peers' profiles, and no others [P21.5]", () => {
  const s3StoreProfiles = ['a', 'b', 'c'].map((name) => ({
    s3ProfileName: name,
    s3Bucket: name,
    s3CompatibleEndpoint: 'https://s3.invalid',
    s3SecretRef: { name: `keys-${name}` },
  }));
  const sources = {
    settings: automated({ s3SecretDistributionEnabled: true }, { s3StoreProfiles }),
    policies: ['ab', 'bc', 'de'].map((name) => ({
      metadata: { name },
      spec: { drClusters: name.split('') },
    })),
    drClusters: ['a', 'b', 'c', 'd', 'e'].map((name) => ({
      metadata: { name },
      spec: { s3ProfileName: name === 'd' ? 'NoS3' : name },
    })),
  };
  const { recipients, unknownProfiles } = findSecretRecipients('a', sources);
  expect(Object.fromEntries(recipients)).toEqual({
    'keys-a': ['a', 'b'],
    'keys-b': ['a', 'b', 'c'],
    'keys-c': ['b', 'c'],
  });
  expect(unknownProfiles).toEqual([]);
  expect(findSecretRecipients('d', sources).unknownProfiles).toEqual(['e']);
});
