/** The webhook's decisions about deletions, for a primary `till` in cluster `east` and its standby `copy` in `west`. */
import { expect, test } from 'vitest';
import oceanbase from '../../components/task-flow/oceanbase/operator.js';
import { parseAdmissionReview, type ReviewRequest } from '../../crd-bridge/core/admission/review.js';
import { flowRules } from '../../crd-bridge/task-flow/review.js';
import { WEBHOOK_PATHS } from '../../crd-bridge/webhook/configuration.js';
import { clusterSpec, tenantSpec } from './oceanbase.js';

interface Stored {
  kind?: string;
  metadata?: object;
  spec?: object;
  status?: object;
}
/** Fields to merge into the objects of these names. `null` removes an object. */
type Changes = Record<string, Stored | null>;

const ALLOWED = 'allowed';
const annotated = (value: string, more = {}) => ({
  metadata: { annotations: { 'oceanbase.oceanbase.com/ignore-deletion': value }, ...more },
});
const CONSENT = annotated('false');
const PROTECTED = annotated('true');
const TERMINATING = { deletionTimestamp: '2027-01-01T12:00:00Z' };

const site = (name: string): Record<string, Stored> => {
  const { observer: observerTemplate, topology } = clusterSpec(name);
  const shared = { clusterName: name, clusterId: 1, observerTemplate };
  const labels = { 'ref-obcluster': name };
  return {
    [name]: { kind: 'OBCluster', spec: clusterSpec(name) },
    [`${name}-zone`]: { kind: 'OBZone', metadata: { labels }, spec: { ...shared, topology: topology[0] } },
    [`${name}-server`]: {
      kind: 'OBServer',
      metadata: { labels: { ...labels, 'ref-obzone': `${name}-zone` } },
      spec: { ...shared, zone: 'zone1' },
    },
  };
};
const tenant = (spec: object, tenantRole: string): Stored => ({
  kind: 'OBTenant',
  spec,
  status: {
    status: 'running',
    tenantRole,
    roleChangedAt: '',
    origin: 'till',
    tenantRecordInfo: { tenantID: 1002 },
    resourcePool: [{ zoneList: 'zone1' }],
  },
});
const STANDBY = { tenantRole: 'STANDBY', source: { tenant: 'till' } };
const OBJECTS: Record<string, Stored> = {
  ...site('east'),
  ...site('west'),
  till: tenant(tenantSpec('till', 'east'), 'PRIMARY'),
  copy: tenant(tenantSpec('copy', 'west', STANDBY), 'STANDBY'),
};

/** @returns the refusal, or {@link ALLOWED}. A name that no object has stands for the namespace. */
async function remove(target: string, changes: Changes, propagationPolicy = 'Background', failure?: Error) {
  const objects = Object.keys({ ...OBJECTS, ...changes })
    .filter((name) => changes[name] !== null)
    .map((name) => {
      const [base, change] = [OBJECTS[name], changes[name]];
      const identity = { name, namespace: 'here', uid: name, creationTimestamp: '2027-01-01T10:00:00Z' };
      return {
        kind: change?.kind ?? base?.kind,
        metadata: { ...identity, ...base?.metadata, ...change?.metadata },
        spec: { ...base?.spec, ...change?.spec },
        status: { ...base?.status, ...change?.status },
      };
    });
  const list = (type: { kind: string }) =>
    failure ? Promise.reject(failure) : Promise.resolve(objects.filter(({ kind }) => kind === type.kind));
  const get = async (type: { kind: string }, name: string) =>
    (await list(type)).find(({ metadata }) => metadata.name === name);
  const oldObject = objects.find(({ metadata }) => metadata.name === target);
  const request = parseAdmissionReview({
    request: {
      uid: '',
      kind: { kind: oldObject?.kind ?? 'Namespace' },
      operation: 'DELETE',
      namespace: 'here',
      oldObject: oldObject ?? { metadata: { name: 'here' } },
      options: { propagationPolicy },
    },
  });
  const rules = flowRules(
    oceanbase,
    () => Promise.resolve(true),
    () => ({ get, list }) as never,
  );
  const response = await rules(WEBHOOK_PATHS.validate, request as ReviewRequest);
  return response?.allowed === false ? response.message : ALLOWED;
}

test.for<[string, string, Changes, string]>([
  [
    "a primary's server",
    'east-server',
    {},
    'OBTenant "till" is a primary; delete it with --cascade=background',
  ],
  ["a primary's zone", 'east-zone', {}, 'drover flow protect obzone/east-zone -n here --off'],
  ['a terminating server', 'east-server', { 'east-server': { metadata: TERMINATING } }, 'is a primary'],
  ["a protected tenant's server", 'west-server', { copy: PROTECTED, west: CONSENT }, '"copy" is protected'],
  ["a protected cluster's zone", 'west-zone', { west: PROTECTED }, '"west" is protected'],
  ["a held cluster's zone", 'west-zone', { west: annotated('true', TERMINATING) }, '"west" is protected'],
  ['a server of a zone that stays', 'east-server', { 'east-zone': CONSENT }, 'is a primary'],
  ["a standby's server", 'west-server', {}, ALLOWED],
  ['a server with consent', 'east-server', { 'east-server': CONSENT }, ALLOWED],
  [
    'a server that follows its zone',
    'east-server',
    { 'east-zone': annotated('false', TERMINATING) },
    ALLOWED,
  ],
  ['a zone that follows its cluster', 'east-zone', { east: annotated('false', TERMINATING) }, ALLOWED],
  ['a server whose cluster is gone', 'east-server', { east: null }, ALLOWED],
  ['a server whose primary has consent', 'east-server', { till: CONSENT }, ALLOWED],
])('[F7.6] the foreground deletion of %s', async ([, target, changes, expected]) => {
  expect(await remove(target, changes, 'Foreground')).toContain(expected);
});

