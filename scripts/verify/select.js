/** @typedef {import('./steps.js').Plan} Plan */
import { groupOf, SYSTEMS } from './test-files.js';

const isFileNamed = (file, name) =>
  name.includes('/')
    ? file.startsWith(name)
    : groupOf(file) === name || file === `test/systems/${name}.test.ts`;

/**
 * Narrows a plan to steps, systems and beginnings of paths. Its prerequisites stay, and so does the first step that
 * has a named file.
 *
 * @param {Plan} plan
 * @param {string[]} names
 * @returns {Plan}
 * @throws Error if a name selects nothing
 */
export function selectSteps(plan, names) {
  if (names.length === 0) return plan;
  const steps = plan.flat(2);
  const hasFiles = (name) => steps.some(({ files }) => files?.some((file) => isFileNamed(file, name)));
  const unknown = names.filter((name) => !hasFiles(name) && !steps.some((step) => step.name === name));
  if (unknown.length > 0) {
    const allowed = [...SYSTEMS.filter(hasFiles), ...steps.map(({ name }) => name)].join(', ');
    throw new Error(
      `this command has no "${unknown.join('", "')}"; give a path of its tests, or one of: ${allowed}`,
    );
  }
  const narrow = (step) => {
    if (step.isPrerequisite === true || names.includes(step.name)) return [step];
    const files = (step.files ?? [])
      .filter((file) => names.some((name) => isFileNamed(file, name)))
      .filter((file) => steps.find((other) => other.files?.includes(file)) === step);
    return files.length === 0 ? [] : [{ ...step, files }];
  };
  return plan.map((phase) =>
    phase.map((sequence) => sequence.flatMap(narrow)).filter(({ length }) => length > 0),
  );
}
