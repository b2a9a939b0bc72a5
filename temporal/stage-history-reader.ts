/** Reads stage histories one at a time, and caches the results for closed stages. */
import type { Client, WorkflowExecutionDescription } from '@temporalio/client';
import { LRUCache } from 'lru-cache';
import type { UnfinishedWork } from '../workflows/plan/contract/bridge.js';
import { ignoreWorkflowNotFound } from './calls.js';
import type { TemporalCall } from './calls.js';
import { readStageHistory } from './stage-history.js';
import type { StageRef, StageHistory } from './stage-history.js';

/** The actions recorded in a stage's history. */
export type StageActions = Pick<StageHistory, 'begun' | 'ended'>;

export interface StageHistoryReader {
  /** The actions that a stage started, and the outcomes of the finished ones. Empty if the workflow is not found. */
  actions(stage: StageRef): Promise<StageActions>;
  /** The actions that a stage started but did not finish. Empty if the workflow is not found. */
  unfinished(stage: StageRef): Promise<UnfinishedWork>;
}

const MAX_CACHED_CHARACTERS = 5_000_000;

export function createStageHistoryReader(client: Client, call: TemporalCall): StageHistoryReader {
  /** Actions of closed stages, by run ID. They are requested several times, and a history can be long. */
  const cache = new LRUCache<string, StageActions>({
    maxSize: MAX_CACHED_CHARACTERS,
    sizeCalculation: (actions) => JSON.stringify(actions).length,
  });
  const describe = ({ workflowId, runId }: StageRef): Promise<WorkflowExecutionDescription> =>
    call(() => client.workflow.getHandle(workflowId, runId).describe());
  // Reads are sequential because the memory of a read is only freed some time later.
  let lastRead: Promise<unknown> = Promise.resolve();

  /** @returns undefined if the workflow is not found */
  function read(stage: StageRef): Promise<StageHistory | undefined> {
    const work = async (): Promise<StageHistory | undefined> => {
      const { status, runId } = await describe(stage);
      const history = await readStageHistory(client, { ...stage, runId });
      if (status.name !== 'RUNNING') cache.set(runId, { begun: history.begun, ended: history.ended });
      return history;
    };
    const reading = lastRead.then(() => ignoreWorkflowNotFound(work));
    lastRead = reading.catch(() => undefined);
    return reading;
  }

  return {
    async actions(stage) {
      const found = await ignoreWorkflowNotFound(() => describe(stage));
      if (found === undefined) return { begun: [], ended: [] };
      return cache.get(found.runId) ?? (await read(stage)) ?? { begun: [], ended: [] };
    },
    async unfinished(stage) {
      return (await read(stage))?.unfinished ?? { actions: [], plans: [] };
    },
  };
}
