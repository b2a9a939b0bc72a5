import { group, optional, setting } from '../../runtime/options/option.js';
import type { ComponentDefinition } from '../../runtime/options/option.js';
import { readOptions } from '../../runtime/options/read-options.js';
import { count, listOf, oneOf, path, valueType } from '../../runtime/options/types.js';
import { boundaryNames, TARGET_PROCESSES } from './boundaries.js';
import type { Boundary, TargetProcess } from './boundaries.js';
import { EXTERNAL_OPERATIONS } from './external-operations.js';
import type { ExternalOperation } from './external-operations.js';
import { ORDINARY_KINDS } from './plans.js';
import type { FaultScenarioKind } from './plans.js';
import { SCRIPTED_SCENARIOS } from './scripted-scenario-names.js';
import type { ScriptedScenario } from './scripted-scenario-names.js';

/** One combination of boundary and process, or one external operation. */
export type FaultFilter = { boundary: Boundary; role: TargetProcess } | { act: ExternalOperation };

export interface SessionOptions {
  seed: number;
  faults: number;
  only?: FaultFilter;
  /** The number of concurrent scenarios. */
  journeys: number;
  /** Scripted scenarios to run first. Default: all of them in a long session, otherwise none. */
  pieces?: ScriptedScenario[];
  /** Scenario kinds. Default: those that cross the boundaries of the pending faults. */
  kinds?: FaultScenarioKind[];
  /** The number of bridges and of workers. */
  replicas: number;
  /** No faults are injected after this many seconds. */
  seconds: number;
  /** How long a process stays stopped after SIGSTOP, in seconds. */
  pause: number;
  /** The data directory, which is removed at the end. Default: a temporary one. */
  dataDir?: string;
}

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

const FAULTS: ComponentDefinition<typeof OPTIONS> = {
  name: 'faults',
  summary: `Runs plans while injecting faults at every boundary, and checks that nothing is lost or done twice.
Boundaries: ${boundaryNames.join(', ')}.
Processes: ${TARGET_PROCESSES.join(', ')}.
External operations: ${EXTERNAL_OPERATIONS.join(', ')}.`,
  options: OPTIONS,
  prefix: 'DROVER_FAULTS',
};

/** Parses the command line. For `--help` or invalid options, returns the text to print and an exit code. */
export function parseSessionOptions(
  argv: readonly string[],
  env: NodeJS.ProcessEnv,
): SessionOptions | { help: string; code: number } {
  const read = readOptions(FAULTS, argv, env);
  switch (read.kind) {
    case 'help':
      return { help: read.text, code: 0 };
    case 'invalid':
      return { help: `${read.problems.join('\n')}\ntry --help\n`, code: 2 };
    case 'values': {
      const { piece, kind, 'data-dir': dataDir, ...rest } = read.values;
      return { ...rest, pieces: piece, kinds: kind, dataDir };
    }
  }
}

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
