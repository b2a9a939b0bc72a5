/** What a placement says to its bridge, in order (P10.1). */
import { condition } from '@temporalio/workflow';

/** A queue that is worked off one by one. */
export interface Pump {
  put: (job: () => Promise<void>) => void;
  /** Resolves once the job is done, and all before it. */
  alone: (job: () => Promise<void>) => Promise<void>;
  isEmpty: () => boolean;
  drained: () => Promise<void>;
}

/** Starts one. Jobs are tried again without end by those who carry them out, so none fails. */
export function startPump(): Pump {
  const jobs: (() => Promise<void>)[] = [];
  let busy = false;
  async function loop(): Promise<void> {
    for (;;) {
      await condition(() => jobs.length > 0);
      const job = jobs.shift();
      if (job === undefined) continue;
      busy = true;
      await job();
      busy = false;
    }
  }
  // It ends only with the workflow.
  loop().catch(() => undefined);
  const put = (job: () => Promise<void>): void => void jobs.push(job);
  const isEmpty = (): boolean => jobs.length === 0 && !busy;
  return {
    put,
    async alone(job) {
      let isDone = false;
      put(async () => {
        await job();
        isDone = true;
      });
      await condition(() => isDone);
    },
    isEmpty,
    drained: async () => {
      await condition(isEmpty);
    },
  };
}
