/** Backs up and restores into the same control plane with the CLI, as a user does. */
import { mkdtemp, readFile, stat, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ANNOTATIONS, API_VERSION } from '../../api/core/group.js';
import { KINDS } from '../../api/kinds.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { ensureReportKeys } from '../../crd-bridge/plan/report/keys.js';
import type { KubeObject } from '../../kube/object.js';
import { drover } from '../support/drover.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { actionAt, condition, http, openStack, poll } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { awaitActiveReason } from '../triggers/support.js';
import { createBackupKey } from '../support/backup-key.js';

let stack: Stack;
let recorder: Recorder;
let file: string;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('backup'), startRecorder()]);
  // A backup covers all namespaces, but nothing can be restored into the terminating namespaces of earlier test files.
  // Some are held by leftovers, such as states with resources, so those are force-deleted first.
  // On a new control plane, listing a kind fails until the API server has filled its cache.
  const attempt = () => forceDeleteLeftovers().catch((error: unknown) => [String(error)]);
  await poll(attempt, (left) => left.length === 0, 180_000);
  file = join(await mkdtemp(join(tmpdir(), 'drover-backup-')), 'drover.tar');
});
async function forceDeleteLeftovers(): Promise<string[]> {
  const namespaces = (await stack.kube.list<KubeObject>({ apiVersion: 'v1', kind: 'Namespace' })).items;
  const active = new Set(
    namespaces
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
      .map(({ metadata }) => metadata.name),
  );
  const archivedTypes = [
    ...KINDS.map(({ group, version, kind }) => ({ apiVersion: `${group}/${version}`, kind })),
    { apiVersion: 'apps/v1', kind: 'ControllerRevision' },
    { apiVersion: 'v1', kind: 'Secret' },
  ];
  const lists = await Promise.all(
    archivedTypes.map(async (type) =>
      (await stack.kube.list<KubeObject>(type)).items.map((item) => ({ ...item, ...type })),
    ),
  );
  const left = lists
    .flat()
    .filter(({ metadata: { namespace } }) => namespace !== undefined && !active.has(namespace));
  // Objects can outlive their namespace if the API server restarts while it terminates, and admission then refuses to patch them.
  const gone = new Set(left.map(({ metadata }) => metadata.namespace ?? ''));
  for (const { metadata } of namespaces) gone.delete(metadata.name);
  for (const name of gone) {
    await stack.kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
    await stack.kube.delete({ apiVersion: 'v1', kind: 'Namespace', name });
  }
  for (const { apiVersion, kind, metadata } of left) {
    const key = { apiVersion, kind, namespace: metadata.namespace ?? '', name: metadata.name };
    if (metadata.deletionTimestamp === undefined) {
      // Admission rejects deleting a workspace whose state has resources, even as part of its namespace.
      if (kind === 'Workspace')
        await stack.kube.patch(key, { spec: { deletionPolicy: 'Orphan' } }, { kind: 'merge' });
      await stack.kube.delete(key).catch(() => undefined);
    }
    await stack.kube.patch(key, { metadata: { finalizers: null } }, { kind: 'merge' }).catch(() => undefined);
  }
  return left.map(({ kind, metadata }) => `${kind} ${metadata.namespace}/${metadata.name}`);
}
afterAll(async () => {
  await recorder.close();
  await stack.close();
});

const remove = async (kind: string, name: string, apiVersion = API_VERSION): Promise<void> => {
  const key = { apiVersion, kind, namespace: stack.namespace, name };
  // A run that is lost leaves no copy, unlike one that a user deletes.
  if (kind === 'DRPlanExecution')
    await stack.kube.patch(
      key,
      { metadata: { annotations: { [ANNOTATIONS.forceDelete]: 'true' } } },
      { kind: 'merge' },
    );
  await stack.kube.delete(key);
  await poll(
    () => stack.kube.get(key),
    (found) => found === undefined,
  );
};
const readActiveSite = async (): Promise<unknown> => {
  const key = { apiVersion: 'v1', kind: 'ConfigMap', namespace: stack.namespace, name: 'site' };
  return (await stack.kube.get<KubeObject & { data?: Record<string, string> }>(key))?.data?.['at'];
};

