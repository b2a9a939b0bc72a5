/** Fault injection for Terraform runs: `npm run faults -- terraform --help`. */
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { group, optional, setting } from '../../../runtime/options/option.js';
import type { ComponentDefinition } from '../../../runtime/options/option.js';
import { readOptions } from '../../../runtime/options/read-options.js';
import { count, oneOf, path } from '../../../runtime/options/types.js';
import { createTestRoot, removeLeftovers } from '../../support/leftovers.js';
import { openSessionConsole } from '../console.js';
import { markdownTable } from '../markdown-table.js';
import { MOMENTS, VICTIMS } from './cells.js';
import { runTerraformSession, type TerraformOutcome } from './session.js';

const OPTIONS = group('Faults', {
  seed: setting(count({ min: 0 }), '1', {
    description: 'random seed; the same seed injects the same faults',
  }),
  faults: setting(count({ min: 1 }), '200', { description: 'total number of faults' }),
  only: optional(oneOf(...MOMENTS), { description: 'inject faults only at this moment', otherwise: 'all' }),
  journeys: setting(count(), '4', { description: 'number of concurrent workspaces' }),
  seconds: setting(count(), '3600', { description: 'stop injecting faults after this many seconds' }),
  store: setting(oneOf('postgres', 'files'), 'postgres', {
    description: 'where drover-server stores states',
  }),
  'data-dir': optional(path, {
    description: 'data directory for the session',
    otherwise: 'a temporary directory',
  }),
});

const FAULTS: ComponentDefinition<typeof OPTIONS> = {
  name: 'faults terraform',
  summary: `Kills components during Terraform runs and checks that no state is lost and no plan creates a resource twice.
Moments: ${MOMENTS.join(', ')}.
Killed: ${VICTIMS.join(', ')}.`,
  options: OPTIONS,
  prefix: 'DROVER_FAULTS',
};

/** @returns the exit code */
export async function injectTerraformFaults(argv: readonly string[]): Promise<number> {
  const read = readOptions(FAULTS, argv, process.env);
  if (read.kind !== 'values') {
    process.stdout.write(read.kind === 'help' ? read.text : `${read.problems.join('\n')}\ntry --help\n`);
    return read.kind === 'help' ? 0 : 2;
  }
  const { begun, log, signal } = openSessionConsole();
  await removeLeftovers();
  const root = await createTestRoot();
  const { 'data-dir': given, ...rest } = read.values;
  const dataDir = given ?? join(root, 'data');
  await mkdir(dataDir, { recursive: true });
  try {
    const outcome = await runTerraformSession({ ...rest, dataDir }, log, signal);
    process.stdout.write(formatReport(outcome, (Date.now() - begun) / 1000, rest.seed));
    return outcome.violations.length > 0 ? 1 : outcome.injected.length === 0 ? 3 : 0;
  } finally {
    for (const folder of [dataDir, root]) await rm(folder, { recursive: true, force: true });
  }
}

function formatReport(
  { injected, missed, violations, ends }: TerraformOutcome,
  seconds: number,
  seed: number,
): string {
  const cell = (moment: string, victim: string): string => {
    const here = injected.filter(({ cell: at }) => at.moment === moment && at.victim === victim);
    const first = here.filter(({ cell: { side } }) => side === 'at once').length;
    return here.length === 0 ? '–' : `${first}+${here.length - first}`;
  };
  const rows = [
    ['Moment', ...VICTIMS],
    ...MOMENTS.map((moment) => [moment, ...VICTIMS.map((victim) => cell(moment, victim))]),
  ];
  const total = Object.values(ends).reduce((sum, each) => sum + each, 0);
  return [
    '',
    'kill -9, by moment and process: at once + a moment later',
    markdownTable(rows),
    '',
    `runs: ${Object.entries(ends)
      .map(([name, number]) => `${number} ${name}`)
      .join(', ')}`,
    ...(missed.length > 0 ? [`${missed.length} faults were not injected`] : []),
    ...violations.map((violation) => `VIOLATION ${violation}`),
    `${injected.length} faults injected into ${total} runs in ${Math.round(seconds)} s: ${violations.length} violations (seed ${seed})`,
    '',
  ].join('\n');
}
