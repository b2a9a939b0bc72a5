/** Fault injection for Terraform runs: `npm run faults -- terraform --help`. */
import { group, optional, setting } from '../../../runtime/options/option.js';
import { count, oneOf, path } from '../../../runtime/options/types.js';
import { markdownTable } from '../markdown-table.js';
import { defineFaultHarness } from '../runner.js';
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
    description: 'data directory, removed at the end',
    otherwise: 'a temporary directory',
  }),
});

export const injectTerraformFaults = defineFaultHarness(
  {
    name: 'faults terraform',
    summary: `Kills components during Terraform runs and checks that no state is lost and no plan creates a resource twice.
Moments: ${MOMENTS.join(', ')}.
Killed: ${VICTIMS.join(', ')}.`,
    options: OPTIONS,
  },
  async (values, { log, signal, dataDir }) => {
    const outcome = await runTerraformSession({ ...values, dataDir }, log, signal);
    return {
      ...outcome,
      report: formatReport(outcome, values.seed),
      isConclusive: outcome.injected.length > 0,
    };
  },
);

function formatReport({ injected, missed, ends }: TerraformOutcome, seed: number): string[] {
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
    'kill -9, by moment and process: at once + a moment later',
    markdownTable(rows),
    '',
    `runs: ${Object.entries(ends)
      .map(([name, number]) => `${number} ${name}`)
      .join(', ')}`,
    ...(missed.length > 0 ? [`${missed.length} faults were not injected`] : []),
    `${injected.length} faults injected into ${total} runs (seed ${seed})`,
  ];
}
