import { expect, it, vi } from 'vitest';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { idempotencyKey } from '../../../api/plan/naming.js';
import { undoObjectTasks } from '../actions/objects/object-undo-all.js';
import { runInThisCluster, withOtherClusters } from './other-cluster.js';

const key = { apiVersion: 'v1', kind: 'ConfigMap', namespace: 'n', name: 'c' };
const map = (value: string) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'c', uid: 'u' },
  data: { value },
});
const state = {
  documents: [{ key, operation: 'Apply', object: map('before'), intent: map('after') }],
  after: [{ key, object: map('after') }],
};

const at = { stage: 0, workflow: 0, action: 0 };
const annotations = { [ANNOTATIONS.key]: idempotencyKey({ uid: 'r', at, direction: 'forward', round: 0 }) };
const marked = (value: string) => ({ ...map(value), metadata: { name: 'c', uid: 'copy', annotations } });
const namesake = (value: string) => ({ ...map(value), metadata: { name: 'c', uid: 'other' } });

async function undo(found: object | undefined, where: object, recorded: object = state) {
  const patch = vi.fn(() => Promise.resolve());
  const attempt = {
    task: { run: { name: 'r', uid: 'r' }, at, prior: {}, forward: { phase: 'Succeeded', ...where } },
    action: { type: 'KubernetesResource' },
    signal: new AbortController().signal,
    priors: { find: () => ({ ok: true, state: recorded }) },
    kube: { get: () => Promise.resolve(found), patch, resolve: () => ({ subresources: ['scale'] }) },
    beforeEffect: () => undefined,
  };
  const result = withOtherClusters(await undoObjectTasks(attempt, { bounds: {} }), attempt);
  return ['reason' in result ? result.reason : result.kind, patch.mock.calls.length];
}

it.each([
  ['nothing', undefined, { ranIn: 'old' }, ['InOtherCluster', 0]],
  ['the prior values', namesake('before'), { ranIn: 'old' }, ['InOtherCluster', 0]],
  ['other values', namesake('other'), { ranIn: 'old' }, ['InOtherCluster', 0]],
  ['the same values without a mark', namesake('after'), { ranIn: 'old' }, ['InOtherCluster', 0]],
  ['a copy', marked('after'), { ranIn: 'old' }, ['succeeded', 1]],
  ['its object', map('after'), { leftIn: ['old'] }, ['LeftInOtherCluster', 1]],
  [
    'its object from before a repeat',
    marked('after'),
    { ranIn: 'new', leftIn: ['old'] },
    ['InOtherCluster', 0],
  ],
  ['the prior values', map('before'), {}, ['succeeded', 0]],
  ['nothing', undefined, {}, ['Conflict', 0]],
])('an undo that finds %s, case %# [S10.7]', async (_, found, where, expected) => {
  expect(await undo(found, where)).toEqual(expected);
});

it('does not create here what the action deleted in another cluster [S10.7]', async () => {
  const documents = [{ key, operation: 'Delete', object: map('before'), intent: map('before') }];
  expect(await undo(undefined, { ranIn: 'old' }, { documents, after: [] })).toEqual(['InOtherCluster', 0]);
});

it('does not scale the Deployment of the same name in this cluster [S10.7]', async () => {
  const [before, after] = [3, 0].map((replicas) => ({ spec: { replicas } }));
  const part = { subresource: 'scale', value: before };
  const recorded = {
    documents: [{ key, operation: 'Patch', object: map('before'), intent: after, part }],
    after: [{ key, part: after }],
  };
  const found = { ...namesake('before'), ...after };
  expect(await undo(found, { ranIn: 'old' }, recorded)).toEqual(['InOtherCluster', 0]);
  expect(await undo(found, {}, recorded)).toEqual(['succeeded', 1]);
});

it.each([
  [{ type: 'Exec' }, {}, ['skipped', 0]],
  [{ type: 'Exec' }, { outputs: { jobRef: {} } }, ['skipped', 0]],
  [{ type: 'HTTP', http: { service: {} } }, {}, ['skipped', 0]],
  [{ type: 'KubernetesResource' }, {}, ['skipped', 0]],
  [{ type: 'KubernetesResource', target: {} }, {}, ['succeeded', 1]],
  [{ type: 'Job' }, {}, ['skipped', 0]],
  [{ type: 'Job' }, { outputs: { jobRef: {} } }, ['succeeded', 1]],
  [{ type: 'Exec' }, { ranIn: undefined }, ['succeeded', 1]],
  [{ type: 'Exec', target: {} }, {}, ['succeeded', 1]],
  [{ type: 'HTTP', http: { url: 'http://db/' } }, {}, ['succeeded', 1]],
])('the rollback %j of an action in another cluster, case %# [S10.7]', async (action, forward, expected) => {
  const task = { run: { journal: {} }, forward: { ranIn: 'old', ...forward } };
  const run = vi.fn(() => Promise.resolve({ kind: 'succeeded' }));
  const { kind } = await runInThisCluster({ task, action, custom: true }, run);
  expect([kind, run.mock.calls.length]).toEqual(expected);
});

it.each([true, false])(
  'ignores the old cluster without a journal, with custom %s [S10.7]',
  async (custom) => {
    const task = { run: {}, forward: { phase: 'Skipped', ranIn: 'old' } };
    const run = vi.fn(() => Promise.resolve({ kind: 'skipped', reason: 'NothingToUndo' }));
    const { reason } = await runInThisCluster({ task, action: { type: 'Exec' }, custom }, run);
    expect(reason).toBe('NothingToUndo');
    expect(run.mock.calls[0]).toHaveProperty('0.task.forward', { phase: 'Skipped' });
  },
);
