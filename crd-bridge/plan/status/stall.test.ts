import { describe, expect, it } from 'vitest';
import type { RunDescription } from '../../../temporal/runs.js';
import { diagnoseOpenRun } from './stall.js';

const NOW = Date.parse('2030-01-01T00:10:00Z');
const AT = { now: NOW, taskWaitMs: 30_000 };
const run: RunDescription = {
  workflowId: 'dr/c/ns/x/1',
  runId: 'r',
  firstRunId: 'r',
  state: 'Running',
  startTime: new Date(0),
};
const waiting = (seconds: number, what: 'workflow' | 'wait' | 'activity' = 'workflow'): RunDescription => ({
  ...run,
  waiting: { since: new Date(NOW - seconds * 1000), what },
});
const yes = () => Promise.resolve(true);
const no = () => Promise.resolve(false);

describe('a run with a pending task [S5.50]', () => {
  it('is checked again 30 s after the task was first scheduled', async () => {
    expect(await diagnoseOpenRun(waiting(20), no, AT)).toEqual({ kind: 'moves', againMs: 11_000 });
    expect(await diagnoseOpenRun(run, no, AT)).toEqual({ kind: 'moves' });
  });

  it('reports an activity that keeps failing, unless no worker is available [S5.51]', async () => {
    const failingActivity = 'activity "finish" keeps failing and is retried: denied';
    expect(await diagnoseOpenRun({ ...run, failingActivity }, yes, AT)).toEqual({
      kind: 'stands',
      stall: { reason: 'ActivityFailing', message: failingActivity },
    });
    expect(await diagnoseOpenRun({ ...waiting(30), failingActivity }, no, AT)).toMatchObject({
      stall: { reason: 'NoWorker' },
    });
  });

  it('is reported as NoWorker if no worker is available', async () => {
    expect(await diagnoseOpenRun(waiting(30), no, AT)).toMatchObject({
      kind: 'stands',
      stall: { reason: 'NoWorker', message: expect.stringContaining('2030-01-01T00:09:30') },
    });
  });

  it('names the build, and how to move the run, if it is pinned to a build without workers [S5.50] [S6.22]', async () => {
    const build = { deploymentName: 'drover-c', buildId: '1.2.3-abc', isPinned: true };
    const messageFor = async (isPinned: boolean): Promise<string> => {
      const result = await diagnoseOpenRun({ ...waiting(30), build: { ...build, isPinned } }, no, AT);
      return result.kind === 'stands' && result.stall.reason === 'NoWorker' ? result.stall.message : '';
    };
    expect(await messageFor(true)).toMatch(
      /pinned to build "1\.2\.3-abc".*temporal workflow update-options .*"dr\/c\/ns\/x\/1".* drover-c .*--terminate/,
    );
    expect(await messageFor(false)).toMatch(/check that a worker of this release is running.*--terminate/);
  });

  it.each([
    ['wait', /DROVER_MAX_WAITS/],
    ['activity', /DROVER_MAX_ACTIVITIES/],
  ] as const)(
    'is reported as WorkersBusy if workers have no free slot for its %s task [S5.52]',
    async (what, pattern) => {
      expect(await diagnoseOpenRun(waiting(31, what), yes, AT)).toMatchObject({
        kind: 'stands',
        stall: { reason: 'WorkersBusy', message: expect.stringMatching(pattern) },
      });
    },
  );
});

describe('a run that is incompatible with the worker code', () => {
  it('reports the failure message and what the user can do [S5.51]', async () => {
    const failing = { workflowId: 'dr/c/ns/x/1/s0', since: new Date(NOW), message: 'nondeterminism' };
    const memo = { name: 'x', namespace: 'ns' } as NonNullable<RunDescription['memo']>;
    expect(await diagnoseOpenRun({ ...run, failing, memo }, no, AT)).toMatchObject({
      kind: 'stands',
      stall: {
        reason: 'WorkflowTaskFailing',
        message: expect.stringMatching(/s0.*nondeterminism.*no effect.*"drover cancel x -n ns --terminate"/),
      },
    });
  });
});
