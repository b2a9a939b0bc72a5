/**
 * A revert restores only what a worker recorded, not data from a user who can create or modify Secrets in the
 * namespace.
 */
import { createHash } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createPriorStore } from '../../activities/plan/objects/prior-store.js';
import type { PriorOwner } from '../../activities/plan/objects/prior-secret.js';
import type { PriorDocument, PriorStore } from '../../activities/plan/objects/prior.js';
import { API_VERSION } from '../../api/core/group.js';
import { canonicalJson } from '../../api/core/json.js';
import { priorSecretName } from '../../api/plan/naming.js';
import { createSealer, newSealKey, parseSealKeys } from '../../api/core/seal.js';
import type { Sealer } from '../../api/core/seal.js';
import type { KubeObject } from '../../kube/object.js';
import { openActionTestEnvironment } from '../support/attempts.js';
import type { ActionTestEnvironment } from '../support/attempts.js';
import { servers } from '../support/servers.js';
import { actionAt, condition, openStack } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

const entries = [1, 2].map((second): [string, string] => {
  const { id, value } = newSealKey(new Date(Date.UTC(2026, 0, 1, 0, 0, second)));
  return [id, value];
});
const sealerOf = (...keyring: typeof entries): Sealer => {
  const keys = parseSealKeys(Object.fromEntries(keyring));
  return createSealer({ current: () => keys, reload: () => Promise.resolve(keys) });
};
const [first, second] = entries as [[string, string], [string, string]];

const inBase64 = (value: unknown): string => Buffer.from(canonicalJson(value)).toString('base64');
const priorDocuments = (name: string): PriorDocument[] => [
  {
    key: { apiVersion: 'v1', kind: 'ConfigMap', name },
    operation: 'Delete',
    object: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, uid: 'u' }, data: { by: 'a stranger' } },
    intent: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } },
  },
];

describe('[SEC16] a forged prior-state Secret [S3.18]', () => {
  let stack: Stack;
  beforeAll(async () => {
    stack = await openStack('planted');
  });
  afterAll(() => stack.close());

  it('is not restored, even under the name that an earlier release would use', async () => {
    const { namespace } = stack;
    const find = (name: string): Promise<(KubeObject & { data?: unknown }) | undefined> =>
      stack.kube.get({ apiVersion: 'v1', kind: 'ConfigMap', namespace, name });
    const victim = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'victim', namespace } };
    await stack.create({ ...victim, data: { site: 'a' } });
    const flip = JSON.stringify({ ...victim, data: { site: 'b' } });
    await stack.simplePlan('flip', [
      { name: 'wait', type: 'Wait', wait: { duration: '1s' } },
      { name: 'flip', type: 'KubernetesResource', resource: { operation: 'Apply', manifest: flip } },
    ]);
    const execution = await stack.execute('flip');
    const { name, uid = '' } = execution.metadata;
    const at = { stage: 0, workflow: 0, action: 1 };
    await stack.create({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: {
        name: priorSecretName({ executionName: name, uid, at }),
        namespace,
        ownerReferences: [{ apiVersion: API_VERSION, kind: 'DRPlanExecution', name, uid }],
      },
      data: {
        'prior.json': inBase64(
          priorDocuments('planted').map((one) => ({ ...one, key: { ...one.key, namespace } })),
        ),
      },
    });
    const ended = await stack.ended(execution);
    expect(ended.status?.phase).toBe('Succeeded');
    expect(actionAt(ended, 0, 0, 1)?.outputs?.priorRef?.name).toMatch(/-prior-0-0-1-[0-9a-f]{16}$/);
    const reverted = await stack.ended(await stack.revert(ended));
    expect(reverted.status?.phase).toBe('Succeeded');
    expect(condition(await stack.get(ended), 'FullyReverted')?.status).toBe('True');
    expect((await find('victim'))?.data).toEqual({ site: 'a' });
    expect(await find('planted')).toBeUndefined();
  });
});

