import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { mergePatch } from '../../../api/core/documents/json-patch.js';
import { listDeclarations } from '../../../api/plan/application/inventory.js';
import { SYNCER_TYPES } from '../../../api/plan/gitops.js';
import type { KubeObject, ObjectKey } from '../../../kube/object.js';
import { findContests, formatField, listChangedFields } from './contests.js';
import { surveySyncers } from './gaps.js';
import { createSyncerFinder } from './syncers.js';

const REPLICAS = ['spec', 'replicas'];
const owner = (manager: string, operation = 'Apply') => ({
  manager,
  operation,
  fieldsV1: { 'f:spec': { 'f:replicas': {} } },
});
const web = (metadata: object) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { namespace: 'shop', name: 'web', ...metadata },
  spec: { replicas: 0 },
});
const labelsOf = (group: string) => ({
  [`${group}.toolkit.fluxcd.io/name`]: 'shop',
  [`${group}.toolkit.fluxcd.io/namespace`]: 'cd',
});
const TRACKED = { 'argocd.argoproj.io/tracking-id': 'shop:apps/Deployment:shop/web' };
const OF_FLUX = web({
  labels: { ...labelsOf('kustomize'), tier: 'front' },
  managedFields: [owner('kustomize-controller')],
});
const OF_HELM = web({ labels: labelsOf('helm'), managedFields: [owner('helm-controller')] });
const OF_ARGO = web({ annotations: TRACKED, managedFields: [owner('argocd-controller')] });

const syncer = (kind: keyof typeof SYNCER_TYPES, spec: object, status = {}) => ({
  ...SYNCER_TYPES[kind],
  metadata: { namespace: kind === 'Application' ? 'argocd' : 'cd', name: 'shop' },
  spec,
  status,
});
const AUTOMATED = { automated: { selfHeal: true } };
const RESPECTING = { ...AUTOMATED, syncOptions: ['RespectIgnoreDifferences=true'] };

function openFinder(objects: KubeObject[]) {
  const kube = {
    get: ({ kind, namespace }: ObjectKey) =>
      Promise.resolve(objects.find((one) => one.kind === kind && one.metadata.namespace === namespace)),
    list: () => Promise.resolve({ items: [] }),
  };
  return createSyncerFinder({ kube, signal: new AbortController().signal });
}

const survey = async (object: KubeObject, syncers: KubeObject[], more = {}) =>
  (
    await surveySyncers([object], [{ object, path: REPLICAS }], {
      finder: openFinder(syncers),
      now: 0,
      ...more,
    })
  ).gaps;
const listReasons = async (...args: Parameters<typeof survey>) =>
  (await survey(...args)).map(({ reason }) => reason);
const isContested = async (...args: Parameters<typeof survey>) =>
  (await listReasons(...args)).includes('Contested');

describe('an ignore rule [S19.2]', () => {
  it.each([
    [undefined, false],
    [{ kind: 'Deployment|StatefulSet', name: 'w.*' }, false],
    [{ group: 'apps', version: 'v1', namespace: 'shop' }, false],
    [{ labelSelector: 'tier in (front, back),!legacy' }, false],
    [{ name: 'we' }, true],
    [{ namespace: 'other' }, true],
    [{ kind: '(' }, true],
    [{ labelSelector: 'tier!=front' }, true],
    [{ annotationSelector: 'tier' }, true],
  ])('of Flux with the target %j leaves it contested: %s', async (target, expected) => {
    const ignore = [{ target, paths: ['/spec/replicas'] }];
    expect(await isContested(OF_FLUX, [syncer('Kustomization', { ignore })])).toBe(expected);
  });

  const jsonPointers = ['/spec/replicas'];
  it.each([
    [{ group: 'apps', kind: 'Deployment', jsonPointers }, false],
    [{ group: '*', kind: '{Deploy*,Rollout}', namespace: 'shop', jsonPointers: ['/spec'] }, false],
    [{ group: 'apps', kind: 'Deployment', jqPathExpressions: ['.spec["replicas"]'] }, false],
    [{ kind: 'Deployment', jsonPointers }, true],
    [{ group: 'apps', kind: 'Deployment', namespace: 'other', jsonPointers }, true],
    [{ group: 'apps', kind: 'Deployment', name: 'w*', jsonPointers }, true],
    [{ group: 'apps', kind: 'Deployment', jsonPointers: ['/spec/replica'] }, true],
    [{ group: 'apps', kind: 'Deployment', jqPathExpressions: ['.spec | select(.paused).replicas'] }, true],
  ])('of Argo CD, %j, leaves it contested: %s', async (rule, expected) => {
    const build = (syncPolicy: object) => [syncer('Application', { syncPolicy, ignoreDifferences: [rule] })];
    expect(await isContested(OF_ARGO, build(RESPECTING))).toBe(expected);
    expect(await isContested(OF_ARGO, build(AUTOMATED))).toBe(true);
  });

  it("of a HelmRelease's drift detection does not hold back an upgrade", async () => {
    const driftDetection = { mode: 'enabled', ignore: [{ paths: jsonPointers }] };
    expect(await survey(OF_HELM, [syncer('HelmRelease', { driftDetection })])).toMatchObject([
      { reason: 'Contested', message: expect.stringContaining('spec.switch'), lines: undefined },
    ]);
  });

  it.each([
    [OF_FLUX, syncer('Kustomization', {})],
    [OF_ARGO, syncer('Application', { syncPolicy: AUTOMATED })],
  ])('from the printed lines closes the gap [S19.3]', async (object, before) => {
    const [{ lines }] = await survey(object, [before]);
    expect(await survey(object, [mergePatch(before, parse(String(lines)))])).toEqual([]);
  });
});

