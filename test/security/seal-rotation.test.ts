/** Rotates the seal keys during live runs, using the stack's own bridge, worker and keyring file. */
import { randomUUID } from 'node:crypto';
import { readFile, rename, writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { clusterId } from '../../api/core/cluster-id.js';
import { createSealer, newSealKey, parseSealKeys } from '../../api/core/seal.js';
import type { Action, DRPlanExecution } from '../../api/plan/types.js';
import { readClusterUid } from '../../kube/cluster-id.js';
import { taskQueues } from '../../workflows/core/contract.js';
import type { RunIdentity } from '../../workflows/plan/contract.js';
import { openAttacker } from '../support/attacker.js';
import type { Attacker } from '../support/attacker.js';
import { droverIn } from '../support/drover-in.js';
import { servers } from '../support/servers.js';
import { sealRun, stackKeyringFile } from '../support/seals.js';
import { actionAt, condition, http, openStack, poll } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';

let stack: Stack;
let recorder: Recorder;
let attacker: Attacker;
let queues: ReturnType<typeof taskQueues>;
/** The keyring that the stack started with. */
let initialKeys: Record<string, string>;
let keyCount = 0;

beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('rotation'), startRecorder()]);
  queues = taskQueues(clusterId(await readClusterUid(stack.kube)));
  attacker = await openAttacker(stack.temporal);
  initialKeys = JSON.parse(await readFile(stackKeyringFile(), 'utf8')) as Record<string, string>;
  // The middle action waits for an approval.
  const wait: Action = {
    name: 'wait',
    type: 'Approval',
    approval: { message: 'go on?', approvers: { users: ['x'] } },
  };
  await stack.simplePlan('long', [
    http('before', `${recorder.url}/before`),
    wait,
    http('after', `${recorder.url}/after`),
  ]);
});
afterAll(async () => {
  // Restore the initial keys, which other tests' runs may be sealed with.
  if (initialKeys !== undefined) await addKeys(initialKeys);
  await attacker?.close();
  await recorder.close();
  await stack.close();
});

const keyIdOf = ({ status }: DRPlanExecution): string => status?.temporal?.sealKey ?? '';
const read = async (): Promise<Record<string, string>> =>
  JSON.parse(await readFile(stackKeyringFile(), 'utf8')) as Record<string, string>;

async function write(keys: Record<string, string>): Promise<void> {
  await writeFile(`${stackKeyringFile()}.new`, JSON.stringify(keys), { mode: 0o600 });
  await rename(`${stackKeyringFile()}.new`, stackKeyringFile());
}
const addKeys = async (keys: Record<string, string>): Promise<void> => write({ ...(await read()), ...keys });

/** Generates a key that is newer than all earlier ones. */
function nextKey(): Record<string, string> {
  const { id, value } = newSealKey(new Date(Date.now() + (keyCount += 1) * 1000));
  return { [id]: value };
}

/**
 * Sends the bridge and worker a payload sealed with the key, so that they reload the keyring now instead of within 30
 * s.
 */
async function forceKeyringReload(key: Record<string, string>): Promise<void> {
  const keys = parseSealKeys(key);
  const sealer = createSealer({ current: () => keys, reload: () => Promise.resolve(keys) });
  const workflowId = `met-${randomUUID()}`;
  const identity: RunIdentity = {
    cluster: 'c',
    namespace: stack.namespace,
    name: 'nobody',
    uid: randomUUID(),
    plan: { name: 'nobody', namespace: stack.namespace, uid: 'u' },
    operation: 'Execute',
    runMode: 'Planned',
    snapshot: { name: 's', namespace: stack.namespace, digest: 'd', parts: 1 },
  };
  const run = sealRun(sealer, identity, workflowId);
  const evaluate = { run, stage: 0, expression: 'true', params: {}, phases: {} };
  const probe = () =>
    attacker.forgeFrom(
      workflowId,
      {
        kind: 'activity',
        queue: queues.bridge,
        name: 'mirror',
        input: { run, from: 'run', sequence: 1, stages: [] },
      },
      { kind: 'activity', queue: queues.worker, name: 'evaluate', input: evaluate },
    );
  // Retry, because a component reloads its keyring at most once per second.
  await expect
    .poll(probe, { interval: 500, timeout: 60_000 })
    .toMatchObject([expect.toSatisfy((answer: object) => 'result' in answer), { result: { value: true } }]);
}

