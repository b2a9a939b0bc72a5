/** Pure functions that interpret an operation's result for its run (T6.1, T8.7). */
import type { Diagnostic, OperationResult } from './result.js';
import type { OperationRecord } from './operation.js';

/** How a plan ended. */
export type PlanVerdict =
  | { phase: 'planned'; hasChanges: boolean }
  | { phase: 'failed' | 'cancelled'; reason: string; message: string }
  /** The runner is dead. The plan may be retried. */
  | { phase: 'lost'; message: string };

/** How an apply ended. */
export type ApplyVerdict =
  | { phase: 'applied' }
  /** `hasNoEffect`: no change was started. `isPartial`: the state has changed. */
  | {
      phase: 'failed' | 'cancelled';
      reason: string;
      message: string;
      hasNoEffect?: true;
      isPartial?: true;
    }
  /** The effects are unknown. Such an apply is never resumed (T8.8). */
  | { phase: 'apply_unknown'; reason: 'StateIncomplete' | 'EngineKilled' | 'RunnerLost'; message: string };

/** The errors that an engine reports, before it changes anything, when a plan was created from a different state. */
const STALE_PLAN_ERRORS = ['Saved plan is stale', 'Saved plan does not match the given state'];

/** Evaluates a plan's result. The runner has determined whether there are changes. */
export function evaluatePlanResult(result: OperationResult): PlanVerdict {
  const { end, interrupted, step } = result;
  if (result.plan !== undefined) return { phase: 'planned', hasChanges: result.plan.hasChanges };
  if (end.kind === 'runnerLost') {
    return { phase: 'lost', message: "the plan's runner died before it produced a result" };
  }
  switch (interrupted?.by) {
    case 'timeout':
      return { phase: 'failed', reason: 'PlanTimeout', message: 'the plan took longer than planTimeout' };
    case 'request':
    case 'revoked':
    case 'released':
      return { phase: 'cancelled', reason: 'Cancelled', message: interrupted?.reason ?? 'it was cancelled' };
    case 'outside':
      return { phase: 'failed', reason: 'Interrupted', message: 'an external signal interrupted the plan' };
    case undefined:
      break;
  }
  if (end.kind === 'refused') return { phase: 'failed', reason: end.reason, message: end.message };
  const how = end.end.kind === 'exited' ? `exit code ${end.end.code}` : `terminated by ${end.end.signal}`;
  const what = step === 'init' ? 'init' : 'plan';
  return {
    phase: 'failed',
    reason: step === 'init' ? 'InitFailed' : 'PlanFailed',
    message: `${what}: ${formatFirstDiagnosticError(result.diagnostics) ?? how}`,
  };
}

/**
 * Evaluates an apply's result, once its last complete state is final. The worse outcome wins: if the state lacks a
 * created resource, the outcome is unknown regardless of the exit code.
 */
export function evaluateApplyResult(result: OperationResult): ApplyVerdict {
  const { end, state } = result;
  switch (end.kind) {
    case 'refused': {
      const isCancelled = result.interrupted?.by === 'request' || result.interrupted?.by === 'revoked';
      const phase = isCancelled ? 'cancelled' : 'failed';
      return { phase, reason: end.reason, message: end.message, hasNoEffect: true };
    }
    case 'runnerLost':
      return end.spawning === false
        ? {
            phase: 'failed',
            reason: 'NotStarted',
            message: 'the runner died before it started the engine',
            hasNoEffect: true,
          }
        : {
            phase: 'apply_unknown',
            reason: 'RunnerLost',
            message: 'the runner died while the engine may have been running',
          };
    case 'engine':
      break;
  }
  if (end.end.kind === 'signalled') {
    return {
      phase: 'apply_unknown',
      reason: 'EngineKilled',
      message: `the engine was terminated by ${end.end.signal}${end.end.byUs ? ', as requested' : ''}`,
    };
  }
  // Engines exit with 0 or 1. Any other code means that the engine crashed without saving its state.
  if (end.end.code > 1) {
    return {
      phase: 'apply_unknown',
      reason: 'EngineKilled',
      message: `the engine crashed with exit code ${end.end.code}`,
    };
  }
  if (state?.kind === 'torn') {
    return {
      phase: 'apply_unknown',
      reason: 'StateIncomplete',
      message: `the engine left an incomplete state: ${state.problem}`,
    };
  }
  const [first] = result.inDoubt;
  if (first !== undefined) {
    return {
      phase: 'apply_unknown',
      reason: 'StateIncomplete',
      message: `${result.inDoubtCount} actions may have taken effect without being recorded in the state, such as ${first.action} ${first.address}`,
    };
  }
  return end.end.code === 0 ? { phase: 'applied' } : evaluateFailedApply(result);
}

