import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { dataPaths } from '../../../local/data/paths.js';
import { readState } from '../../../local/data/state.js';
import { startJournalBucket } from '../../../local/journal-bucket.js';
import { stopProcess } from '../../../local/processes/processes.js';
import { poll } from '../../support/poll.js';
import type { Cli } from './cli.js';
import { plan, readSites } from './plan.js';
import type { SystemScenario } from './system.js';

/** Longer than a pulse counts as current (S10.12). */
const OFF_MS = 10_000;
const LAST_ACTION = '.status.stageStatuses[0].workflowExecutions[0].actionStatuses[2]';

async function expectHeld(cli: Cli): Promise<void> {
  await poll(
    () => cli.read(`${LAST_ACTION}.message`, 'drplanexecution/westward'),
    (message) => message.includes('--release-runs'),
  );
  expect(await readSites(cli)).toBe('west east');
}

/** A run whose last action is held, because its site was off and the journal's bucket is gone. */
export const heldRun: SystemScenario = {
  name: 'held run',
  since: '0.4.0',
  upFlags: [],
  waitingWorkflows: ['drPlanExecution', 'drStage'],

  async start(cli, version) {
    const bucketDir = join(cli.dataDir, 'bucket');
    const bucket = await startJournalBucket(bucketDir);
    try {
      await cli.withEnv(bucket.env).run('up');
      await plan.start(cli, version);
      await cli.run('down');
    } finally {
      // `down` would also delete the journal's keys.
      await stopProcess((await readState(dataPaths(bucketDir).state))?.processes.s3, 0);
    }
    await sleep(OFF_MS);
    await cli.run('up');
    await cli.run('approve', 'westward', '--yes');
    await expectHeld(cli);
  },

  async finish(cli) {
    await expectHeld(cli);
    expect(await cli.run('takeover', '--release-runs', '--yes')).not.toContain('no run is held');
    await cli.waitFor('.status.phase', 'Succeeded', 'drplanexecution/westward');
    expect(await readSites(cli)).toBe('west west');
  },
};
