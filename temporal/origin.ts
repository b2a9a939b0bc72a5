/**
 * The origin of a workflow according to Temporal. It distinguishes a run's own children from foreign workflows with the
 * same ID.
 */
import type { Client } from '@temporalio/client';
import { LRUCache } from 'lru-cache';
import { ignoreWorkflowNotFound } from './calls.js';
import type { TemporalCall } from './calls.js';
import { readHistoryPages } from './history-pages.js';

/** One run of a workflow ID. */
export interface RunRef {
  workflowId: string;
  runId: string;
}

/** The origin of a run. Immutable. */
export interface WorkflowOrigin {
  /** The first run of the chain. Continue-as-new and resets do not change it. */
  firstRunId: string;
  parent?: RunRef;
}

export interface WorkflowOrigins {
  /** Undefined if the run is not found. Results are cached. */
  of(run: RunRef): Promise<WorkflowOrigin | undefined>;
  /** Whether two runs of a workflow ID belong to the same chain, as a run and its reset do. */
  areSameChain(a: RunRef, b: RunRef): Promise<boolean>;
  /** The latest child with this workflow ID that the run started, according to the run's history. */
  newestChild(
    run: { workflowId: string; runId?: string | undefined },
    workflowId: string,
  ): Promise<RunRef | undefined>;
}

/** Each entry takes about 100 bytes. */
const MAX_CACHED_RUNS = 20_000;

export function readWorkflowOrigin(
  { workflowExecutionInfo: info }: Described,
  runId: string,
): WorkflowOrigin {
  const { workflowId, runId: parentRunId } = info?.parentExecution ?? {};
  const parent = workflowId && parentRunId ? { workflowId, runId: parentRunId } : undefined;
  return { firstRunId: info?.firstRunId || runId, ...(parent !== undefined && { parent }) };
}

interface Described {
  workflowExecutionInfo?: {
    firstRunId?: string | null;
    parentExecution?: { workflowId?: string | null; runId?: string | null } | null;
  } | null;
}

export function createWorkflowOrigins(client: Client, call: TemporalCall): WorkflowOrigins {
  const cache = new LRUCache<string, WorkflowOrigin>({ max: MAX_CACHED_RUNS });

  async function of({ workflowId, runId }: RunRef): Promise<WorkflowOrigin | undefined> {
    const cached = cache.get(runId);
    if (cached !== undefined) return cached;
    const found = await ignoreWorkflowNotFound(() =>
      call(() => client.workflow.getHandle(workflowId, runId).describe()),
    );
    if (found === undefined) return undefined;
    const origin = readWorkflowOrigin(found.raw, runId);
    cache.set(runId, origin);
    return origin;
  }

  return {
    of,
    async areSameChain(a, b) {
      if (a.runId === b.runId) return true;
      const [one, other] = await Promise.all([of(a), of(b)]);
      // The earlier run may already have been deleted by retention.
      return (one?.firstRunId ?? a.runId) === (other?.firstRunId ?? b.runId);
    },
    async newestChild(run, workflowId) {
      for await (const events of readHistoryPages(client, { ...run, newestFirst: true })) {
        for (const { childWorkflowExecutionStartedEventAttributes: started } of events) {
          const { workflowId: id, runId } = started?.workflowExecution ?? {};
          if (id === workflowId && runId) return { workflowId, runId };
        }
      }
      return undefined;
    },
  };
}