/** Runs a plan, takes a backup, and deletes the plan's objects. */
async function runAndDeleteObjects(): Promise<DRPlanExecution> {
  const { namespace } = stack;
  await stack.create({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'site', namespace },
    data: { at: 'a' },
  });
  const manifest = JSON.stringify({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'site' },
    data: { at: 'b' },
  });
  await stack.simplePlan('move', [
    http('call', `${recorder.url}/call`, { rollback: { http: { url: `${recorder.url}/undo` } } }),
    { name: 'flip', type: 'KubernetesResource', resource: { operation: 'Apply', manifest } },
  ]);
  await stack.simplePlan('stays', [http('call', `${recorder.url}/stays`)]);
  const ended = await stack.ended(await stack.execute('move'));
  expect(ended.status?.phase).toBe('Succeeded');
  expect(await readActiveSite()).toBe('b');
  const key = await createBackupKey();
  const taken = await drover('backup', `${file}.age`, '--with-secrets', '--recipient', key.recipient);
  expect(await readFile(`${file}.age`, 'latin1')).not.toMatch(/manifest\.json|prior-state/);
  expect((await drover('restore', `${file}.age`, '--yes')).err).toContain('it is encrypted');
  await writeFile(file, await key.decrypt(`${file}.age`));
  expect(taken.err).toContain('back it up at the same time');
  expect(taken.code).toBe(0);
  await remove('DRPlanExecution', ended.metadata.name);
  await remove('DRPlan', 'move');
  await remove('DRWorkflow', 'move');
  const secret = actionAt(ended, 0, 0, 1)?.outputs?.priorRef?.name ?? '';
  await remove('Secret', secret, 'v1');
  return ended;
}

