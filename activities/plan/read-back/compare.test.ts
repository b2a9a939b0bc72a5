import { describe, expect, it } from 'vitest';
import { mergePatch } from '../../../api/core/documents/json-patch.js';
import { compareWithPrior, compareWithWritten } from './compare.js';
import { forecastUndos } from './undo-forecast.js';

const key = { apiVersion: 'apps/v1', kind: 'Deployment', namespace: 'shop', name: 'web' };
const web = (spec: unknown, metadata = {}) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web', namespace: 'shop', uid: 'first', ...metadata },
  spec,
});
const live = (spec: object, metadata?: object) => ({ object: web(spec, metadata) });
const ownedBy = (manager: string, field: string) => ({
  managedFields: [{ manager, fieldsV1: { 'f:spec': { [`f:${field}`]: {} } } }],
});
const common = ({ action, ...source }: { action?: object } = {}) => ({
  key,
  action: { name: 'a', ...action },
  source: { execution: 'x', at: '0/0/0', name: 'a', ...source },
});
const changed = (from: object, to: object, { stored = to, ...more }: { stored?: object } = {}) => ({
  ...common(more),
  kind: 'Changed',
  prior: { key, operation: 'Patch', object: web(from), intent: web(to, { uid: undefined }) },
  after: { key, object: web(mergePatch(from, stored)) },
});
const created = (spec = {}, more?: object) => ({
  ...common(more),
  kind: 'Created',
  uid: 'first',
  intent: web(spec),
});
const deleted = (spec = {}, more?: object) => ({
  ...common(more),
  kind: 'Deleted',
  prior: { key, operation: 'Delete', object: web(spec), intent: web({}) },
});
const scaled = (from: number, to: number, more?: object) =>
  changed({ replicas: from }, { replicas: to }, more);
const moved = (more?: object) => changed({ site: 'a' }, { site: 'b' }, more);
const ends = (...field: string[]) => ({
  ends: [{ position: '0/0/0', fields: [field], cause: 'Overwritten' }],
});
const withManifest = (manifest: string) => ({ action: { resource: { manifest } } });
const attempt = { isEarlierAttempt: true };
const terminating = { deletionTimestamp: '2027-01-01T00:00:00Z' };

