import type { Cli } from './cli.js';

/** A run of one system in two halves, which may use the command lines of different builds. */
export interface SystemScenario {
  name: string;
  /** What the system needs from `drover up`. */
  upFlags: string[];
  /** The workflow types that are running between the two halves. */
  waitingWorkflows: string[];
  /** Starts the run, and returns when it waits. */
  start(cli: Cli): Promise<void>;
  /** Lets the run continue, and asserts its result. `drover up` has run again since `start`. */
  finish(cli: Cli): Promise<void>;
}