describe('what Git declares', () => {
  it("is Argo CD's last applied manifest, although it owns a default or has lost the field [S19.2]", async () => {
    const applied = (spec: object, manager: string) =>
      web({
        annotations: {
          ...TRACKED,
          'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify({ spec }),
        },
        managedFields: [owner(manager, 'Update')],
      });
    const application = [syncer('Application', { syncPolicy: AUTOMATED })];
    expect(await isContested(applied({}, 'argocd-controller'), application)).toBe(false);
    expect(await isContested(applied({ replicas: 0 }, 'drover/plan'), application)).toBe(true);
  });

  it('is remembered until the syncer has applied other manifests without it [S19.2]', async () => {
    const release = (version: number, spec = {}) => [syncer('HelmRelease', spec, { history: [{ version }] })];
    const gaps = await survey(OF_HELM, release(1));
    const known = { declarations: listDeclarations([{ ...gaps[0], site: 'b' }], 'b') };
    const taken = web({ labels: labelsOf('helm'), managedFields: [owner('drover/plan')] });
    expect(await isContested(taken, release(1))).toBe(false);
    expect(await isContested(taken, release(1), known)).toBe(true);
    expect(await isContested(taken, release(2, { suspend: true }), known)).toBe(true);
    expect(await isContested(taken, release(2), known)).toBe(false);
  });

  it.each([
    [OF_ARGO, 'Application/shop'],
    [OF_FLUX, 'cd/Kustomization/shop'],
    [web({ managedFields: [owner('configsync.gke.io')] }), 'FieldManager/configsync.gke.io'],
  ])(
    'is contested by a syncer that cannot be seen, until the user states otherwise [S19.1]',
    async (object, subject) => {
      expect(await survey(object, [])).toMatchObject([{ reason: 'Contested', subject }]);
      expect(await survey(object, [], { gitOps: { uncontested: [subject] } })).toEqual([]);
      expect(await survey({ ...object, metadata: { ...object.metadata, managedFields: [] } }, [])).toEqual(
        [],
      );
    },
  );

  it('includes the items of lists and the keys of a selector [S19.2]', async () => {
    const fieldsV1 = { 'f:spec': { 'f:selector': {}, 'f:env': { 'k:{"name":"ROLE"}': { 'f:value': {} } } } };
    const spec = (value: string) => ({
      selector: { site: value },
      env: [
        { name: 'OWN', value },
        { name: 'ROLE', value },
      ],
    });
    const live = {
      ...web({
        labels: labelsOf('kustomize'),
        managedFields: [{ manager: 'kustomize-controller', fieldsV1 }],
      }),
      spec: spec('a'),
    };
    const find = async (value: string) => {
      const fields = listChangedFields(
        { operation: 'Apply', object: { ...web({}), spec: spec(value) } },
        live,
      );
      return (await findContests(fields, { finder: openFinder([]) })).flatMap((one) =>
        one.fields.map(formatField),
      );
    };
    expect(await find('b')).toEqual([
      'shop/Deployment/web /spec/selector/site',
      'shop/Deployment/web /spec/env/1/value',
    ]);
    expect(await find('a')).toEqual([]);
  });
});

it.each([
  ['Kustomization', { suspend: true }, {}, true],
  ['Kustomization', {}, { conditions: [{ type: 'Ready', status: 'False', reason: 'BuildFailed' }] }, true],
  ['Kustomization', {}, { conditions: [{ type: 'Ready', status: 'Unknown', reason: 'Progressing' }] }, false],
  [
    'Kustomization',
    {},
    {
      conditions: [
        {
          type: 'Ready',
          status: 'False',
          reason: 'DependencyNotReady',
          lastTransitionTime: new Date(0).toISOString(),
        },
      ],
    },
    false,
  ],
  ['Application', { syncPolicy: AUTOMATED }, { conditions: [{ type: 'ComparisonError' }] }, true],
  [
    'Application',
    { syncPolicy: AUTOMATED },
    { operationState: { phase: 'Failed' }, sync: { status: 'Synced' } },
    false,
  ],
  ['Application', { syncPolicy: { automated: { enabled: false } } }, {}, false],
] as const)('a %s with %j and %j is stalled: %s [S19.4]', async (kind, spec, status, expected) => {
  const object = web(kind === 'Application' ? { annotations: TRACKED } : { labels: labelsOf('kustomize') });
  expect(await listReasons(object, [syncer(kind, spec, status)])).toEqual(expected ? ['GitOpsStalled'] : []);
});
