/** Fault injection for placements: `npm run faults -- --kind placement --help`. */
import { group, setting, type Program } from '../../../runtime/options/option.js';
import { readOptions } from '../../../runtime/options/read-options.js';
import { count } from '../../../runtime/options/types.js';
import { startStand } from '../../placement/support/stand.js';
import { openConsole } from '../console.js';
import { markdownTable } from '../markdown-table.js';
import { FAULT_NAMES } from './faults.js';
import { runPlacementSession, STRUCK_STEPS, type PlacementOutcome } from './session.js';

const OPTIONS = group('Faults', {
  seed: setting(count({ min: 0 }), '1', { means: 'determines the order of faults and moves' }),
  faults: setting(count({ min: 1 }), '400', {
    means: 'total number of faults; a fault counts once for each step at which it hits an application',
  }),
  journeys: setting(count({ min: 8 }), '16', { means: 'number of applications that move concurrently' }),
  patience: setting(count({ min: 1 }), '900', {
    means: 'seconds after which an unfinished move counts as a violation',
  }),
  seconds: setting(count(), '3600', { means: 'seconds after which no more faults are injected' }),
});

const PROGRAM: Program<typeof OPTIONS> = {
  name: 'faults --kind placement',
  summary: `Moves applications while the hub and clusters fail. Checks that invariants I1 to I5 hold and no synced data is lost.
Faults: ${FAULT_NAMES.join(', ')}.`,
  options: OPTIONS,
  prefix: 'DROVER_FAULTS',
};

/** @returns the exit code: 1 for a violation, 3 if too few faults were injected */
export async function strikePlacement(argv: readonly string[]): Promise<number> {
  const read = readOptions(PROGRAM, argv, process.env);
  if (read.kind !== 'values') {
    process.stdout.write(read.kind === 'help' ? read.text : `${read.problems.join('\n')}\ntry --help\n`);
    return read.kind === 'help' ? 0 : 2;
  }
  const { values } = read;
  const { log, signal } = openConsole();
  log('starting a hub and two clusters');
  const stand = await startStand({
    isDurable: true,
    patienceMs: values.patience * 1000,
    // Every sync loads three API servers. Without a delay, a demotion would finish before its step is reached.
    knobs: { timeScale: 1 / 5, write: 1000, demoteDelay: 4000 },
  });
  try {
    const { struck, moves, violations } = await runPlacementSession(stand, {
      ...values,
      log,
      signal,
    });
    process.stdout.write(
      `\nFaults by step: before + while waiting for the step's result\n\n${tableOf(struck)}\n\n`,
    );
    log(
      [...new Set(moves)].map((move) => `${moves.filter((one) => one === move).length} ${move}`).join(', '),
    );
    log(
      `${struck.length} faults injected into ${moves.length} moves: ${violations.length} violations (seed ${values.seed})`,
    );
    return violations.length > 0 ? 1 : struck.length < values.faults ? 3 : 0;
  } finally {
    await stand.close();
  }
}

function tableOf(struck: PlacementOutcome['struck']): string {
  const cell = (step: string, fault: string): string => {
    const here = struck.filter((one) => one.step === step && one.fault === fault);
    const waiting = here.filter(({ isWaiting }) => isWaiting).length;
    return here.length === 0 ? '–' : `${here.length - waiting}+${waiting}`;
  };
  return markdownTable([
    ['Step', ...FAULT_NAMES],
    ...STRUCK_STEPS.map((step) => [step, ...FAULT_NAMES.map((fault) => cell(step, fault))]),
  ]);
}
