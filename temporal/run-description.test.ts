import { WorkflowNotFoundError } from '@temporalio/client';
import type { Client } from '@temporalio/client';
import { expect, it } from 'vitest';
import { describeRun } from './run-description.js';

/** A fake Temporal client with a run that has two pending children. Only the workflows in `known` exist. */
function clientWith(known: readonly string[], taskQueue = 'drover-c'): Client {
  const described = (workflowId: string) => ({
    workflowId,
    runId: `${workflowId}-run`,
    taskQueue,
    status: { name: 'RUNNING' },
    startTime: new Date(0),
    raw: {
      workflowExecutionInfo: { firstRunId: `${workflowId}-run` },
      ...(workflowId === 'run' && { pendingChildren: [{ workflowId: 's0' }, { workflowId: 's1' }] }),
      ...(workflowId === 's1' && {
        pendingActivities: [
          { state: 1, activityType: { name: 'http' }, scheduledTime: { seconds: 5, nanos: 0 } },
        ],
      }),
    },
  });
  const describe = (workflowId: string) =>
    known.includes(workflowId)
      ? Promise.resolve(described(workflowId))
      : Promise.reject(new WorkflowNotFoundError('not found', workflowId, undefined));
  return {
    workflow: { getHandle: (workflowId: string) => ({ describe: () => describe(workflowId) }) },
  } as unknown as Client;
}
const call = <T>(work: () => Promise<T>): Promise<T> => work();

it('describes a run even if one of its pending stages has not started yet [S5.15]', async () => {
  const found = await describeRun(clientWith(['run', 's1']), call, 'run', { withStages: true });
  expect(found).toMatchObject({ workflowId: 'run', state: 'Running' });
  // The other stages are still read.
  expect(found?.waiting).toEqual({ what: 'activity', since: new Date(5000) });
});

it('returns undefined for a run that Temporal does not know', async () => {
  expect(await describeRun(clientWith(['s0', 's1']), call, 'run', { withStages: true })).toBeUndefined();
});

it('refuses a run of a newer release [S8.21]', async () => {
  await expect(describeRun(clientWith(['run'], 'drover-c-r99'), call, 'run')).rejects.toThrow(
    'workflow "run" was started by a newer release of Drover',
  );
});
