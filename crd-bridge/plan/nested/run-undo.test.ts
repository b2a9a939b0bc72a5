import { expect, it } from 'vitest';
import { idempotencyKey, nestedExecutionName } from '../../../api/plan/naming.js';
import { pollTerraformActionUndo } from './run-undo.js';
import type { NestedRun, NestedTask } from '../../../workflows/plan/contract/bridge.js';
import type { NestedRunObjects, NestedRunRequest } from './run-objects.js';

const at = { stage: 0, workflow: 0, action: 0 };
const run = { namespace: 'ns', name: 'run', uid: 'run-uid', operation: 'Execute' };
const task = { run, at, name: 'network', direction: 'undo', round: 0, forward: { round: 0 } };
const name = nestedExecutionName({
  executionName: run.name,
  actionName: task.name,
  key: idempotencyKey({ uid: run.uid, at, direction: 'forward', round: 0 }),
});

/** Polls the undo while the forward run is still running, and again after it has reached a phase or was deleted. */
async function pollTwice(phase: string | undefined, undo = 'None') {
  const spec = { workspaceRef: { name: 'net' }, type: 'plan_and_apply' };
  let forward: object | undefined = { metadata: { name, uid: 'tf-uid' }, spec, status: { phase: 'running' } };
  const objects = {
    find: (_namespace: string, wanted: { name: string }) =>
      Promise.resolve({ run: wanted.name === name ? forward : undefined, taken: false }),
    create: (_task: unknown, request: NestedRunRequest) =>
      Promise.resolve({ metadata: { name: 'destroy' }, spec: request.spec }),
    cancel: () => Promise.resolve(),
    isOpen: () => Promise.resolve(false),
  } as unknown as NestedRunObjects;
  const poll = (knownRun?: NestedRun) =>
    pollTerraformActionUndo(objects, { task, knownRun } as NestedTask, { action: { terraform: { undo } } });
  const first = await poll();
  expect(first).toMatchObject({ kind: 'waiting', run: { name } });
  forward = phase === undefined ? undefined : { ...forward, status: { phase } };
  return poll((first as { run: NestedRun }).run);
}

it('has nothing to undo if the run that it waited for ends without changes [T14.3]', async () => {
  expect(await pollTwice('cancelled')).toMatchObject({
    outcome: { phase: 'Skipped', reason: 'NothingToUndo' },
  });
});

it('destroys what the run that it waited for has applied [T14.3]', async () => {
  expect(await pollTwice('applied', 'Destroy')).toMatchObject({ kind: 'waiting', run: { name: 'destroy' } });
});

it('fails if the run that it waited for is deleted [T14.3]', async () => {
  expect(await pollTwice(undefined)).toMatchObject({ outcome: { phase: 'Failed', reason: 'RunDeleted' } });
});

it.each([
  [undefined, { phase: 'Succeeded' }],
  [true, { phase: 'Skipped', reason: 'RunGone' }],
])('after a destroy, a first round that was lost (%s) gives %j [T14.3]', async (restored, outcome) => {
  const applied = {
    metadata: { name: 'any' },
    spec: { workspaceRef: { name: 'net' } },
    status: { phase: 'applied' },
  };
  const objects = {
    find: (_namespace: string, wanted: { name: string }) => ({
      run: wanted.name === name ? undefined : applied,
    }),
    workspace: () => ({}),
  };
  const chain = { name: run.name, uid: run.uid, restored };
  const repeated = { ...task, run: { ...run, chain }, forward: { round: 1, phase: 'Succeeded' } };
  expect(
    await pollTerraformActionUndo(
      objects,
      { task: repeated },
      { action: { terraform: { undo: 'Destroy' } } },
    ),
  ).toMatchObject({ outcome });
});

it('leaves the undo of a run at the old site open, because its state is there [S10.7]', async () => {
  const objects = { find: () => ({ run: undefined }) };
  const moved = {
    ...task,
    run: { ...run, journal: { mode: 'Required', claim: '000002-b' } },
    forward: { round: 0, phase: 'Succeeded', ranIn: 'c0ffee00' },
  };
  expect(
    await pollTerraformActionUndo(objects, { task: moved }, { action: { terraform: { undo: 'Destroy' } } }),
  ).toMatchObject({
    outcome: { phase: 'Skipped', reason: 'InOtherCluster', message: expect.stringContaining('c0ffee00') },
  });
});
