/**
 * The content of `report.json` (O7.2). Auditors keep these files for years, so a property never changes its name or
 * meaning. Times are RFC 3339, and durations are in Go's format.
 */
import type { AuditEntry, Tone, ViewProblem, ViewStep } from '../../core/view/model.js';
import type { ChainStatus } from '../schema/continuation.js';
import type { ObjectivesStatus } from '../schema/objectives.js';
import type { PreflightReport } from '../schema/preflight.js';
import type { DrillCoverage, DrillFence, Scalar } from '../types.js';

export const REPORT_DOCUMENT_TYPE = 'drover.report/v1';

export interface RunReport {
  type: typeof REPORT_DOCUMENT_TYPE;
  /** The ID of the signing key. Absent in an unsigned report. */
  keyId?: string | undefined;
  execution: ReportedExecution;
  result: {
    phase: string;
    /** What was true when the report was made, and what was to do next. */
    lead?: string | undefined;
    tone: Tone;
    reason?: string | undefined;
    message?: string | undefined;
    startTime?: string | undefined;
    completionTime?: string | undefined;
    /** For a run that has not ended: when the report was made. */
    asOf?: string | undefined;
  };
  objectives: Pick<ObjectivesStatus, 'rto' | 'rpo'>;
  criticalPath: ReportedSegment[];
  /** Set for a fenced drill. */
  drill?: ReportedDrill | undefined;
  preflight?: Omit<PreflightReport, 'findings'> | undefined;
  problems: ViewProblem[];
  parameters: ReportedParameter[];
  steps: ViewStep[];
  audit: AuditEntry[];
  /** The executions below this one. `problems` and `audit` include theirs. */
  nested?: ReportedNestedRun[] | undefined;
  /** What the report lacks, and why. */
  omitted: string[];
}

export interface ReportedExecution {
  name: string;
  namespace: string;
  uid: string;
  /** The first eight characters of the UID of the cluster's kube-system namespace. */
  cluster?: string | undefined;
  plan: string;
  operation: 'Execute' | 'Revert';
  revertOf?: string | undefined;
  /** The earlier executions of this recovery, oldest first. */
  continues?: ChainStatus['parts'] | undefined;
  mode?: string | undefined;
  runMode: string;
  requester?: { user: string; verified: boolean } | undefined;
  /** The entries of `spec.accept`, which the requester has accepted. */
  accepted?: string[] | undefined;
  reason?: string | undefined;
  creationTime?: string | undefined;
  snapshotDigest?: string | undefined;
}

export interface ReportedNestedRun {
  execution: string;
  plan: string;
  operation: 'Execute' | 'Revert';
  /** The position of the outermost Plan action that it belongs to. */
  step: string;
  /** False for an attempt that a user retried, and for a clean-up or rollback. */
  isLatest: boolean;
  phase: string;
  steps: ViewStep[];
}

/** An action on the critical path or, without `step`, a gap between two. */
export interface ReportedSegment {
  step?: string | undefined;
  start: string;
  end: string;
}

export interface ReportedDrill {
  coverage: DrillCoverage;
  fence?: DrillFence | undefined;
  /** Absent until the clean-up has ended. */
  cleanUp?: { isComplete: boolean; reason: string; message: string } | undefined;
}

/** The value of a parameter when the run started. Later changes are in the audit trail. */
export interface ReportedParameter {
  name: string;
  value: Scalar;
  /** If workflows had different values: the positions of those that had this one. */
  workflows?: string[] | undefined;
}
