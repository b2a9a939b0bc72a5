import { LRUCache } from 'lru-cache';

/** Cache size. Entries need no expiry, because the first run of a chain never changes. */
const MAX_CACHED_RUNS = 10_000;

/**
 * Creates a cached lookup of the first run ID in a chain of runs. It returns undefined if Temporal does not know the
 * run.
 */
export function createFirstRunIdResolver(workflows: {
  describe: (workflowId: string, runId: string) => Promise<{ firstRunId: string } | undefined>;
}): (run: { workflowId: string; runId: string }) => Promise<string | undefined> {
  const firstRuns = new LRUCache<string, string>({ max: MAX_CACHED_RUNS });
  return async ({ workflowId, runId }) => {
    const known = firstRuns.get(runId);
    if (known !== undefined) return known;
    const found = (await workflows.describe(workflowId, runId))?.firstRunId;
    if (found !== undefined) firstRuns.set(runId, found);
    return found;
  };
}
