import { boundaryNames, TARGET_PROCESSES } from './boundaries.js';
import type { Boundary, TargetProcess } from './boundaries.js';
import { listKillCombinations, formatFaultAction } from './schedule.js';
import type { InjectedPlanFault } from './fault-injector.js';

/** The combinations of boundary and process for which no kill was injected. */
export const findUncoveredCombinations = (
  injected: readonly InjectedPlanFault[],
): { boundary: Boundary; role: TargetProcess }[] =>
  listKillCombinations().filter(
    ({ boundary, role }) =>
      !injected.some(
        ({ fault: { boundary: at, action } }) =>
          at === boundary && action.kind === 'kill' && action.role === role,
      ),
  );

/** Formats a session's tables: kills by boundary and process, and other faults by kind. */
export function formatFaultTables(injected: readonly InjectedPlanFault[]): string {
  const kills = injected.filter(({ fault }) => fault.action.kind === 'kill');
  const rows = boundaryNames.map((boundary) => [
    boundary,
    ...TARGET_PROCESSES.map((role) => {
      const here = kills.filter(
        ({ fault }) =>
          fault.boundary === boundary && fault.action.kind === 'kill' && fault.action.role === role,
      );
      const before = here.filter(({ fault }) => fault.side === 'before').length;
      return here.length === 0 ? '–' : `${before}+${here.length - before}`;
    }),
  ]);
  const others = new Map<string, { count: number; boundaries: Set<string> }>();
  for (const { fault } of injected) {
    if (fault.action.kind === 'kill') continue;
    const entry = others.get(formatFaultAction(fault.action)) ?? { count: 0, boundaries: new Set() };
    entry.count += 1;
    entry.boundaries.add(`${fault.boundary}`);
    others.set(formatFaultAction(fault.action), entry);
  }
  const resumed = injected.flatMap(({ resumedMs }) => (resumedMs === undefined ? [] : [resumedMs]));
  resumed.sort((a, b) => a - b);
  const at = (quantile: number): string =>
    ((resumed[Math.min(resumed.length - 1, Math.floor(resumed.length * quantile))] ?? 0) / 1000).toFixed(1);
  return [
    'kill -9, by boundary and process: before + after the receiver got the request',
    formatGrid([['', ...TARGET_PROCESSES], ...rows]),
    '',
    'other faults, and the number of boundaries that they hit',
    formatGrid(
      [...others]
        .sort(([a], [b]) => a.localeCompare(b))
        .map(([name, { count, boundaries }]) => [name, String(count), `at ${boundaries.size}`]),
    ),
    '',
    `runs resumed after a fault in ${at(0.5)} s (median), ${at(0.99)} s (p99)`,
  ].join('\n');
}

function formatGrid(rows: readonly (readonly string[])[]): string {
  const widths = (rows[0] ?? []).map((_, column) =>
    Math.max(...rows.map((row) => (row[column] ?? '').length)),
  );
  return rows
    .map((row) =>
      row
        .map((cell, column) =>
          column === 0 ? cell.padEnd(widths[column] ?? 0) : cell.padStart(widths[column] ?? 0),
        )
        .join('  '),
    )
    .join('\n');
}
