import { isCoverageGap, MAX_COVERAGE_ROWS } from '../../../api/plan/schema/coverage.js';
import type { Coverage, CoveredWorkload } from '../../../api/plan/schema/coverage.js';
import type { DRPlan } from '../../../api/plan/types.js';

/** An outage closes no gap, and it is when the gaps matter. So a result without both clusters keeps those of the last one (O5.23). */
export function keepKnownGaps({ spec, status }: DRPlan, now: Coverage | undefined): Coverage | undefined {
  const { coverage: before, evaluatedAt } = status?.readiness ?? {};
  const { protects } = spec.readiness ?? {};
  if (before === undefined || protects === undefined) return now;
  const current = now ?? { from: before.from, to: before.to, workloads: [], gaps: 0 };
  const isOutage =
    now === undefined ||
    (now.notChecked !== undefined && now.workloads.every(({ from }) => from === 'unknown'));
  if (!isOutage || current.from !== before.from || current.to !== before.to) return now;
  const rows = new Map(current.workloads.map((row) => [row.workload, row]));
  const isStillOpen = ({ workload, result }: CoveredWorkload): boolean => {
    const row = rows.get(workload);
    if (row === undefined) return protects.exclude?.includes(workload) !== true;
    // The destination answers, so what it lacks has been checked again.
    return row.result === 'NotChecked' && result !== 'TwinMissing' && result !== 'DependencyMissing';
  };
  const kept = before.workloads
    .filter((row) => isCoverageGap(row) && isStillOpen(row))
    .map((row) =>
      row.lastSeen === undefined
        ? { ...row, lastSeen: evaluatedAt, message: `${row.message} (last seen at ${evaluatedAt})` }
        : row,
    );
  if (kept.length === 0) return now;
  for (const { workload } of kept) rows.delete(workload);
  const all = [...kept, ...rows.values()];
  return {
    ...current,
    workloads: all.slice(0, MAX_COVERAGE_ROWS),
    omitted: (now?.omitted ?? 0) + Math.max(0, all.length - MAX_COVERAGE_ROWS) || undefined,
    gaps: current.gaps + kept.length,
  };
}
