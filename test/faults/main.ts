/** The fault harness: `npm run faults -- --help`. */
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { createTestRoot, removeLeftovers } from '../support/leftovers.js';
import { openSessionConsole } from './console.js';
import { mountSmallDisk } from './disk.js';
import { injectMigrationFaults } from './migration/main.js';
import { parseSessionOptions } from './options.js';
import { runPlacementFaults } from './placement/main.js';
import { runPlanFaultSession } from './session.js';
import { isLongSession } from './schedule.js';
import { findUncoveredCombinations, formatFaultTables } from './table.js';
import { injectFlowFaults } from './task-flow/main.js';
import { injectTerraformFaults } from './terraform/main.js';

// Exit code 1 means violations, which the mutation check counts as a detection. A crash must not look like one.
process.on('uncaughtException', (error) => {
  process.stderr.write(`${inspect(error)}\n`);
  process.exit(4);
});

const [system, ...rest] = process.argv.slice(process.argv[2] === '--kind' ? 3 : 2);
if (system === 'placement') process.exit(await runPlacementFaults(rest));
if (system === 'terraform') process.exit(await injectTerraformFaults(rest));
if (system === 'flow') process.exit(await injectFlowFaults(rest));
if (system === 'migration') process.exit(await injectMigrationFaults(rest));
const options = parseSessionOptions(process.argv.slice(2), process.env);
if ('help' in options) {
  process.stdout.write(options.help);
  process.exit(options.code);
}

const { begun, log, signal } = openSessionConsole();

await removeLeftovers();
const root = options.dataDir === undefined ? await createTestRoot() : undefined;
const dataDir = options.dataDir ?? join(root ?? '', 'data');
await mkdir(dataDir, { recursive: true });
const unmount = mountSmallDisk(dataDir);
if (unmount === undefined) log('skipping disk-full faults: this user is not allowed to mount a tmpfs');
const outcome = await runPlanFaultSession(
  { ...options, dataDir, disk: unmount !== undefined },
  log,
  signal,
).finally(() => unmount?.());
for (const folder of [dataDir, root ?? dataDir]) await rm(folder, { recursive: true, force: true });
const { injected, missed, violations, scenarioCount, scriptedScenarios, notes } = outcome;

process.stdout.write(`\n${formatFaultTables(injected)}\n\n`);
for (const note of notes) process.stdout.write(`note: ${note}\n`);
for (const { boundary, side, action } of missed) {
  process.stdout.write(`not injected: ${JSON.stringify(action)} ${side} ${boundary}\n`);
}
for (const violation of violations) process.stdout.write(`VIOLATION ${violation}\n`);
process.stdout.write(
  `\n${injected.length} faults injected into ${scenarioCount} plans in ${Math.round((Date.now() - begun) / 1000)} s: ${violations.length} violations (seed ${options.seed})\n`,
);
// A long session must kill every process at every boundary.
const empty = isLongSession({ count: options.faults, only: options.only })
  ? findUncoveredCombinations(injected)
  : [];
for (const { boundary, role } of empty) process.stdout.write(`NOT COVERED ${boundary}×${role}\n`);
if (scriptedScenarios.length > 0)
  process.stdout.write(`\nscripted scenarios run: ${scriptedScenarios.join(', ')}\n`);
const failed = violations.length > 0 || injected.length + scriptedScenarios.length === 0 || empty.length > 0;
// Exit code 1 means violations, and 3 means too few faults were injected for a result.
process.exit(violations.length > 0 ? 1 : failed ? 3 : 0);
