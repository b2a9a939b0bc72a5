import type { Boundary, TargetProcess } from './boundaries.js';
import type { ExternalOperation } from './external-operations.js';
import type { FaultScenarioKind } from './plans.js';
import type { ScriptedScenario } from './scripted-scenario-names.js';

/** One combination of boundary and process, or one external operation. */
export type FaultFilter = { boundary: Boundary; role: TargetProcess } | { act: ExternalOperation };

export interface SessionOptions {
  seed: number;
  faults: number;
  only?: FaultFilter;
  /** The number of concurrent scenarios. */
  journeys: number;
  /** Scripted scenarios to run first. Default: all of them in a long session, otherwise none. */
  pieces?: ScriptedScenario[];
  /** Scenario kinds. Default: those that cross the boundaries of the pending faults. */
  kinds?: FaultScenarioKind[];
  /** The number of bridges and of workers. */
  replicas: number;
  /** No faults are injected after this many seconds. */
  seconds: number;
  /** How long a process stays stopped after SIGSTOP, in seconds. */
  pause: number;
  /** The data directory, which is removed at the end. Default: a temporary one. */
  dataDir?: string;
}