describe('the writes of a run against an object [S14.1]', () => {
  it.each([
    ['a value that is there', [moved()], live({ site: 'b' }), 'Holds'],
    ['a prior value that is back', [moved()], live({ site: 'a' }), 'Undone'],
    ['a third value', [moved()], live({ site: 'c' }), 'Changed'],
    ['a changed object that is gone', [moved()], undefined, 'Changed'],
    [
      'a value that the server spells its own way',
      [changed({ cpu: '1' }, { cpu: '1000m' }, { stored: { cpu: '1' } })],
      live({ cpu: '1' }),
      'Ignored',
    ],
    ['a started workload at zero', [scaled(0, 2)], live({ replicas: 0 }), 'Undone!'],
    ['a grown workload at zero', [scaled(1, 3)], live({ replicas: 0 }), 'Undone!'],
    [
      'a start that a webhook has kept from being stored',
      [scaled(0, 2, { stored: { replicas: 0 } })],
      live({ replicas: 0 }),
      'Undone!',
    ],
    ['a started workload that is gone', [scaled(0, 2)], undefined, 'Undone!'],
    ['a stopped workload that runs', [scaled(3, 0)], live({ replicas: 1 }), 'Undone!'],
    ['a grown workload at its prior size', [scaled(1, 3)], live({ replicas: 1 }), 'Undone'],
    ...['kube-controller-manager', 'k3s', 'vpa-recommender'].map((manager) => [
      `the same, by the autoscaler in ${manager}`,
      [scaled(1, 3)],
      live({ replicas: 1 }, ownedBy(manager, 'replicas')),
      'Changed',
    ]),
    ["an autoscaler's zero", [scaled(0, 2)], { ...live({ replicas: 0 }), scalesToZero: true }, 'Changed'],
    ["KEDA's zero", [scaled(0, 2)], live({ replicas: 0 }, ownedBy('keda', 'replicas')), 'Changed'],
    [
      'the zero of GitOps beside an autoscaler',
      [scaled(0, 2)],
      { ...live({ replicas: 0 }, ownedBy('argocd', 'replicas')), scalesToZero: true },
      'Undone!',
    ],
    ['a restart', [scaled(3, 0), scaled(0, 3)], live({ replicas: 3 }), 'Ignored Holds'],
    ['a restart that has not lasted', [scaled(3, 0), scaled(0, 3)], live({ replicas: 0 }), 'Ignored Undone!'],
    ['a created object', [created()], live({}), 'Holds'],
    ['a created object that is gone', [created()], undefined, 'Undone!'],
    ['a created object that is terminating', [created()], live({}, terminating), 'Undone!'],
    ['a created workload at zero', [created({ replicas: 2 })], live({ replicas: 0 }), 'Undone!'],
    [
      'a created workload that the run stops',
      [created({ replicas: 2 }), scaled(2, 0)],
      live({ replicas: 0 }),
      'Holds Holds',
    ],
    ['a created object that the run deletes', [created(), deleted()], undefined, 'Ignored Holds'],
    ['an object of a hook', [created({}, { action: { hookType: 'pre-install' } })], undefined, 'Ignored'],
    [
      'an object with a TTL',
      [{ ...created({}, withManifest('spec: {ttl: 1h}')), key: { ...key, apiVersion: 'velero.io/v1' } }],
      undefined,
      'Ignored',
    ],
    [
      'a workload beside such an object',
      [created({}, withManifest('spec: {ttl: 1h}'))],
      undefined,
      'Undone!',
    ],
    [
      'a custom resource with the TTL of a DNS name',
      [
        {
          ...created({}, withManifest('dns.example.com/ttl: "30"')),
          key: { ...key, apiVersion: 'velero.io/v1' },
        },
      ],
      undefined,
      'Undone!',
    ],
    [
      'a write that is not meant to last',
      [scaled(3, 0, { action: { resource: { readBack: false } } })],
      live({ replicas: 3 }),
      'Ignored',
    ],
    ['a workload that was stopped already, and runs', [scaled(0, 0)], live({ replicas: 1 }), 'Undone!'],
    ['a deleted object that is back', [deleted()], live({}, { uid: 'second' }), 'Undone'],
    ['a deleted workload that runs again', [deleted()], live({ replicas: 1 }, { uid: 'second' }), 'Undone!'],
    [
      'a deleted object that its controller replaces',
      [deleted()],
      live({}, { ownerReferences: [{ controller: true }] }),
      'Changed',
    ],
    ['a write that may not have happened', [moved({ isUnfinished: true })], live({ site: 'a' }), 'Ignored'],
    [
      'a field that a failback has written',
      [scaled(0, 2, ends('spec', 'replicas'))],
      live({ replicas: 0 }),
      'Ignored',
    ],
    [
      'a field beside one that a later run has written',
      [moved(ends('spec', 'replicas'))],
      live({ site: 'a' }),
      'Undone',
    ],
    [
      'a deleted object that a later run has written',
      [deleted({}, ends('spec', 'site'))],
      live({}),
      'Ignored',
    ],
    [
      'what an attempt wrote and the run repeated',
      [scaled(0, 2, attempt), scaled(2, 2)],
      live({ replicas: 0 }),
      'Undone Undone!',
    ],
    [
      'what only an attempt wrote',
      [scaled(0, 2, attempt), moved()],
      live({ replicas: 0, site: 'b' }),
      'Ignored Holds',
    ],
  ])('%s', (_, writes, now, expected) => {
    const results = compareWithWritten(writes, now);
    expect(results.map(({ result, endsRecovery }) => result + (endsRecovery ? '!' : '')).join(' ')).toBe(
      expected,
    );
  });

  it('ignores a request that Argo CD has answered', () => {
    const application = { ...key, apiVersion: 'argoproj.io/v1alpha1', kind: 'Application' };
    const annotations = { 'argocd.argoproj.io/refresh': 'hard' };
    const requested = { ...web({}, { annotations }), operation: { sync: { prune: true } } };
    const write = { ...changed({}, {}), key: application };
    Object.assign(write.prior, { intent: requested });
    Object.assign(write.after, { object: requested });
    expect(compareWithWritten([{ ...write, key }], live({}))).toMatchObject([{ result: 'Undone' }]);
    expect(compareWithWritten([write], live({}))).toEqual([{ result: 'Ignored' }]);
  });

  it('names the field and its manager, and no value', () => {
    const write = changed({ password: 'canary-1' }, { password: 'canary-2' });
    expect(
      compareWithWritten([write], live({ password: 'canary-1' }, ownedBy('argocd', 'password'))),
    ).toEqual([{ result: 'Undone', detail: 'the prior value is back in spec.password, set by "argocd"' }]);
  });
});

