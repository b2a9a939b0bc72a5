import type { Refusal } from '../../api/core/refusal.js';
import {
  asWarning,
  reasonOfWarning,
  rewordWarning,
  type Warning,
  type WarningCode,
} from '../../api/core/warning.js';
import { isFixableByAllowList } from './egress-rules.js';

export type StepVerdict = 'passed' | 'failed' | 'notChecked';

/**
 * A preflight result for one object or for a whole action. `problem`: the action would fail. `warning`: it would
 * proceed, with the consequence described in the message. `untried`: it cannot be checked yet.
 */
export type PreflightFinding = FindingFields &
  ({ level: 'ok' | 'problem' | 'untried' } | { level: 'warning'; message: Warning });

interface FindingFields {
  /**
   * For a problem, the reason the action would fail with. The other levels use `Accepted`, `TakesOver`, `TakesAway`,
   * `ReplacesList`, `KeepsClaims`, `LiteralPlaceholder`, `NotChecked` and `NotTried`.
   */
  reason: string;
  message: string;
  /** How readiness counts the step. By default, `ok` and `warning` count as passed. */
  verdict?: StepVerdict;
  /** For the verdict `failed`: the step may still succeed, as when only its undo lacks a permission. */
  isHarmless?: boolean;
  /** For the verdict `failed`: the step cannot succeed as things are, so a prediction takes it for a problem. */
  isSure?: boolean;
  /** For a problem: a run would retry. */
  isTransient?: true;
  /** The object that a problem is about, or for which a Wait would have to wait. */
  object?: NamedObject | undefined;
  /** The object that a Delete or a Wait names and that does not exist. Readiness decides whether that is a fault. */
  absent?: AbsentObject;
  /** The entries that `accept` lacks for what the action would do. */
  unaccepted?: string[];
}

export interface NamedObject {
  apiVersion?: string | undefined;
  kind: string;
  /** Undefined for a selector, and if only a run knows it. */
  name?: string | undefined;
  namespace?: string | undefined;
}

export interface AbsentObject {
  kind: string;
  /** Undefined for a selector. */
  name: string | undefined;
  shown: string;
}

/** A run would retry it, or the check has had no answer. */
export const isUnanswered = ({ isTransient, reason }: PreflightFinding): boolean =>
  isTransient === true || reason === 'Timeout';

export const acceptedFinding = (message: string): PreflightFinding => ({
  level: 'ok',
  reason: 'Accepted',
  message,
});

export const warningFinding = (
  verdict: StepVerdict,
  code: WarningCode,
  message: string,
): PreflightFinding => ({
  level: 'warning',
  reason: reasonOfWarning(code),
  message: asWarning(code, message),
  verdict,
});

/** A warning that keeps the reason of the failure that it is about. */
export const softenedFinding = (
  verdict: StepVerdict,
  code: WarningCode,
  { reason, message }: Refusal,
): PreflightFinding => ({ ...warningFinding(verdict, code, message), reason });

/** Gives a finding another message with the same meaning, such as one with a prefix. */
export const rewordFinding = (finding: PreflightFinding, message: string): PreflightFinding =>
  finding.level === 'warning'
    ? { ...finding, message: rewordWarning(finding.message, message) }
    : { ...finding, message };

/** A finding for something that cannot be checked yet. */
export const untriedFinding = (message: string): PreflightFinding => ({
  level: 'untried',
  reason: 'NotTried',
  message,
});

/** A finding for an action that would fail, with the reason and message that the run would report. */
export const problemFinding = ({ kind, reason, message }: Refusal & { kind?: string }): PreflightFinding => ({
  level: 'problem',
  reason,
  message,
  ...(kind === 'retry' && { isTransient: true }),
});

/**
 * A finding for an action that the egress policy would block, with the reason and message that the run would report.
 *
 * @param listsUnknown whether the workers' allow list is unknown here; if that list could allow the host, the finding
 *   is only a warning
 */
export const egressFinding = ({ reason, message }: Refusal, listsUnknown: boolean): PreflightFinding => ({
  level: listsUnknown && reason === 'EgressRefused' && isFixableByAllowList(message) ? 'warning' : 'problem',
  reason,
  message: asWarning('EgressRefused', message),
});