/** Starts a run whose first HTTP call blocks until the recorder releases `/NAME`. */
async function startHeldRun(name: string): Promise<DRPlanExecution> {
  await stack.simplePlan(name, [
    http('held', `${recorder.url}/${name}?held`),
    http('after', `${recorder.url}/after`),
  ]);
  const execution = await stack.execute(name);
  await expect.poll(() => recorder.of(`/${name}`), { timeout: 60_000 }).not.toEqual([]);
  return stack.until(execution, (now) => keyIdOf(now) !== '');
}

it('seals new runs with a new key, while runs under the old key finish and can be reverted', async () => {
  const old = await startHeldRun('rotated');
  const next = nextKey();
  await addKeys(next);
  await forceKeyringReload(next);
  const fresh = await stack.ended(await stack.execute('long').then(stopAtApproval));
  expect(keyIdOf(fresh)).toBe(Object.keys(next)[0]);
  expect(keyIdOf(old)).not.toBe(keyIdOf(fresh));
  recorder.release('/rotated');
  const ended = await stack.ended(old);
  expect(ended.status).toMatchObject({ phase: 'Succeeded', temporal: { sealKey: keyIdOf(old) } });
  expect((await stack.ended(await stack.revert(ended))).status?.phase).toBe('Succeeded');
});

it('stalls a run whose key was removed, reports why, and resumes when the key is restored', async () => {
  const execution = await startHeldRun('keyless');
  const all = await read();
  const id = keyIdOf(execution);
  const next = nextKey();
  const { [id]: taken = '', ...rest } = { ...all, ...next };
  await write(rest);
  await forceKeyringReload(next);
  const calls = recorder.requests.length;
  recorder.release('/keyless');
  const shown = await stack.until(
    execution,
    (now) => condition(now, 'Progressing')?.reason === 'SealKeyUnknown',
  );
  expect(condition(shown, 'Progressing')).toMatchObject({
    status: 'False',
    message: expect.stringContaining(`key "${id}", which is not in this component's keyring`),
  });
  expect(recorder.requests).toHaveLength(calls);
  await addKeys({ [id]: taken });
  const ended = await stack.ended(execution);
  expect(ended.status).toMatchObject({ phase: 'Succeeded' });
  expect(condition(ended, 'Progressing')?.reason).not.toBe('SealKeyUnknown');
});

it('ends a run whose key is gone with the command that its status names', { timeout: 400_000 }, async () => {
  const execution = await startHeldRun('leaked');
  const next = nextKey();
  const { [keyIdOf(execution)]: _, ...rest } = { ...(await read()), ...next };
  await write(rest);
  await forceKeyringReload(next);
  recorder.release('/leaked');
  const shown = await stack.until(
    execution,
    (now) => condition(now, 'Progressing')?.reason === 'SealKeyUnknown',
  );
  const [, command = ''] = /"drover (cancel .*)"/.exec(condition(shown, 'Progressing').message) ?? [];
  expect(await droverIn(servers.dataDir, ...command.split(' '), '--yes')).toMatchObject({ code: 0 });
  // Its stage first gets two minutes to cancel itself.
  await poll(
    () => stack.get(execution),
    ({ status }) => status.phase === 'Failed',
    300_000,
  );
  expect((await stack.ended(await stack.execute('leaked'))).status.phase).toBe('Succeeded');
});

async function stopAtApproval(execution: DRPlanExecution): Promise<DRPlanExecution> {
  await stack.until(execution, (now) => actionAt(now, 0, 0, 1)?.phase === 'Running');
  await stack.temporal.workflow
    .getHandle((await stack.get(execution)).status?.temporal?.workflowId ?? '')
    .signal('cancel');
  return execution;
}
