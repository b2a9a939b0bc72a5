/** The raw result of an operation, as the runner observed it. `verdict.ts` interprets it. */
import type { EngineIdentity } from '../engine/engine.js';
import type {
  Digest,
  OperationId,
  OperationKind,
  OperationStep,
  PlanArtifactName,
  RunnerIdentity,
} from './terms.js';
import type { PlanFacts } from '../plans/facts.js';
import type { StateFacts } from '../state/state.js';

/** The cause of the single SIGINT that an engine receives (T7.7). */
export interface InterruptCause {
  /** `outside` means that the runner received a signal, for example because its pod was deleted. */
  by: 'request' | 'revoked' | 'released' | 'timeout' | 'outside';
  /** ISO 8601. */
  at: string;
  reason?: string;
}

/**
 * The progress of one action on a resource, from the engine's output (T4.4). A replacement is a `delete` and a
 * `create`.
 */
export interface ResourceMove {
  address: string;
  action: 'create' | 'update' | 'delete';
  status: 'applying' | 'completed' | 'failed';
  /** The resource ID, if the engine reports one. */
  id?: string;
}

/** A change that may or may not have taken effect (T8.9). */
export interface InDoubt {
  address: string;
  action: 'create' | 'update' | 'delete';
  id?: string;
  /** `noEnd`: the engine never reported the end of the action. Otherwise, the state contradicts the reported end. */
  why: 'noEnd' | 'notInState' | 'stillInState';
}

/** Identifies a change across the reports of an apply. */
export const changeKeyOf = ({ action, address }: { action: string; address: string }): string =>
  `${action} ${address}`;

/** An error or warning from the engine. */
export interface Diagnostic {
  severity: 'error' | 'warning';
  summary: string;
  detail?: string;
  /** The location in the configuration. */
  file?: string;
  line?: number;
  /** The affected resource. */
  address?: string;
}

/** How the last engine process ended. */
export type EngineEnd =
  | { kind: 'exited'; code: number }
  /** Killed by a signal. `byUs` is true after a kill request or a plan timeout. */
  | { kind: 'signalled'; signal: string; byUs: boolean };

/** How an operation ended. */
export type OperationEnd =
  /** The main step never started, so the operation had no effect. */
  | { kind: 'refused'; reason: string; message: string }
  /** The engine's main step has ended. */
  | { kind: 'engine'; end: EngineEnd }
  /**
   * The runner is dead. `spawning` is whether the engine may have been started, or `unseen` if the operation directory
   * cannot be inspected.
   */
  | { kind: 'runnerLost'; spawning: boolean | 'unseen' };

/** The last content of an apply's state file. */
export type FoundState =
  | { kind: 'whole'; digest: Digest; facts: StateFacts }
  /** There is no state, for example after an apply that failed before its first resource. */
  | { kind: 'none' }
  /** The last content is partially written or empty. `last` is the last complete content before it. */
  | { kind: 'torn'; problem: string; last?: { digest: Digest; facts: StateFacts } };

/** The final report of a runner: the content of `result.json` and the body of `PUT result`. */
export interface OperationResult {
  operation: OperationId;
  kind: OperationKind;
  runner: RunnerIdentity;
  /** Absent if no engine was found. */
  engine?: EngineIdentity;
  end: OperationEnd;
  /** The last step reached. */
  step: OperationStep;
  interrupted?: InterruptCause;
  /** The first errors and warnings, errors first, at most 20. */
  diagnostics: Diagnostic[];
  /** Set for an apply that has started. */
  state?: FoundState;
  /** Whether the apply increased the state's serial, or left another state in the engine's fallback file. */
  serialGrew?: boolean;
  /** Set for a successful plan. */
  plan?: PlanFacts;
  /** Digests of the artifacts that a plan wrote. */
  written?: Partial<Record<PlanArtifactName, Digest>>;
  /** The progress of each started action, at most 200. */
  moves: ResourceMove[];
  /** At most 200. `inDoubtCount` has the total. */
  inDoubt: InDoubt[];
  inDoubtCount: number;
  /** The number of leftover engine processes that had to be killed (T7.6). */
  leftProcesses: number;
  /** ISO 8601. Absent if the operation did not get that far. */
  begunAt?: string;
  engineEndedAt?: string;
}