describe('[SEC16] the stored prior state [S3.18]', () => {
  let testEnv: ActionTestEnvironment;
  let last = 0;
  beforeAll(async () => {
    testEnv = await openActionTestEnvironment(servers.kubeconfig);
    store = storeOf(sealerOf(first));
  });
  afterAll(() => testEnv.close());

  const storeOf = (sealer: Sealer): PriorStore => createPriorStore({ kube: testEnv.kube, sealer });
  let store: PriorStore;
  const nextOwner = (): PriorOwner => ({
    namespace: testEnv.namespace,
    execution: { name: testEnv.run.name, uid: testEnv.run.uid },
    at: { stage: 0, workflow: 0, action: (last += 1) },
  });
  const secretOf = (name: string) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    namespace: testEnv.namespace,
    name,
  });
  const once = { isRepeated: false };
  const sealed = { byDigest: false };
  const undo = { byDigest: true };
  const forged = { ok: false, reason: 'PriorStateForged' };

  async function recorded(owner: PriorOwner, documents = priorDocuments('true')) {
    const result = await store.record(owner, documents, once);
    if (!result.ok) throw new Error(result.message);
    return result.prior;
  }
  /** Writes an unsealed Secret, as an earlier release or an attacker would. */
  async function put(owner: PriorOwner, name: string, documents: PriorDocument[], after?: unknown) {
    await testEnv.kube.create({
      ...secretOf(name),
      metadata: {
        name,
        namespace: testEnv.namespace,
        ownerReferences: [{ apiVersion: API_VERSION, kind: 'DRPlanExecution', ...owner.execution }],
      },
      data: {
        'prior.json': inBase64(documents),
        ...(after !== undefined && { 'after.json': inBase64(after) }),
      },
    });
    const digest = createHash('sha256').update(canonicalJson(documents)).digest('hex');
    return { name, key: 'prior.json', digest };
  }
  const legacyName = ({ execution, at }: PriorOwner): string =>
    priorSecretName({ executionName: execution.name, uid: execution.uid, at });

  it('is reused by a repeated capture, even after a key rotation', async () => {
    const owner = nextOwner();
    const prior = await recorded(owner);
    expect(await store.record(owner, priorDocuments('later'), once)).toEqual({ ok: true, prior });
    const after = storeOf(sealerOf(first, second));
    expect(await after.record(owner, priorDocuments('later'), { isRepeated: true })).toEqual({
      ok: true,
      prior,
    });
    expect(await after.find(owner, prior, sealed)).toMatchObject({
      state: { documents: priorDocuments('true') },
    });
    // A run that ended without reporting has no reference.
    expect(await after.find(owner, undefined, undo)).toMatchObject({
      state: { documents: priorDocuments('true') },
    });
  });

  it('belongs to one action of one run', async () => {
    const owner = nextOwner();
    const prior = await recorded(owner);
    expect(await store.find(nextOwner(), prior, undo)).toMatchObject({ reason: 'PriorStateMissing' });
    const uid = 'another-run';
    expect(await store.find({ ...owner, execution: { ...owner.execution, uid } }, prior, undo)).toMatchObject(
      {
        ok: false,
      },
    );
  });

  it('is rejected if another client created the Secret first', async () => {
    const owner = nextOwner();
    const [digits] = sealerOf(first).digits({ uid: owner.execution.uid, at: owner.at });
    await put(owner, `${legacyName(owner)}-${digits}`, priorDocuments('planted'));
    expect(await store.record(owner, priorDocuments('true'), once)).toMatchObject(forged);
    expect(await store.find(owner, undefined, undo)).toMatchObject(forged);
  });

  it('is rejected if it was modified', async () => {
    const owner = nextOwner();
    const prior = await recorded(owner);
    const data = { 'prior.json': inBase64(priorDocuments('planted')) };
    await testEnv.kube.patch(secretOf(prior.name), { data }, { kind: 'merge' });
    for (const how of [sealed, undo]) expect(await store.find(owner, prior, how)).toMatchObject(forged);
    expect(await store.find(owner, undefined, undo)).toMatchObject(forged);
    // Data that was sealed for another action is rejected too.
    const other = nextOwner();
    const foreign = await recorded(other, priorDocuments('planted'));
    const { data: foreignData } = (await testEnv.kube.get<{ data: object }>(secretOf(foreign.name))) ?? {};
    await testEnv.kube.patch(secretOf(prior.name), { data: foreignData }, { kind: 'merge' });
    expect(await store.find(owner, prior, undo)).toMatchObject(forged);
  });

  it('is rejected if the recorded state after the action was modified', async () => {
    const owner = nextOwner();
    const prior = await recorded(owner);
    const after = priorDocuments('after').map(({ key, object }) => ({ key, object }));
    await store.addAfter(owner, prior, after);
    expect(await store.find(owner, prior, undo)).toMatchObject({ state: { after } });
    await testEnv.kube.patch(
      secretOf(prior.name),
      { data: { 'after.json': inBase64([]) } },
      { kind: 'merge' },
    );
    expect(await store.find(owner, prior, undo)).toMatchObject(forged);
    await testEnv.kube.patch(secretOf(prior.name), { data: { 'after.seal': null } }, { kind: 'merge' });
    expect(await store.find(owner, prior, undo)).toMatchObject(forged);
  });

  it("is restored using the run's digest after its key is removed", async () => {
    const owner = nextOwner();
    const prior = await recorded(owner);
    const after = priorDocuments('after').map(({ key, object }) => ({ key, object }));
    await store.addAfter(owner, prior, after);
    const later = storeOf(sealerOf(second));
    expect(await later.find(owner, prior, undo)).toMatchObject({
      state: { documents: priorDocuments('true'), after },
    });
    // A running action waits for the key. Without a digest, the data cannot be verified.
    await expect(later.find(owner, prior, sealed)).rejects.toMatchObject({ reason: 'SealKeyUnknown' });
    const [keyId] = first;
    expect(await later.find(owner, undefined, { ...undo, keyId })).toMatchObject({
      reason: 'PriorStateMissing',
      message: expect.stringContaining(keyId),
    });
  });

  it('from an earlier release is restored only with a matching digest', async () => {
    const owner = nextOwner();
    const after = priorDocuments('after').map(({ key, object }) => ({ key, object }));
    const prior = await put(owner, legacyName(owner), priorDocuments('true'), after);
    expect(await store.find(owner, prior, undo)).toMatchObject({
      state: { documents: priorDocuments('true'), after },
    });
    expect(await store.find(owner, { ...prior, digest: 'other' }, undo)).toMatchObject(forged);
    expect(await store.find(owner, prior, sealed)).toMatchObject(forged);
    expect(await store.find(owner, undefined, undo)).toMatchObject(forged);
    expect(await store.find(nextOwner(), undefined, undo)).toEqual({ ok: true, state: undefined });
  });
});
