/** What a placement says to its bridge, in order (P10.1). */

/** A queue that is worked off one by one. Once a job has failed, the bridge does not vouch for this workflow: no later one runs. */
export interface Pump {
  /** Resolves once the job is done, and all before it; rejects with the first failure. Need not be awaited. */
  put: (job: () => Promise<unknown>) => Promise<void>;
  isEmpty: () => boolean;
}

/** Starts one. */
export function startPump(): Pump {
  let last: Promise<void> = Promise.resolve();
  let open = 0;
  return {
    put(job) {
      open += 1;
      last = last.then(job).then(() => {
        open -= 1;
      });
      last.catch(() => undefined);
      return last;
    },
    isEmpty: () => open === 0,
  };
}
