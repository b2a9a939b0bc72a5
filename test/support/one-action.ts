/** Workflow code that runs one action through capture, attempts and settle, without a surrounding run. */
import type { ActionOutcome } from '../../workflows/plan/contract/tasks.js';
import { executeAction } from '../../workflows/plan/action/action.js';
import type { SeriesSetup } from '../../workflows/plan/action/series.js';

export function oneAction(series: SeriesSetup): Promise<ActionOutcome> {
  return executeAction(series);
}
