/** Reads stage histories one at a time, and caches the results for closed stages. */
import type { Client, WorkflowExecutionDescription } from '@temporalio/client';
import { LRUCache } from 'lru-cache';
import type { Unfinished } from '../../workflows/plan/contract-bridge.js';
import { orNone } from './calls.js';
import type { Call } from './calls.js';
import { readStage } from './stage-history.js';
import type { StageRef, StageStory } from './stage-history.js';

/** The actions recorded in a stage's history. */
export type StageActions = Pick<StageStory, 'begun' | 'ended'>;

export interface StageStories {
  /** The actions that a stage started, and the outcomes of the finished ones. Empty if the workflow is not found. */
  actions(stage: StageRef): Promise<StageActions>;
  /** The actions that a stage started but did not finish. Empty if the workflow is not found. */
  unfinished(stage: StageRef): Promise<Unfinished>;
}

const MAX_KEPT_CHARACTERS = 5_000_000;

export function createStageStories(client: Client, call: Call): StageStories {
  /** Actions of closed stages, by run ID. They are requested several times, and a history can be long. */
  const kept = new LRUCache<string, StageActions>({
    maxSize: MAX_KEPT_CHARACTERS,
    sizeCalculation: (actions) => JSON.stringify(actions).length,
  });
  const describe = ({ workflowId, runId }: StageRef): Promise<WorkflowExecutionDescription> =>
    call(() => client.workflow.getHandle(workflowId, runId).describe());
  // Reads are sequential because the memory of a read is only freed some time later.
  let lastRead: Promise<unknown> = Promise.resolve();

  /** @returns undefined if the workflow is not found */
  function read(stage: StageRef): Promise<StageStory | undefined> {
    const work = async (): Promise<StageStory | undefined> => {
      const { status, runId } = await describe(stage);
      const story = await readStage(client, { ...stage, runId });
      if (status.name !== 'RUNNING') kept.set(runId, { begun: story.begun, ended: story.ended });
      return story;
    };
    const reading = lastRead.then(() => orNone(work));
    lastRead = reading.catch(() => undefined);
    return reading;
  }

  return {
    async actions(stage) {
      const found = await orNone(() => describe(stage));
      if (found === undefined) return { begun: [], ended: [] };
      return kept.get(found.runId) ?? (await read(stage)) ?? { begun: [], ended: [] };
    },
    async unfinished(stage) {
      return (await read(stage))?.unfinished ?? { actions: [], plans: [] };
    },
  };
}
