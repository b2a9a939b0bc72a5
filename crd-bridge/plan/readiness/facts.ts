import type { Refusal } from '../../../api/core/refusal.js';
import type { ReadinessCheck } from '../../../api/plan/schema/readiness.js';
import type { PreflightOutcome } from '../../../workflows/plan/contract/preflight.js';
import type { RpoStatus } from '../../../api/plan/schema/objectives.js';
import type { NestedReadiness } from './nested.js';

/** What an evaluation has found out. */
export type ReadinessFacts =
  /** A run would not start. */
  | { kind: 'invalid'; refusal: Refusal }
  | {
      kind: 'tried';
      outcome: PreflightOutcome;
      rpo: RpoStatus | undefined;
      nested?: readonly NestedReadiness[];
      /** Of the plan as it is now. */
      actionsDigest?: string;
      /** What the plans for the other direction still owe. */
      owed?: readonly string[];
    };

export type Result = [status: ReadinessCheck['status'], message: string];
