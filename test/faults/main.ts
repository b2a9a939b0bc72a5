/** The fault harness: `npm run faults -- --help`. */
import { inspect } from 'node:util';
import { injectMigrationFaults } from './migration/main.js';
import { runPlacementFaults } from './placement/main.js';
import { injectPlanFaults } from './plan/main.js';
import { injectFlowFaults } from './task-flow/main.js';
import { injectTerraformFaults } from './terraform/main.js';

// Exit code 1 means violations, which the mutation check counts as a detection. A crash must not look like one.
process.on('uncaughtException', (error) => {
  process.stderr.write(`${inspect(error)}\n`);
  process.exit(4);
});

const HARNESSES = new Map([
  ['placement', runPlacementFaults],
  ['terraform', injectTerraformFaults],
  ['flow', injectFlowFaults],
  ['migration', injectMigrationFaults],
]);
const [system = '', ...rest] = process.argv.slice(process.argv[2] === '--kind' ? 3 : 2);
process.exit(await (HARNESSES.get(system)?.(rest) ?? injectPlanFaults(process.argv.slice(2))));
