/** A validation error or warning. */
export interface Problem {
  severity: 'error' | 'warning';
  /** The field path, such as `spec.stages[2].workflows[0].params[1].value`. */
  path: string;
  /** A stable CamelCase reason, also used in conditions and Events. */
  reason: string;
  /** A user-facing message: what is wrong, what was found and what is allowed. */
  message: string;
  /** A warning about what earlier releases accepted without one, so it does not fail `validate --strict`. */
  isAdvice?: true;
}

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