describe('an object after an undo [S14.4]', () => {
  const undone = { isUndone: true };
  it.each([
    ['has its prior value', [moved(undone)], live({ site: 'a' }), false],
    ['has a third value', [moved(undone)], live({ site: 'c' }), false],
    ['has the value of the run', [moved(undone)], live({ site: 'b' }), true],
    ['has it, and its undo was left out', [moved()], live({ site: 'b' }), false],
    [
      'has it after a custom rollback',
      [moved({ ...undone, action: { rollback: {} } })],
      live({ site: 'b' }),
      false,
    ],
    ['is as before a restart', [scaled(3, 0, undone), scaled(0, 3, undone)], live({ replicas: 3 }), false],
    [
      'is as in the middle of a restart',
      [scaled(3, 0, undone), scaled(0, 3, undone)],
      live({ replicas: 0 }),
      true,
    ],
    ['was created and still exists', [created({}, undone)], live({}), true],
    ['was created, and another has its name', [created({}, undone)], live({}, { uid: 'second' }), false],
    ['was deleted and is gone again', [deleted({}, undone)], undefined, true],
    ['was created and deleted', [created({}, undone), deleted({}, undone)], undefined, false],
  ])('that %s', (_, writes, now, contradicts) => {
    expect(compareWithPrior(writes, now).some(({ result }) => result === 'Holds')).toBe(contradicts);
  });
});

describe('the forecast of an undo [S14.5]', () => {
  const onConflict = (value: string) => ({ action: { resource: { onConflict: value } } });
  it.each([
    [[moved()], live({ site: 'b' }), ['Restore']],
    [[moved()], live({ site: 'a' }), ['Nothing']],
    [[moved()], live({ site: 'c' }), ['Conflict']],
    [[moved(onConflict('Skip'))], live({ site: 'c' }), ['Leave']],
    [[moved(onConflict('Overwrite'))], live({ site: 'c' }), ['Restore']],
    [[moved()], undefined, ['Conflict']],
    [[moved({ staysInEffect: true })], live({ site: 'b' }), ['Leave']],
    [[moved({ action: { rollback: {} } })], live({ site: 'c' }), [undefined]],
    [[scaled(3, 0), scaled(0, 5)], live({ replicas: 5 }), ['Restore', 'Restore']],
    [[scaled(3, 0), deleted({ replicas: 0 })], undefined, ['Restore', 'Recreate']],
    [[created()], live({}), ['Delete']],
    [[created()], live({}, { uid: 'second' }), ['Conflict']],
    [[created()], live({ replicas: 0 }, { uid: 'second' }), ['Leave']],
    [[created(), deleted()], undefined, ['Delete', 'Recreate']],
    [[deleted({ site: 'a' })], live({ site: 'c' }, { uid: 'second' }), ['Conflict']],
  ])('case %#', (writes, now, expected) => {
    expect(forecastUndos(writes, now).map((undo) => undo?.forecast)).toEqual(expected);
  });
});
