import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { listOwedSteps } from '../../api/plan/runs/owed-steps.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { readJson, releasesWith } from './releases.js';
import { readBackup } from './samples/backup.js';

/** The first is taken after the runs of the main environment, and the others while theirs wait. */
const BACKUPS = ['backup', 'backup-generated-plans', 'backup-held-run'];

describe.each(BACKUPS)('the archive in %s', (sample) => {
  it.each(releasesWith(sample))('of release $name opens whole', async ({ folder }) => {
    expect(await readBackup(join(folder, sample, 'drover.tar'))).toMatchObject(
      readJson<object>(folder, sample, 'contents.json'),
    );
  });
});

it.each(releasesWith('backup-generated-plans'))(
  'the runs of the plans that release $name generated still wait, owe steps or are reversed',
  async ({ folder, name }) => {
    const { objects } = await readBackup(join(folder, 'backup-generated-plans', 'drover.tar'));
    const states = (objects.drplanexecutions as DRPlanExecution[]).map((run) => [
      `${run.metadata.namespace}/${run.metadata.name}`,
      [run.status?.waitingFor ?? run.status?.phase, run.status?.reversedBy?.name, listOwedSteps(run).length],
    ]);
    expect(Object.fromEntries(states)).toEqual({
      'moved-dr/failover': ['Succeeded', undefined, 0],
      'owing-dr/failover': ['Succeeded', undefined, name === '0.4.0' ? 4 : 1],
      'returned-dr/failover': ['Succeeded', 'failback', 0],
      'returned-dr/failback': ['Succeeded', undefined, 0],
      'waiting-dr/failover': ['Approval', undefined, 0],
    });
  },
);
