/**
 * An end-to-end placement test on a real hub with two simulated clusters. `waitUntilIdleOn` checks invariants and data.
 */
import { readFileSync } from 'node:fs';
import { Worker } from '@temporalio/worker';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { buildPlacementView } from '../../api/placement/view-model.js';
import { bundlePath } from '../../runtime/bundle-path.js';
import { compressingConverter } from '../../runtime/compression.js';
import { rewordBundle } from '../compat/reworded.js';
import { TestApplication } from '../placement/support/application.js';
import { startPlacementTestEnv, type PlacementTestEnv } from '../placement/support/environment.js';

let env: PlacementTestEnv;
beforeAll(async () => {
  env = await startPlacementTestEnv();
});
afterAll(() => env.close());

it(
  'deploys, fails over and relocates back across a crash of the bridge and the worker [P4.3] [P4.5]',
  { timeout: 400_000 },
  async () => {
    const app = await new TestApplication(env, 'shop').deploy();
    await app.failOver('west');
    const { phase, steps, problems } = buildPlacementView(await app.waitUntilIdleOn('west'));
    expect([phase, steps.length]).toEqual(['FailedOver', 9]);
    expect(steps.filter(({ start, end }) => start === undefined || end === undefined)).toEqual([]);
    expect(problems.filter(({ tone }) => tone === 'failure')).toEqual([]);

    await app.relocate('east');
    await app.until(({ status }) => status?.phase === 'Relocating');
    await env.kill('worker', 'bridge');
    expect((await app.get())?.status?.progression).not.toBe('Completed');
    await env.restartKilled();

    expect((await app.waitUntilIdleOn('east')).status?.phase).toBe('Relocated');
    expect(await app.decisions()).toEqual(['east']);
  },
);

it('replays those histories with every sentence reworded [P10.8]', async () => {
  const code = rewordBundle(readFileSync(bundlePath({ encrypted: false, of: 'workflow' }), 'utf8'));
  const options = { workflowBundle: { code }, dataConverter: compressingConverter() };
  const errors = [];
  for await (const { error } of Worker.runReplayHistories(
    options,
    env.temporal.workflow.list().intoHistories(),
  ))
    errors.push(error);
  expect(errors.length).toBeGreaterThan(4);
  expect(errors.filter(Boolean)).toEqual([]);
});
