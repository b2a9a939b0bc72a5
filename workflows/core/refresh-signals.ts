import { defineSignal, setHandler } from '@temporalio/workflow';
import { SIGNALS } from './contract.js';

/** The refresh signal, named `look`: something that the workflow waits for changed. */
export const refreshSignal = defineSignal(SIGNALS.look);

/** Tracks the signals that tell a waiting workflow to poll early. */
export interface RefreshSignals {
  /** The number of refreshes requested so far. */
  count: () => number;
  /** Whether a cancel was forced. */
  forced: () => boolean;
  /** Records a forced cancel, which also counts as a refresh. */
  force: () => void;
}

/** Handles the refresh signal. It is only a hint: the next regular poll finds any missed change. */
export function listenForRefresh(): RefreshSignals {
  const state = { count: 0, forced: false };
  setHandler(refreshSignal, () => {
    state.count += 1;
  });
  return {
    count: () => state.count,
    forced: () => state.forced,
    force: () => {
      state.forced = true;
      state.count += 1;
    },
  };
}
