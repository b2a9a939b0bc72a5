import { LRUCache } from 'lru-cache';

/** So many are kept: the first run of a run never changes. */
const KEPT_CALLERS = 10_000;

/** The run that a chain of runs began with, for those who ask often; undefined where Temporal does not know it. */
export function createFirstRuns(workflows: {
  describe: (workflowId: string, runId: string) => Promise<{ firstRunId: string } | undefined>;
}): (asking: { workflowId: string; runId: string }) => Promise<string | undefined> {
  const firstRuns = new LRUCache<string, string>({ max: KEPT_CALLERS });
  return async ({ workflowId, runId }) => {
    const known = firstRuns.get(runId);
    if (known !== undefined) return known;
    const found = (await workflows.describe(workflowId, runId))?.firstRunId;
    if (found !== undefined) firstRuns.set(runId, found);
    return found;
  };
}
