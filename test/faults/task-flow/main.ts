/** `npm run faults -- flow`. */
import { parseArgs } from 'node:util';
import { injectFaultsAtBoundaries } from './at-boundaries.js';
import { injectFaultsAtStatements } from './at-statements.js';
import { FLOW_VICTIMS } from './process-faults.js';
import { BOUNDARIES } from './boundaries.js';
import { print } from './session.js';
import type { FaultSessionResult } from './session.js';

const HELP = `Runs cluster and tenant lifecycles while components are killed and frozen.\nEach kill or freeze (a "strike") counts as one fault for each flow that it hits.

  --at statements,boundaries   sessions to run (both)

At statements: ${FLOW_VICTIMS.join(', ')} in turn.
Each strike also injects a lost response, 500 errors and conflicts; every third also delays effects.

  --faults N     minimum number of faults (300)
  --strikes N    minimum number of strikes (24: each component, killed and frozen, before and after an effect)
  --journeys N   number of concurrent scenarios, each with two clusters (4)
  --from N       number of the first strike (0)

At boundaries: a flow is held at each of ${BOUNDARIES.length} points. The worker is frozen before each task, and killed after it.
The bridge is killed during its writes.

  --only REGEXP  only the boundaries whose names match, such as "after OBZone" (all)`;

/** @returns the exit code: 1 for a violation, 2 for invalid arguments, 3 if no fault hit a flow */
export async function injectFlowFaults(args: string[]): Promise<number> {
  const { values } = parseArgs({
    args,
    options: {
      at: { type: 'string', default: 'statements,boundaries' },
      faults: { type: 'string', default: '300' },
      strikes: { type: 'string', default: '24' },
      journeys: { type: 'string', default: '4' },
      from: { type: 'string', default: '0' },
      only: { type: 'string', default: '' },
      help: { type: 'boolean' },
    },
  });
  const sessions = values.at.split(',');
  if (values.help === true || sessions.some((name) => !['statements', 'boundaries'].includes(name))) {
    print(HELP);
    return values.help === true ? 0 : 2;
  }
  const sizes = {
    faults: Number(values.faults),
    strikes: Number(values.strikes),
    journeys: Number(values.journeys),
    from: Number(values.from),
  };
  for (const name of sessions) {
    const code = report(
      await (name === 'statements'
        ? injectFaultsAtStatements(sizes)
        : injectFaultsAtBoundaries(new RegExp(values.only))),
    );
    if (code !== 0) return code;
  }
  return 0;
}

function report({ strikes, struck, violations }: FaultSessionResult): number {
  const places = new Set(struck.toSorted());
  for (const place of places)
    print(`${String(struck.filter((one) => one === place).length).padStart(5)}  ${place}`);
  for (const violation of violations) print(`VIOLATION ${violation}`);
  print(
    `${strikes} kills and freezes hit ${struck.length} flows at ${places.size} different points: ${violations.length} violations`,
  );
  return violations.length > 0 ? 1 : struck.length === 0 ? 3 : 0;
}
