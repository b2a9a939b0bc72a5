/** A finally stage after a command that may still be running. */
import { afterAll, beforeAll, it } from 'vitest';
import { action, stages, startScriptedWorker, workflow } from '../support/scripted.js';
import type { ScriptedWorker } from '../support/scripted.js';
import { servers } from '../support/servers.js';

let scripted: ScriptedWorker;
beforeAll(async () => {
  scripted = await startScriptedWorker(servers.temporal, servers.temporalNamespace);
});
afterAll(() => scripted.close());

it.concurrent.for([
  { case: 'is lost', started: ['report'] },
  { case: 'has ended', effect: 'Done', started: ['thaw', 'report'] },
  { case: 'is tolerated', emergency: { tolerateFailure: true }, started: ['thaw', 'report'] },
  { case: 'is of an earlier release', revision: 4, started: ['thaw', 'report'] },
])('runs $started if a command $case [S12.6]', async (given, { expect }) => {
  const { effect = 'Unknown', emergency, revision = 5, started } = given;
  const [work, ...last] = stages(
    { name: 'work', workflows: [workflow([action('promote', { type: 'Exec', emergency })])] },
    { name: 'thaw', workflows: [workflow(['thaw'])] },
    { name: 'report', workflows: [workflow([action('report', { type: 'Notify' })])] },
  );
  const run = await scripted.run(
    { run: { revision }, stages: [work, ...last.map((stage) => ({ ...stage, finally: true }))] },
    { promote: { phase: 'Failed', effect } },
  );
  const { message } = await run.result();
  expect(run.recording.events.filter((event) => event.startsWith('start'))).toEqual(
    ['promote', ...started].map((name) => `start ${name}`),
  );
  expect(message.includes('finally stage "thaw" was not run')).toBe(!started.includes('thaw'));
});