describe('a backup', () => {
  it('restores a lost execution as a record that never runs again and can be reverted [S5.60]', async () => {
    const lost = await runAndDeleteObjects();
    expect((await stat(`${file}.age`)).mode & 0o777).toBe(0o600);

    const refused = await drover('restore', file, '--yes');
    expect(refused.code).toBe(3);
    expect(refused.err).toMatch(/already has .*; nothing was restored/);
    expect(refused.err).toContain('--merge');

    const tried = await drover('restore', file, '--merge', '--dry-run');
    expect(tried.out).toMatch(/^executions +\d+ +\d+ +1$/m);
    expect(tried.code, tried.err).toBe(0);
    expect(await stack.kube.get({ ...move, namespace: stack.namespace })).toBeUndefined();

    const restored = await drover('restore', file, '--merge', '--yes');
    expect(restored.err).toContain('drplanexecutions: 1 restored');
    expect(restored.code, restored.err).toBe(0);
    const copy = await stack.get(lost);
    expect(copy.metadata.uid).not.toBe(lost.metadata.uid);
    expect(copy.metadata.annotations).toMatchObject({ [ANNOTATIONS.stamp]: lost.metadata.uid });
    expect(copy.status).toEqual(lost.status);
    const plan = await poll(
      () => stack.getPlan('move'),
      ({ status, metadata }) =>
        status?.observedGeneration === metadata.generation && status?.phase !== undefined,
    );
    expect(plan.status).toMatchObject({
      phase: 'Executed',
      executedBy: { name: lost.metadata.name, uid: copy.metadata.uid },
      executionHistory: [{ uid: copy.metadata.uid, phase: 'Succeeded' }],
    });

    // A record of the deleted execution that the garbage collector has not reached yet.
    const record = {
      apiVersion: 'v1',
      kind: 'Secret',
      namespace: stack.namespace,
      name: actionAt(lost, 0, 0, 1)?.outputs?.priorRef?.name ?? '',
    };
    const former = {
      apiVersion: copy.apiVersion,
      kind: copy.kind,
      name: lost.metadata.name,
      uid: lost.metadata.uid,
    };
    await stack.kube.patch(record, { metadata: { ownerReferences: [former] } }, { kind: 'merge' });
    const again = await drover('restore', file, '--merge', '--yes');
    expect((await stack.kube.get(record))?.metadata.ownerReferences?.[0]?.uid).toBe(copy.metadata.uid);
    expect(again.err).toMatch(/drplanexecutions: 0 restored, \d+ already present/);

    const revert = await stack.ended(await stack.revert(copy));
    expect(revert.status).toMatchObject({ phase: 'Succeeded' });
    expect(await readActiveSite()).toBe('a');
    const target = await poll(
      () => stack.get(copy),
      ({ metadata }) => (metadata.finalizers ?? []).length === 0,
    );
    expect(condition(target, 'FullyReverted')?.status).toBe('True');
    expect(target.metadata.annotations).toMatchObject({ [ANNOTATIONS.stamp]: lost.metadata.uid });
    expect((await stack.getPlan('move')).status?.phase).toBe('Ready');
    expect(recorder.of('/call')).toHaveLength(1);
  });

  it('is rejected if it is truncated or modified, and nothing is restored', async () => {
    const broken = `${file}.broken`;
    const bytes = await readFile(file);
    await writeFile(broken, bytes);
    await truncate(broken, bytes.length / 2);
    const cut = await drover('restore', broken, '--merge', '--yes');
    expect(cut.err).toMatch(/is not a usable backup: it is truncated.*nothing was restored/);
    expect(cut.code).toBe(3);
    bytes.write('c', bytes.indexOf('"site'));
    await writeFile(broken, bytes);
    const altered = await drover('restore', broken, '--merge', '--yes');
    expect(altered.err).toMatch(/was modified.*nothing was restored/);
    expect(altered.code).toBe(3);
  });

  it('without Secrets makes a revert report the missing state, before it starts and when it fails [S5.60]', async () => {
    const bare = `${file}.bare`;
    const lost = await stack.ended(await stack.execute('move'));
    expect(lost.status?.phase).toBe('Succeeded');
    expect((await drover('backup', bare, '--without-secrets')).code).toBe(0);
    await remove('DRPlanExecution', lost.metadata.name);
    const secret = actionAt(lost, 0, 0, 1)?.outputs?.priorRef?.name ?? '';
    await remove('Secret', secret, 'v1');
    const restored = await drover('restore', bare, '--merge', '--yes');
    expect(restored.err).toContain(
      'the archive has no Secrets: reverts that restore objects fail (PriorStateMissing)',
    );
    expect(restored.err).toContain('drplanexecutions: 1 restored');
    const revert = await drover(
      ...['revert', lost.metadata.name, '-n', stack.namespace, '--yes', '--watch', '--name', 'missing'],
    );
    expect(revert.err).toContain('the changes of 1 of its actions cannot be reverted (PriorStateMissing)');
    expect(revert.err).toContain(secret);
    const ended = await stack.kube.get<DRPlanExecution>({
      apiVersion: API_VERSION,
      kind: 'DRPlanExecution',
      namespace: stack.namespace,
      name: 'missing',
    });
    expect(ended?.status).toMatchObject({ phase: 'Failed', reason: 'UndoFailed' });
    expect(JSON.stringify(ended?.status)).toContain('PriorStateMissing');
    expect(await readActiveSite()).toBe('b');
  });

  it('brings back the keys that sign and verify reports [O7.3]', async () => {
    const { kube, namespace } = stack;
    const own = [`${file}.keys`, '--system-namespace', namespace];
    const lose = () =>
      Promise.all([
        remove('Secret', 'drover-report-key', 'v1'),
        remove('ConfigMap', 'drover-report-keys', 'v1'),
      ]);
    const restore = () =>
      drover('restore', ...own, '--merge', '--yes').then(() => ensureReportKeys(kube, namespace));
    const old = await ensureReportKeys(kube, namespace);
    await drover('backup', ...own, '--with-secrets', '--accept', `UnencryptedSecrets:${own[0]}`);
    await lose();
    expect((await restore()).keyId).toBe(old.keyId);
    await lose();
    const { keyId } = await ensureReportKeys(kube, namespace);
    const merged = await restore();
    expect([merged.keyId, new Set(merged.published.map(({ id }) => id))]).toEqual([
      keyId,
      new Set([keyId, old.keyId]),
    ]);
  });

  it('restores a trigger suspended [O11.5]', async () => {
    const metadata = { name: 'weekly', namespace: stack.namespace };
    const spec = { planRef: 'move', runMode: 'Preview', schedule: { cron: '0 3 29 2 *', timeZone: 'UTC' } };
    await stack.create({ apiVersion: API_VERSION, kind: 'DRTrigger', metadata, spec });
    await awaitActiveReason(stack, 'weekly', 'Scheduled');
    expect((await drover('backup', `${file}.triggers`, '--without-secrets')).code).toBe(0);
    await remove('DRTrigger', 'weekly');
    const restored = await drover('restore', `${file}.triggers`, '--merge', '--yes');
    expect(restored.err).toContain('triggers are restored suspended');
    expect((await awaitActiveReason(stack, 'weekly', 'Suspended')).spec).toEqual({ ...spec, suspend: true });
  });

  it('requires a choice about Secrets, warns without them, and never overwrites a file', async () => {
    const undecided = await drover('backup', `${file}.2`);
    expect(undecided.code).toBe(64);
    expect(undecided.err).toContain('specify whether to include Secrets in the archive');
    const plain = await drover('backup', `${file}.2`, '--with-secrets');
    expect(plain).toMatchObject({ code: 64, err: expect.stringContaining(`UnencryptedSecrets:${file}.2`) });
    const without = await drover('backup', `${file}.2`, '--without-secrets');
    expect(without.err).toContain('WITHOUT SECRETS');
    expect(without.code).toBe(0);
    const twice = await drover('backup', `${file}.2`, '--without-secrets');
    expect(twice.err).toContain('already exists');
    expect(twice.code).toBe(3);
  });
});

const move = { apiVersion: API_VERSION, kind: 'DRPlan', name: 'move' };
