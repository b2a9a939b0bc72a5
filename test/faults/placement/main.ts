/** Fault injection for placements: `npm run faults -- --kind placement --help`. */
import { group, setting } from '../../../runtime/options/option.js';
import { count, onOff } from '../../../runtime/options/types.js';
import { startPlacementTestEnv } from '../../placement/support/environment.js';
import { markdownTable } from '../markdown-table.js';
import { defineFaultHarness } from '../runner.js';
import { PLACEMENT_FAULT_NAMES } from './faults.js';
import { runPlacementSession, FAULT_TARGET_STEPS, type PlacementFaultOutcome } from './session.js';

const OPTIONS = group('Faults', {
  seed: setting(count({ min: 0 }), '1', { description: 'determines the order of faults and moves' }),
  faults: setting(count({ min: 1 }), '400', {
    description: 'total number of faults; a fault counts once for each step at which it hits an application',
  }),
  journeys: setting(count({ min: 8 }), '16', {
    description: 'number of applications that move concurrently',
  }),
  evacuate: setting(onOff, 'false', {
    description: 'fail all applications over together, one of them with emptied S3 stores',
  }),
  volsync: setting(count({ min: 0, max: 100 }), '30', {
    description: 'percentage of applications whose volume is protected by VolSync',
  }),
  patience: setting(count({ min: 1 }), '900', {
    description: 'seconds after which an unfinished move counts as a violation',
  }),
  seconds: setting(count(), '3600', { description: 'seconds after which no more faults are injected' }),
});

export const runPlacementFaults = defineFaultHarness(
  {
    name: 'faults --kind placement',
    summary: `Moves applications while the hub and clusters fail. Checks that invariants I1 to I5 hold and no synced data is lost.
Faults: ${PLACEMENT_FAULT_NAMES.join(', ')}.`,
    options: OPTIONS,
  },
  async (values, { log, signal }) => {
    log('starting a hub and two clusters');
    const env = await startPlacementTestEnv({
      isDurable: true,
      timeoutMs: values.patience * 1000,
      // Every sync loads three API servers. Without a delay, a demotion would finish before its step is reached.
      settings: { timeScale: 1 / 5, write: 1000, demoteDelay: 4000, resyncDelay: 15_000 },
    });
    try {
      const { injected, moves, violations } = await runPlacementSession(env, {
        ...values,
        log,
        signal,
      });
      const report = [
        "Faults by step: before + while waiting for the step's result",
        formatFaultTable(injected),
        [...new Set(moves)].map((move) => `${moves.filter((one) => one === move).length} ${move}`).join(', '),
        `${injected.length} faults injected into ${moves.length} moves (seed ${values.seed})`,
      ];
      return { report, violations, isConclusive: injected.length >= values.faults };
    } finally {
      await env.close();
    }
  },
);

function formatFaultTable(injected: PlacementFaultOutcome['injected']): string {
  const cell = (step: string, fault: string): string => {
    const here = injected.filter((one) => one.step === step && one.fault === fault);
    const waiting = here.filter(({ isWaiting }) => isWaiting).length;
    return here.length === 0 ? '–' : `${here.length - waiting}+${waiting}`;
  };
  return markdownTable([
    ['Step', ...PLACEMENT_FAULT_NAMES],
    ...FAULT_TARGET_STEPS.map((step) => [step, ...PLACEMENT_FAULT_NAMES.map((fault) => cell(step, fault))]),
  ]);
}
