import { describe, expect, it } from 'vitest';
import type { KubeObject } from '../../../../kube/object.js';
import { readManifest } from './documents.js';
import { recordedFields } from './managed-fields.js';
import { isMarkedBy, withMarks, withoutMarks } from '../../objects/marks.js';
import { buildReplaceBody } from './object-body.js';
import { toRecordedObject } from './object-capture.js';
import { planObjectRestore } from './object-undo.js';
import { toRecreatableObject } from './undo/recreate.js';

const scope = { params: {}, planName: 'p', executionName: 'e', operation: 'Execute', outputs: {} };
const configMap = (fields: Record<string, unknown>, metadata: Record<string, unknown> = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'c', namespace: 'n', ...metadata },
  ...fields,
});
const marker = (round: number) => ({
  key: `uid/s0/w0/a1/forward/${round}`,
  task: { run: { name: 'run', uid: 'uid' }, at: { stage: 0, workflow: 0, action: 1 } },
});

describe('readManifest', () => {
  it('reads several documents and the items of a List', () => {
    const item = JSON.stringify(configMap({}));
    const manifest = `${item}\n---\n---\n{apiVersion: v1, kind: List, items: [${item}, ${item}]}`;
    expect(readManifest(manifest, scope)).toMatchObject({ ok: true, objects: { length: 3 } });
  });
  it.each([
    ['kind: ConfigMap', 'apiVersion is missing'],
    ['apiVersion: v1\nkind: ConfigMap', 'metadata is missing'],
    ['apiVersion: v1\nkind: ConfigMap\nmetadata: {generateName: x-}', 'generateName is not enough'],
    ['- 1', 'not an object'],
    ['apiVersion: v1\nkind: ConfigMap\nmetadata: {name: 5}', 'metadata.name'],
  ])('rejects %j', (manifest, message) => {
    const result = readManifest(manifest, scope);
    expect(result).toMatchObject({ ok: false, reason: 'InvalidManifest' });
    expect(result.ok ? '' : result.message).toContain(message);
  });
});

describe('marks', () => {
  it('are recognized in any round of the same action only, and can be removed', () => {
    const plain = configMap({}, { labels: { a: '1' } });
    const marked = withMarks(plain, marker(0) as never);
    expect(isMarkedBy(marked, marker(3).key)).toBe(true);
    expect(isMarkedBy(marked, 'uid/s0/w0/a10/forward/0')).toBe(false);
    expect(isMarkedBy(marked, 'uid/s0/w0/a1/undo/0')).toBe(false);
    expect(isMarkedBy(plain, marker(0).key)).toBe(false);
    expect(withoutMarks(marked)).toEqual(plain);
  });
});

describe('planObjectRestore', () => {
  const prior = (operation: string, object: KubeObject, intent: KubeObject) => ({
    key: { apiVersion: 'v1', kind: 'ConfigMap', namespace: 'n', name: 'c' },
    operation,
    object,
    intent,
  });
  it('removes the marks along with the values, conditional on the resourceVersion that was read', () => {
    const before = configMap({ data: { a: '1' } }, { uid: 'u', resourceVersion: '1' });
    const written = configMap({ data: { a: '2' } });
    const now = withMarks({ ...before, data: { a: '2' } }, marker(0) as never);
    now.metadata.resourceVersion = '9';
    const plan = planObjectRestore(
      prior('Patch', before, written),
      { key: {} as never, object: now },
      now,
      marker(0).key,
    );
    expect(plan).toEqual({
      kind: 'patch',
      desired: expect.anything(),
      type: 'merge',
      patch: {
        data: { a: '1' },
        metadata: { resourceVersion: '9', uid: 'u', labels: null, annotations: null },
      },
    });
  });
  it("leaves another action's marks in place", () => {
    const before = configMap({ data: { a: '1' } });
    const now = {
      ...withMarks(before, { ...marker(0), key: 'other/s0/w0/a1/forward/0' } as never),
      data: { a: '2' },
    };
    const plan = planObjectRestore(
      prior('Patch', before, now),
      { key: {} as never, object: now },
      now,
      marker(0).key,
    );
    expect(plan.kind === 'patch' ? plan.patch : plan).not.toHaveProperty('metadata.annotations');
  });
});

describe('bodies that the server must accept', () => {
  it('keeps immutable server-assigned fields on a PUT', () => {
    const current = {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 's', uid: 'u', resourceVersion: '4', finalizers: ['f'] },
      spec: { clusterIP: '10.0.0.1', type: 'ClusterIP' },
    };
    const next = { apiVersion: 'v1', kind: 'Service', metadata: { name: 's' }, spec: { ports: [] } };
    expect(buildReplaceBody(next, current)).toEqual({
      ...next,
      metadata: { name: 's', uid: 'u', resourceVersion: '4', finalizers: ['f'] },
      spec: { clusterIP: '10.0.0.1', ports: [] },
    });
  });
  it('drops the fields that the controller added to a Job', () => {
    const job = {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: { name: 'j', uid: 'u' },
      status: {},
      spec: {
        selector: {},
        template: {
          metadata: { labels: { app: 'x', 'batch.kubernetes.io/controller-uid': 'u', 'job-name': 'j' } },
          spec: {},
        },
      },
    };
    expect(toRecreatableObject(job)).toEqual({
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: { name: 'j' },
      spec: { template: { metadata: { labels: { app: 'x' } }, spec: {} } },
    });
  });
  it('reads the fields that our field manager applied, with the keys of their list items', () => {
    const fieldsV1 = {
      'f:spec': { 'f:replicas': {}, 'f:containers': { 'k:{"name":"a"}': { 'f:image': {} } } },
    };
    const entry = { manager: 'drover/p/a/0123456789ab', operation: 'Apply', fieldsV1 };
    const kept = toRecordedObject(
      configMap({}, { managedFields: [{ ...entry, manager: 'drover' }, entry] }),
      entry.manager,
    );
    expect(kept.metadata.managedFields).toEqual([entry]);
    expect(recordedFields(kept)).toMatchObject({
      spec: { replicas: true, containers: { keys: ['name'], items: [{ mask: { image: true } }] } },
    });
  });
});
