import type { Cli } from './cli.js';

/** A run of one system in two halves, which may use the command lines of different builds. */
export interface SystemScenario {
  name: string;
  /** The first release that can start it, if that is later than 0.1.0. */
  since?: string;
  /** What the system needs from `drover up`. */
  upFlags: string[];
  /** The workflow types that are running between the two halves. */
  waitingWorkflows: string[];
  /** Starts the run, and returns when it waits. `version` is that of the release that starts it. */
  start(cli: Cli, version: string): Promise<void>;
  /** Lets the run continue, and asserts its result. `drover up` has run again since `start`. */
  finish(cli: Cli, version: string): Promise<void>;
}
