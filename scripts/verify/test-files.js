/** Assigns every test file to one group, by its path. The groups have no gaps, so no file is left out of the suites. */
import { readdirSync } from 'node:fs';

/** The groups of `npm run test:full -- SYSTEM`, in the order in which they start: those with long files first. */
export const SYSTEMS = ['placement', 'task-flow', 'migration', 'terraform', 'plans'];

/** @type {[group: string, pattern: RegExp][]} The first match applies. */
const GROUPS = [
  ['unit', /^(?!test\/)|^test\/(fuzz|compat)\//],
  ['systems', /^test\/systems\//],
  ['release', /^test\/release\//],
  ['load', /^test\/soak\//],
  ['fault-samples', /^test\/faults\//],
  ...SYSTEMS.map((system) => [system, new RegExp(`^test/(console/|workflows/)?${system}[/.]`)]),
];

const NOT_SOURCE = /^(\..*|dist|site|coverage)$|(^|\/)node_modules$/;

/** @param {string} file a path from the repository's root @returns {string} */
export const groupOf = (file) => GROUPS.find(([, pattern]) => pattern.test(file))?.[0] ?? 'plans';

/** @returns {string[]} the paths of all test files, from the repository's root */
export function listTestFiles(prefix = '') {
  return readdirSync(`./${prefix}`, { withFileTypes: true }).flatMap((entry) => {
    const path = prefix + entry.name;
    if (entry.isDirectory()) return NOT_SOURCE.test(path) ? [] : listTestFiles(`${path}/`);
    return /\.test\.[jt]sx?$/.test(path) ? [path] : [];
  });
}
