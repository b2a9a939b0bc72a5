/** `npm run faults -- flow`. */
import { group, optional, setting } from '../../../runtime/options/option.js';
import { count, listOf, oneOf, text } from '../../../runtime/options/types.js';
import { defineFaultHarness } from '../runner.js';
import { injectFaultsAtBoundaries } from './at-boundaries.js';
import { injectFaultsAtStatements } from './at-statements.js';
import { FLOW_VICTIMS } from './process-faults.js';
import { BOUNDARIES } from './boundaries.js';
import type { FaultSessionResult } from './session.js';

const OPTIONS = group('Faults', {
  at: setting(listOf(oneOf('statements', 'boundaries')), 'statements,boundaries', {
    description: 'sessions to run',
  }),
  faults: setting(count({ min: 0 }), '300', { description: 'minimum number of faults at statements' }),
  strikes: setting(count({ min: 0 }), '24', {
    description: 'minimum number of kills and freezes; 24 cover every combination',
  }),
  journeys: setting(count(), '4', { description: 'number of concurrent scenarios, each with two clusters' }),
  from: setting(count({ min: 0 }), '0', { description: 'number of the first kill or freeze' }),
  only: optional(text, {
    description: 'a pattern for the boundaries, such as "after OBZone"',
    otherwise: 'all',
  }),
});

const summary = `Runs cluster and tenant lifecycles while components are killed and frozen. Each flow that is hit counts as a fault.
At statements: ${FLOW_VICTIMS.join(', ')} in turn, with a lost response, 500 errors, conflicts and sometimes delayed effects.
At boundaries: a flow is held at each of ${BOUNDARIES.length} points. The worker is frozen before each task, and killed after it.
The bridge is killed during its writes.`;

export const injectFlowFaults = defineFaultHarness(
  { name: 'faults flow', summary, options: OPTIONS, isAbrupt: true },
  async ({ at, only = '', ...sizes }) => {
    const results: FaultSessionResult[] = [];
    for (const name of at)
      results.push(
        await (name === 'statements'
          ? injectFaultsAtStatements(sizes)
          : injectFaultsAtBoundaries(new RegExp(only))),
      );
    return {
      report: results.flatMap(({ strikes, struck }) => [
        ...[...new Set(struck.toSorted())].map(
          (place) => `${String(struck.filter((one) => one === place).length).padStart(5)}  ${place}`,
        ),
        `${strikes} kills and freezes hit ${struck.length} flows`,
      ]),
      violations: results.flatMap(({ violations }) => violations),
      isConclusive: results.length > 0 && results.every(({ struck }) => struck.length > 0),
    };
  },
);