test('[F6.2] [F7.6] a background deletion is left to the flow, also if its check fails', async () => {
  const failure = new Error('timeout');
  expect(await remove('east-server', { east: PROTECTED, till: PROTECTED })).toBe(ALLOWED);
  expect(await remove('east-server', {}, 'Background', failure)).toBe(ALLOWED);
  expect(await remove('east-server', {}, 'Foreground', failure)).toContain('try again');
});

const reporting = (reason: string): Stored => ({ status: { conditions: [{ type: 'Ready', reason }] } });
const DOWN = reporting('PeerUnreachable');
const LAST_COPY = 'may be the last copy, because its primary "till" is down';
const successor = (conditions: object[]): Stored => ({
  kind: 'OBTenant',
  spec: tenantSpec('next', 'east'),
  status: { tenantRole: 'PRIMARY', origin: 'till', roleChangedAt: '2027-01-01T11:00:00Z', conditions },
});

test.for<[string, Changes, string]>([
  ['does not respond', { till: DOWN }, LAST_COPY],
  ['has lost its majority', { till: reporting('ReplicasDown') }, LAST_COPY],
  ['is no longer in its database', { till: reporting('TenantNotFound') }, LAST_COPY],
  ['is paused in a cluster that is down', { till: reporting('Paused'), east: DOWN }, LAST_COPY],
  ['is down and protected', { till: { ...DOWN, ...PROTECTED }, east: CONSENT }, LAST_COPY],
  ['has a successor that is down', { next: successor([{ reason: 'ReplicasDown' }]) }, '"next" is down'],
  ['responds', {}, ALLOWED],
  ['has another problem', { till: reporting('PasswordNotSet') }, ALLOWED],
  ['has a successor that responds', { till: DOWN, next: successor([]) }, ALLOWED],
  ['has consent', { till: { ...DOWN, ...CONSENT } }, ALLOWED],
  ['is in a cluster with consent', { till: DOWN, east: CONSENT }, ALLOWED],
  ['was deleted', { till: null }, ALLOWED],
  ['went with its cluster', { till: DOWN, east: null }, ALLOWED],
  ['is down, if the standby has consent', { till: DOWN, copy: CONSENT }, ALLOWED],
])('[F7.6] the deletion of a standby whose primary %s', async ([, changes, expected]) => {
  expect(await remove('copy', changes)).toContain(expected);
  expect(await remove('west', changes)).toContain(expected);
  expect(await remove('west-server', changes, 'Foreground')).toContain(expected);
});

test.for([
  ['SWITCHOVER', 'secondaryTenant'],
  ['FAILOVER', 'primaryTenant'],
] as const)('[F7.6] a %s counts before the status of the tenant shows it', async ([type, field]) => {
  const promotion = (status: string): Stored => ({
    kind: 'OBTenantOperation',
    spec: { type },
    status: { status, [field]: { metadata: { name: 'copy' }, status: { roleChangedAt: '' } } },
  });
  const operation = promotion('SUCCESSFUL');
  const later = '2027-01-01T11:00:00Z';
  for (const target of ['copy', 'west']) {
    expect(await remove(target, { operation })).toContain('"copy" is a primary');
    expect(await remove(target, { operation: promotion('FAILED') })).toBe(ALLOWED);
    const [switchedBack, createdAgain] = [
      { status: { roleChangedAt: later } },
      { metadata: { creationTimestamp: later } },
    ];
    for (const copy of [switchedBack, createdAgain])
      expect(await remove(target, { operation, copy })).toBe(ALLOWED);
  }
});

const withZones = (...zones: string[]): Stored => ({
  spec: { topology: zones.map((zone) => ({ zone, replica: 1 })) },
});

test.for<[string, Changes, string]>([
  ["has a primary's pool", {}, 'has a pool of OBTenant "till"'],
  ['is the only one of a protected cluster', { till: null, east: PROTECTED }, 'is the only zone'],
  ['has no pool', { east: withZones('zone1', 'zone2'), till: { status: { resourcePool: [] } } }, ALLOWED],
  ['has left the topology', { east: withZones('zone2') }, ALLOWED],
  ['has a second OBZone', { twin: OBJECTS['east-zone'] ?? null }, ALLOWED],
  ['is part of a teardown', { till: CONSENT }, ALLOWED],
])('[F7.6] the deletion of a zone that %s', async ([, changes, expected]) => {
  expect(await remove('east-zone', changes)).toContain(expected);
});

test("[F7.6] a cluster's consent covers its primary in the deletion of the namespace, and in no other", async () => {
  expect(await remove('namespace', {})).toContain('"till" is a primary');
  expect(await remove('namespace', { east: CONSENT })).toBe(ALLOWED);
  expect(await remove('namespace', { east: CONSENT, till: PROTECTED })).toContain('"till" is protected');
  expect(await remove('till', { east: CONSENT })).toContain('"till" is a primary');
});
