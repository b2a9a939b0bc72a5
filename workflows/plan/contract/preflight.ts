/** The input and result of the activity that checks a plan without running it (O4.9). Part of the plan contract. */
import type { Coverage, PreflightReport, StepCounts } from '../../../api/plan/types.js';
import type { RunIdentity, RunInput } from '../contract.js';
import type { ConsentRefusal } from '../../../api/plan/consent.js';

/** The activity reports the actions that it has not reached by then as problems. */
export const PREFLIGHT_MS = 600_000;

export interface PreflightTask {
  run: RunIdentity;
}

export type RiskCheckTask = PreflightTask & Pick<RunInput, 'staleData' | 'nestedChecks'>;

/** Whether an Emergency run would get through its steps now. */
export interface EmergencyVerdict {
  status: 'True' | 'False' | 'Unknown';
  message: string;
}

export type PreflightOutcome =
  | {
      kind: 'checked';
      report: PreflightReport;
      /** The positions of all actions with a problem, including those that the report does not list. */
      problemsAt: string[];
      /** Readiness only. */
      steps?: StepCounts;
      /** Readiness only: what could not be checked about the run as a whole, and why. */
      notChecked?: string;
      /** Readiness only. */
      emergency?: EmergencyVerdict;
      /** Readiness only, with `protects`. */
      coverage?: Coverage;
      /** Readiness only: the age of the data does not matter to a Planned run. */
      provesFinalSync?: true;
    }
  /** No action could be checked. A run would fail with the same reason. */
  | { kind: 'failed'; reason: string; message: string };

export interface PreflightActivities {
  preflight: (task: PreflightTask) => Promise<PreflightOutcome>;
  checkRisks: (task: RiskCheckTask) => Promise<ConsentRefusal | undefined>;
}
