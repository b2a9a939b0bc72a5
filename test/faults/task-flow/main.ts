/** `npm run faults -- flow`. */
import { parseArgs } from 'node:util';
import { strikeAtBoundaries } from './at-boundaries.js';
import { strikeAtStatements } from './at-statements.js';
import { VICTIMS } from './blows.js';
import { BOUNDARIES } from './boundaries.js';
import { print } from './session.js';
import type { Outcome } from './session.js';

const HELP = `Clusters and tenants live their lives while programs are killed and frozen. A strike counts as one fault for each flow that it meets.

  --at statements,boundaries   which sessions (both)

At statements: ${VICTIMS.join(', ')} in turn.
Each strike comes with a lost answer, errors 500 and conflicts; every third also with late effects.

  --faults N     at least so many faults (300)
  --strikes N    and at least so many strikes (24: each program, killed and frozen, before and after an effect)
  --journeys N   pairs of clusters at once (4)
  --from N       number of the first strike (0)

At boundaries: a flow is held at each of ${BOUNDARIES.length} places. The worker is frozen before each task, and killed after it.
The bridge is killed in its writes.

  --only REGEXP  those of these names, such as "after OBZone" (all)`;

/** @returns the exit code: 1 for a violation, 2 for wrong arguments, 3 if nothing was struck */
export async function strikeFlows(args: string[]): Promise<number> {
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
      await (name === 'statements' ? strikeAtStatements(sizes) : strikeAtBoundaries(new RegExp(values.only))),
    );
    if (code !== 0) return code;
  }
  return 0;
}

function report({ strikes, struck, violations }: Outcome): number {
  const places = new Set(struck.toSorted());
  for (const place of places)
    print(`${String(struck.filter((one) => one === place).length).padStart(5)}  ${place}`);
  for (const violation of violations) print(`VIOLATION ${violation}`);
  print(
    `${strikes} strikes met ${struck.length} flows at ${places.size} different places: ${violations.length} violations`,
  );
  return violations.length > 0 ? 1 : struck.length === 0 ? 3 : 0;
}
