/** The fault harness: `npm run faults -- --help`. */
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { makeRoot, removeLeftovers } from '../support/leftovers.js';
import { openConsole } from './console.js';
import { mountSmallDisk } from './disk.js';
import { strikeMigrations } from './migration/main.js';
import { readSession } from './options.js';
import { strikePlacement } from './placement/main.js';
import { runSession } from './session.js';
import { writeReport } from './report.js';
import { isLong } from './schedule.js';
import { emptyCells, tables } from './table.js';
import { strikeFlows } from './task-flow/main.js';
import { strikeTerraform } from './terraform/main.js';

const [system, ...rest] = process.argv.slice(process.argv[2] === '--kind' ? 3 : 2);
if (system === 'placement') process.exit(await strikePlacement(rest));
if (system === 'terraform') process.exit(await strikeTerraform(rest));
if (system === 'flow') process.exit(await strikeFlows(rest));
if (system === 'migration') process.exit(await strikeMigrations(rest));
const options = readSession(process.argv.slice(2), process.env);
if ('help' in options) {
  process.stdout.write(options.help);
  process.exit(options.code);
}

const { begun, log, signal } = openConsole();

await removeLeftovers();
const root = options.dataDir === undefined ? await makeRoot() : undefined;
const dataDir = options.dataDir ?? join(root ?? '', 'data');
await mkdir(dataDir, { recursive: true });
const unmount = mountSmallDisk(dataDir);
if (unmount === undefined) log('skipping disk-full faults: this user is not allowed to mount a tmpfs');
const outcome = await runSession({ ...options, dataDir, disk: unmount !== undefined }, log, signal).finally(
  () => unmount?.(),
);
for (const folder of [dataDir, root ?? dataDir]) await rm(folder, { recursive: true, force: true });
const { struck, missed, violations, journeys, pieces, notes } = outcome;

process.stdout.write(`\n${tables(struck)}\n\n`);
for (const note of notes) process.stdout.write(`note: ${note}\n`);
for (const { boundary, side, strike } of missed) {
  process.stdout.write(`not injected: ${JSON.stringify(strike)} ${side} ${boundary}\n`);
}
for (const violation of violations) process.stdout.write(`VIOLATION ${violation}\n`);
process.stdout.write(
  `\n${struck.length} faults injected into ${journeys} plans in ${Math.round((Date.now() - begun) / 1000)} s: ${violations.length} violations (seed ${options.seed})\n`,
);
// A long session must kill every process at every boundary.
const empty = isLong({ count: options.faults, only: options.only }) ? emptyCells(struck) : [];
for (const { boundary, role } of empty) process.stdout.write(`NOT COVERED ${boundary}×${role}\n`);
if (pieces.length > 0) process.stdout.write(`\nscripted scenarios run: ${pieces.join(', ')}\n`);
const failed = violations.length > 0 || struck.length + pieces.length === 0 || empty.length > 0;
if (options.report !== undefined) {
  await writeReport(options.report, {
    struck: struck.length + pieces.length,
    violations,
    missing: empty.map(({ boundary, role }) => `${boundary} × ${role} was not covered`),
  });
}
// Exit code 1 means violations, and 3 means too few faults were injected for a result.
process.exit(violations.length > 0 ? 1 : failed ? 3 : 0);
