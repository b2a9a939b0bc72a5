/** Fault injection for DR plans: `npm run faults -- --help`. */
import { group, optional, setting } from '../../../runtime/options/option.js';
import { count, listOf, oneOf, path, valueType } from '../../../runtime/options/types.js';
import { boundaryNames, TARGET_PROCESSES } from '../boundaries.js';
import { mountSmallDisk } from '../disk.js';
import { EXTERNAL_OPERATIONS } from '../external-operations.js';
import type { FaultFilter } from '../options.js';
import { ORDINARY_KINDS } from '../plans.js';
import { defineFaultHarness } from '../runner.js';
import { isLongSession } from '../schedule.js';
import { SCRIPTED_SCENARIOS } from '../scripted-scenario-names.js';
import { runPlanFaultSession } from '../session.js';
import { findUncoveredCombinations, formatFaultTables } from '../table.js';

const only = valueType(
  'combination or operation',
  `BOUNDARY×PROCESS ("x" also works) with a boundary of ${boundaryNames.join(', ')} and a process of ${TARGET_PROCESSES.join(', ')}, or one of ${EXTERNAL_OPERATIONS.join(', ')}`,
  parseFaultFilter,
);

const OPTIONS = {
  ...group('Faults', {
    seed: setting(count({ min: 0 }), '1', {
      description: 'the same seed produces the same fault schedule',
    }),
    faults: setting(count({ min: 0 }), '330', { description: 'total number of faults' }),
    only: optional(only, {
      description: 'one boundary and process, such as lock×bridge, or one external operation on a run',
    }),
    piece: optional(listOf(oneOf(...SCRIPTED_SCENARIOS)), {
      description: 'scripted scenarios to run first',
      otherwise: 'all of them in a session that covers every boundary and process',
    }),
    seconds: setting(count(), '3600', { description: 'stop injecting faults after this many seconds' }),
    pause: setting(count(), '30', { description: 'seconds that a process stays stopped after SIGSTOP' }),
  }),
  ...group('Plans and components', {
    kind: optional(listOf(oneOf(...ORDINARY_KINDS)), {
      description: 'only plans of these kinds',
      otherwise: 'those that cross the boundaries of the pending faults',
    }),
    journeys: setting(count(), '6', { description: 'number of concurrent plans' }),
    replicas: setting(count(), '1', { description: 'number of bridges and of workers' }),
    'data-dir': optional(path, {
      description: 'data directory, removed at the end',
      otherwise: 'a temporary one',
    }),
  }),
};

export const injectPlanFaults = defineFaultHarness(
  {
    name: 'faults',
    summary: `Runs plans while injecting faults at every boundary, and checks that nothing is lost or done twice.
Boundaries: ${boundaryNames.join(', ')}.
Processes: ${TARGET_PROCESSES.join(', ')}.
External operations: ${EXTERNAL_OPERATIONS.join(', ')}.`,
    options: OPTIONS,
  },
  async ({ piece, kind, ...values }, { log, signal, dataDir }) => {
    const unmount = mountSmallDisk(dataDir);
    if (unmount === undefined) log('skipping disk-full faults: this user is not allowed to mount a tmpfs');
    const options = { ...values, pieces: piece, kinds: kind, dataDir, disk: unmount !== undefined };
    const { injected, missed, violations, scenarioCount, scriptedScenarios, notes } =
      await runPlanFaultSession(options, log, signal).finally(() => unmount?.());
    // A long session must kill every process at every boundary.
    const empty = isLongSession({ count: values.faults, only: values.only })
      ? findUncoveredCombinations(injected)
      : [];
    const report = [
      formatFaultTables(injected),
      ...notes.map((note) => `note: ${note}`),
      ...missed.map(
        ({ boundary, side, action }) => `not injected: ${JSON.stringify(action)} ${side} ${boundary}`,
      ),
      ...empty.map(({ boundary, role }) => `NOT COVERED ${boundary}×${role}`),
      ...scriptedScenarios.map((name) => `scripted scenario run: ${name}`),
      `${injected.length} faults injected into ${scenarioCount} plans (seed ${values.seed})`,
    ];
    return {
      report,
      violations,
      isConclusive: injected.length + scriptedScenarios.length > 0 && empty.length === 0,
    };
  },
);

function parseFaultFilter(text: string): FaultFilter | undefined {
  const act = EXTERNAL_OPERATIONS.find((name) => name === text);
  if (act !== undefined) return { act };
  for (const boundary of boundaryNames) {
    for (const role of TARGET_PROCESSES) {
      if (text === `${boundary}×${role}` || text === `${boundary}x${role}`) return { boundary, role };
    }
  }
  return undefined;
}
