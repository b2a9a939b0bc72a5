/** The workflow that evaluates a plan's readiness, and its activity (O5.5). Part of the plan contract. */
import type {
  Declarations,
  LagRequest,
  RpoStatus,
  SiteReading,
  WorkloadsAction,
} from '../../../api/plan/types.js';
import type { Probe } from '../../../api/plan/snapshot/run.js';
import type { RunIdentity } from '../contract.js';
import type { PreflightOutcome } from './preflight.js';

export const READINESS_WORKFLOW_TYPE = 'drReadiness';

/** An evaluation that has no result after this time is abandoned and repeated. */
export const READINESS_TIMEOUT_MS = 15 * 60_000;

/** Input of `drReadiness` and of its activity. */
export interface ReadinessInput {
  /** The only workflow that may use this input. */
  workflowId: string;
  /** Names the plan, its ServiceAccount and its snapshot. It has no seal of its own, so no action accepts it. */
  run: RunIdentity;
  /** The kinds of objects that each nested plan creates or waits for, by its name (O5.21). */
  nestedKinds?: Record<string, string[]>;
  /** Set for an application: its sites are read, and no plan is checked (O13.4). */
  survey?: SurveyRequest;
  /** Set if only the replication lag is read, at a target (O6.1). */
  lag?: LagRequest;
  /** RFC 3339. After this time, the bridge no longer waits for the result. */
  notAfter: string;
  /** The bridge's seal over the other fields. */
  seal?: string;
}

export interface SurveyRequest {
  /** The names of their kubeconfig Secrets. */
  sites: string[];
  namespaces: string[];
  exclude: string[];
  covered: string[];
  hasTraffic?: boolean;
  hosts?: string[] | undefined;
  dnsEntries?: Record<string, string[]> | undefined;
  gitOps?: WorkloadsAction['gitOps'];
  switch?: WorkloadsAction['switch'];
  /** What the last survey has found in Git, by site. */
  declarations?: Record<string, Declarations>;
  /** The probes of the move to this site. Its reading gets their results (O13.11). */
  probes?: { site: string; steps: Probe[] } | undefined;
}

/** Result of `drReadiness` and of its activity. The outcome of a survey has one reading for each site. */
export interface ReadinessResult<Outcome = PreflightOutcome | SiteReading[] | RpoStatus> {
  outcome: Outcome;
  /** The worker's seal over the outcome and the workflow ID. */
  seal: string;
}

export interface ReadinessActivities {
  checkReadiness: (input: ReadinessInput) => Promise<ReadinessResult>;
}

/** The value that the seal of an input covers. It never equals that of a result, which has the same purpose. */
export const sealedReadinessInput = ({ seal: _, ...input }: ReadinessInput): unknown => ({ input });

export const sealedReadinessResult = (workflowId: string, outcome: unknown): unknown => ({
  workflowId,
  outcome,
});
