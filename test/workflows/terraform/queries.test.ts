/** Users and components can query a workflow at any time, including while one of its local activities completes. */
import { fileURLToPath } from 'node:url';
import { Worker } from '@temporalio/worker';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { pollFor } from '../../support/poll.js';
import { startScriptedTerraform } from '../../support/scripted-terraform.js';
import type { ScriptedTerraform } from '../../support/scripted-terraform.js';
import { servers } from '../../support/servers.js';

const GENERATIONS = 120;
const QUERY_CLIENTS = 4;
const codePath = fileURLToPath(new URL('../../../dist/workflow-bundle.js', import.meta.url));

let scripted: ScriptedTerraform;
beforeAll(async () => {
  scripted = await startScriptedTerraform(servers.temporal, servers.temporalNamespace);
});
afterAll(() => scripted.close());

// If a query was being answered at that moment, Temporal SDK 1.24 recorded a local activity's result one workflow task
// before the workflow saw it. The next replay failed, and the workflow stalled permanently.
it('an entity that is queried while it verifies a series of specs can be replayed', async () => {
  const workspace = scripted.workspace();
  await workspace.startEpoch(1);
  const over = new AbortController();
  const querying = Array.from({ length: QUERY_CLIENTS }, async () => {
    while (!over.signal.aborted) await workspace.handle().query('queue');
  });
  try {
    for (let generation = 2; generation <= GENERATIONS; generation += 1) {
      await workspace.desire(generation, {});
      await new Promise((resolve) => setTimeout(resolve, generation % 30));
    }
    await pollFor('the last generation is reported', () =>
      workspace.updates.find(({ observedGeneration }) => observedGeneration === GENERATIONS),
    );
  } finally {
    over.abort();
    await Promise.all(querying);
  }
  const handle = workspace.handle();
  await expect(
    Worker.runReplayHistory({ workflowBundle: { codePath } }, await handle.fetchHistory(), handle.workflowId),
  ).resolves.toBeUndefined();
});
