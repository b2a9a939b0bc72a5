import { expect, it } from 'vitest';
import { ANNOTATIONS } from '../../../api/core/group.js';
import type { Runs } from '../../../temporal/runs.js';
import type { Change } from '../../../kube/informer.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { createParentRefreshHandler } from './refresh-parent.js';

const nesting = { parent: { name: 'outer', uid: '12345678-rest' }, at: '3/0/1', plans: ['a'] };

function execution(phase: string, more: { completionTime?: string; nested?: boolean } = {}): CachedExecution {
  return {
    metadata: {
      name: 'inner',
      namespace: 'ns',
      uid: 'u',
      ...(more.nested !== false && { annotations: { [ANNOTATIONS.nestedIn]: JSON.stringify(nesting) } }),
    },
    spec: { planRef: 'b', operationType: 'Execute' },
    status: {
      phase,
      ...(more.completionTime !== undefined && { completionTime: more.completionTime }),
    },
  };
}

/** Returns the ids of the workflows that receive a refresh signal for a change. */
async function signaledWorkflows(change: Change<CachedExecution>, open: 's' | 'r' = 's'): Promise<string[]> {
  const seen: string[] = [];
  const runs: Pick<Runs, 'signalRefresh'> = {
    signalRefresh: (id) => {
      seen.push(id);
      return Promise.resolve(id.includes(`/${open}3`) ? 'accepted' : 'notRunning');
    },
  };
  createParentRefreshHandler({ runs: runs as Runs, cluster: 'c', log: {} as DrDeps['log'] })(change);
  await new Promise(setImmediate);
  return seen;
}

const STAGE = 'dr/c/ns/outer/12345678/s3';
const now = new Date().toISOString();

it('signals the stage of the parent action, or its rollback', async () => {
  const change: Change<CachedExecution> = {
    kind: 'set',
    object: execution('Succeeded'),
    previous: execution('Running'),
  };
  expect(await signaledWorkflows(change)).toEqual([STAGE]);
  expect(await signaledWorkflows(change, 'r')).toEqual([STAGE, 'dr/c/ns/outer/12345678/r3']);
  expect(await signaledWorkflows({ kind: 'gone', object: execution('Running') })).toEqual([STAGE]);
});

it('signals recently ended executions after a restart, and ignores irrelevant changes', async () => {
  expect(
    await signaledWorkflows({ kind: 'set', object: execution('Failed', { completionTime: now }) }),
  ).toEqual([STAGE]);
  const old = new Date(0).toISOString();
  expect(
    await signaledWorkflows({ kind: 'set', object: execution('Failed', { completionTime: old }) }),
  ).toEqual([]);
  expect(await signaledWorkflows({ kind: 'set', object: execution('Running') })).toEqual([]);
  const same = execution('Running');
  expect(await signaledWorkflows({ kind: 'set', object: same, previous: execution('Running') })).toEqual([]);
  expect(await signaledWorkflows({ kind: 'gone', object: execution('Failed', { nested: false }) })).toEqual(
    [],
  );
});
