import { asWarning, rewordWarning, type Warning, type WarningCode } from './warning.js';

/** A validation error or warning. */
export type Problem = ProblemFields & ({ severity: 'error' } | { severity: 'warning'; message: Warning });

interface ProblemFields {
  /** The field path, such as `spec.stages[2].workflows[0].params[1].value`. */
  path: string;
  /** A stable CamelCase reason, also used in conditions and Events. */
  reason: string;
  /** A user-facing message: what is wrong, what was found and what is allowed. */
  message: string;
  /** A warning about what earlier releases accepted without one, so it does not fail `validate --strict`. */
  isAdvice?: true;
  /** See {@link mistake}. */
  isMistake?: true;
}

/** Turns a problem into a warning, and keeps its reason. */
export const downgradeProblem = (code: WarningCode, problem: Problem): Problem => ({
  ...problem,
  severity: 'warning',
  message: asWarning(code, problem.message),
});

/** Formats each warning as one short line. */
export const warningsOf = (problems: readonly Problem[]): Warning[] =>
  problems.flatMap((problem) =>
    problem.severity === 'warning' ? [rewordWarning(problem.message, describeProblems([problem]))] : [],
  );

/**
 * Something that the author cannot have meant. It is an error in a new definition and for a planned run. It has the
 * severity of a warning, because a stored object must stay valid, so that its recovery can start.
 */
export const mistake = (path: string, reason: string, message: string): Problem => ({
  severity: 'warning',
  path,
  reason,
  message: asWarning(HAS_MISTAKES, message),
  isMistake: true,
});

export const mistakesOf = (problems: readonly Problem[]): Problem[] =>
  problems.filter(({ isMistake }) => isMistake === true);

/** The reason of a stored object that has mistakes, and of the mistake that another object inherits by using it. */
export const HAS_MISTAKES = 'HasMistakes';

/** Turns an object's own mistakes into errors. Those of an object that it uses are corrected there. */
export const rejectMistakes = (problems: readonly Problem[]): Problem[] =>
  problems.map((problem) =>
    problem.isMistake === true && problem.reason !== HAS_MISTAKES
      ? { ...problem, severity: 'error' }
      : problem,
  );

export const errorsOf = (problems: readonly Problem[]): Problem[] =>
  problems.filter((problem) => problem.severity === 'error');

/** Joins problems as `path: message` on one line, for conditions and CLI output. */
export const describeProblems = (problems: readonly Problem[]): string =>
  problems
    .map((problem) => (problem.path === '' ? problem.message : `${problem.path}: ${problem.message}`))
    .join('; ');

/** Removes duplicates, which occur because the same list is often validated for several uses. */
export function dedupeProblems(problems: readonly Problem[]): Problem[] {
  const seen = new Set<string>();
  return problems.filter((problem) => {
    const key = `${problem.severity}\n${problem.path}\n${problem.message}`;
    if (seen.has(key)) return false;
    seen.add(key);
    return true;
  });
}
