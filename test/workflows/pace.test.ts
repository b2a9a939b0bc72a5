/** A run reports its progress at the pace that the bridge requests. */
import { afterAll, beforeAll, describe, it } from 'vitest';
import { action, stages, startScriptedWorker, workflow } from '../support/scripted.js';
import type { ScriptedRun, ScriptedWorker } from '../support/scripted.js';
import { servers } from '../support/servers.js';

const NEVER_MS = 600_000;

let scripted: ScriptedWorker;
beforeAll(async () => {
  scripted = await startScriptedWorker(servers.temporal, servers.temporalNamespace);
});
afterAll(() => scripted.close());

const pause = (name: string) =>
  action(name, { type: 'Wait', step: { kind: 'timer', ms: 400 }, harmless: true });
const slowStages = stages(
  { name: 'first', workflows: [workflow([pause('a'), pause('b'), pause('c'), pause('d'), pause('e')])] },
  { name: 'second', workflows: [workflow([pause('f'), pause('g'), pause('h')])] },
);
const mirrorSources = (run: ScriptedRun) => run.recording.mirrors.map(({ from }) => from);

describe.concurrent('a run', () => {
  it('reports changes as they happen unless the bridge slows it down [S6.6]', async ({ expect }) => {
    const run = await scripted.run({ stages: slowStages });
    await run.result();
    expect(mirrorSources(run).filter((from) => from === 0).length).toBeGreaterThan(2);
    expect(mirrorSources(run)).toContain(1);
  });

  it("slows down to the pace in the bridge's response, including in later stages", async ({ expect }) => {
    const run = await scripted.run({ stages: slowStages });
    run.recording.pace = { beginMs: NEVER_MS, intervalMs: NEVER_MS };
    const { phase } = await run.result();
    expect(phase).toBe('Succeeded');
    expect(mirrorSources(run).filter((from) => from === 0)).toHaveLength(1);
    expect(mirrorSources(run)).not.toContain(1);
  });

  it('delays its first report as the start input specifies, and reports every stage when it finishes', async ({
    expect,
  }) => {
    const run = await scripted.run({
      stages: slowStages,
      mirror: { debounceMs: 50, intervalMs: 100, pace: { beginMs: NEVER_MS, intervalMs: 0 } },
    });
    await run.result();
    expect(mirrorSources(run)).toEqual([]);
    expect(run.recording.finish?.stages.map(({ status }) => status.phase)).toEqual([
      'Succeeded',
      'Succeeded',
    ]);
  });
});
