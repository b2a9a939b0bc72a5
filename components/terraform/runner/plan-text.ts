/** Renders a saved plan for reviewers (T30.1). */
import { appendFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage } from '../../../api/core/errors.js';
import { PRIVATE_FILE } from '../../../runtime/terraform/durable-files.js';
import { fileDigest } from '../../../runtime/terraform/engines.js';
import type { OperationContext, RunEngineCommand } from './context.js';
import { retryUntilAnswered } from './retry.js';

/**
 * Uploads the engine's own text of the plan. The server masks it, so it cannot be read back and compared. An apply does
 * not need the text, so a failure is written to the run's log and does not fail the plan.
 */
export async function storePlanText(context: OperationContext, run: RunEngineCommand): Promise<void> {
  const { paths, client, times, interruption } = context;
  const file = join(paths.root, 'plan.txt');
  try {
    const end = await run(['show', '-no-color', paths.plan], { out: file });
    if (end.kind !== 'exited' || end.code !== 0) throw new Error('the engine could not show the plan');
    const digest = await fileDigest(file);
    await retryUntilAnswered(() => client.storeArtefact('planText', file, digest), {
      forMs: times.transfer,
      isOver: () => interruption.cause() !== undefined,
    });
  } catch (error) {
    const line = `Warning: the text of the plan was not stored: ${errorMessage(error)}\n`;
    await appendFile(paths.err, line, { mode: PRIVATE_FILE });
  } finally {
    await rm(file, { force: true });
  }
}