/** Evaluates an apply that exited with code 1 and whose state matches its output. */
function evaluateFailedApply({ interrupted, diagnostics, serialGrew }: OperationResult): ApplyVerdict {
  const partial = serialGrew === true ? ({ isPartial: true } as const) : {};
  if (interrupted !== undefined) {
    switch (interrupted.by) {
      case 'request':
      case 'revoked':
        return {
          phase: 'cancelled',
          reason: 'Interrupted',
          message: interrupted.reason ?? 'the apply was interrupted',
          ...partial,
        };
      case 'timeout':
        return {
          phase: 'failed',
          reason: 'ApplyTimeout',
          message: 'the apply took longer than applyTimeout',
          ...partial,
        };
      case 'released':
      case 'outside':
        return {
          phase: 'failed',
          reason: 'Interrupted',
          message: interrupted.reason ?? 'an external signal interrupted the apply',
          ...partial,
        };
    }
  }
  const stale = diagnostics.find(
    ({ severity, summary }) => severity === 'error' && STALE_PLAN_ERRORS.includes(summary),
  );
  if (stale !== undefined && serialGrew !== true) {
    return {
      phase: 'failed',
      reason: 'StalePlan',
      message: `${stale.summary}: the state has changed since the plan was created`,
      hasNoEffect: true,
    };
  }
  return {
    phase: 'failed',
    reason: 'ApplyFailed',
    message: formatFirstDiagnosticError(diagnostics) ?? 'the engine exited with code 1',
    ...partial,
  };
}

/** Formats the first error and its location as one line. */
export function formatFirstDiagnosticError(diagnostics: readonly Diagnostic[]): string | undefined {
  const errors = diagnostics.filter(({ severity }) => severity === 'error');
  // `init` puts a general preamble before the errors of a configuration.
  const error = errors.find(({ summary }) => !/problems during initiali[sz]ation/.test(summary)) ?? errors[0];
  if (error === undefined) return undefined;
  const { summary, detail, file, line, address } = error;
  const location = file === undefined ? address : line === undefined ? file : `${file}:${line}`;
  const text = detail === undefined ? summary : `${summary}: ${summarizeDetail(detail)}`;
  return location === undefined ? text : `${location}: ${text}`;
}

/** Returns the first line, unless the engine quotes git, whose cause comes in the later lines (T23.2). */
const summarizeDetail = (detail: string): string =>
  /git exited with \d+/.test(detail) ? detail.trim().replaceAll(/\s+/g, ' ') : (detail.split('\n')[0] ?? '');

/** Evaluates an apply from its record. Returns undefined if it is in progress or never started. */
export function evaluateApplyRecord(record: OperationRecord): ApplyVerdict | undefined {
  switch (record.state) {
    case 'ended':
      return evaluateApplyResult(record.result);
    case 'lost':
      return record.found === undefined
        ? { phase: 'apply_unknown', reason: 'RunnerLost', message: 'the outcome of the apply is unknown' }
        : evaluateApplyResult(record.found);
    case 'prepared':
    case 'started':
    case 'revoked':
      return undefined;
  }
}
