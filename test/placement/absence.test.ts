/** A cluster that stays away. Its day passes on a clock that runs a thousand times faster. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { findRamenCondition } from '../../api/placement/control.js';
import { dataPaths } from '../../local/data/paths.js';
import { SIM_KINDS } from '../../local/placement/kinds.js';
import { poll } from '../support/poll.js';
import { TestApplication } from './support/application.js';
import { startPlacementTestEnv } from './support/environment.js';

const DAY_MS = 86_400;

it(
  'needs few polls, keeps histories short and logs no error while the old primary is down for a day (Ramen 175) [P6.1] [P11.1]',
  { timeout: 600_000 },
  async () => {
    const env = await startPlacementTestEnv({ bridge: { DROVER_PLACEMENT_MINUTE: '60ms' } });
    onTestFinished(() => env.close());
    const app = await new TestApplication(env, 'day').deploy();
    await env.east.kill();
    await app.failOver('west');
    await app.waitForCondition('Progressing', 'WaitingForOldHome');
    await sleep(DAY_MS);
    expect(app.trace().slice(-2)).toEqual(['FailedOver UpdatedPlacement TF', 'FailedOver Cleaning Up TF']);
    await env.restartKilled();
    const returnedAt = Date.now();
    await app.until(({ status }) => status?.progression === 'Completed');
    process.stdout.write(`Completed ${Date.now() - returnedAt} ms after the old primary returned\n`);
    await app.waitUntilIdleOn('west');

    const { workflowId } = await app.workflow();
    const histories = [];
    for await (const { runId } of env.temporal.workflow.list({ query: `WorkflowId = '${workflowId}'` }))
      histories.push((await env.temporal.workflow.getHandle(workflowId, runId).fetchHistory()).events ?? []);
    const polls = histories.flat().filter((event) => event.timerFiredEventAttributes).length;
    expect(polls).toBeGreaterThan(10);
    expect(polls).toBeLessThanOrEqual(300);
    expect(Math.max(...histories.map(({ length }) => length))).toBeLessThanOrEqual(2500);
    for (const component of ['bridge', 'worker'])
      expect(
        (await readFile(join(dataPaths(env.dataDir).logs, `${component}.log`), 'utf8')).match(
          /^.*"level":[56]0.*$/gm,
        ),
      ).toBeNull();
  },
);

it(
  'deploys a new application while the peer and its store are down, and protects it later [P3.7]',
  { timeout: 600_000 },
  async () => {
    const env = await startPlacementTestEnv();
    onTestFinished(() => env.close());
    await new TestApplication(env, 'earlier').deploy();
    await env.west.kill();
    const app = await new TestApplication(env, 'new').create();
    await app.until(({ status }) => status?.phase === 'Deployed');
    expect(await app.decisions()).toEqual(['east']);
    await poll(
      () => env.east.kube.get({ ...SIM_KINDS.claim, namespace: app.namespace, name: 'data' }),
      (claim) => claim?.status?.phase === 'Bound',
    );
    expect(findRamenCondition(await app.get(), 'Protected')?.status).not.toBe('True');
    await env.restartKilled();
    await app.waitUntilIdleOn('east');
  },
);
