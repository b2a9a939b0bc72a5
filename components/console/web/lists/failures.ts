/** Selects the runs whose failure still matters, for the Overview (O10.5). */
import { groupBy } from '../../../../api/core/group-by.js';
import type { Row } from './rows.js';

const DAY_MS = 86_400_000;
/** A failure that has left nothing to undo stays for this long, unless a later run replaces it. */
const HARMLESS_MS = DAY_MS;
/** Some actions can never be undone, so a revert that has done all it could must not stay for ever. */
const PARTIAL_REVERT_MS = 7 * DAY_MS;

/** The runs of one plan or workspace can replace each other. Drills replace only drills. */
const toSeries = ({ kind, namespace, name, cells }: Row): string =>
  JSON.stringify([
    kind.kind,
    namespace,
    cells.Plan ?? cells.Workspace ?? name,
    cells['Run-Mode'] === 'Drill',
  ]);

/** @param rows of any kinds, newest first within each */
export function selectFailures(rows: readonly Row[], now: number): Row[] {
  const series = groupBy(
    rows.filter(({ cells }) => cells['Run-Mode'] !== 'Preview'),
    toSeries,
  );
  const reverted = new Set(
    rows.flatMap((row) => (row.cells.Target === undefined ? [] : `${row.namespace}/${row.cells.Target}`)),
  );
  const runs = [...series.values()].flatMap((own) =>
    own.filter((row) => {
      if (row.tone !== 'failure' && row.tone !== 'warning') return false;
      const later = (isWanted: (other: Row) => boolean): boolean =>
        own.some((other) => (other.created ?? '') > (row.created ?? '') && isWanted(other));
      const ageMs = now - Date.parse(row.summary?.ended ?? row.created ?? '');
      if (row.kind.kind === 'DRPlanExecution')
        // A revert speaks for the run that it undoes.
        return !reverted.has(`${row.namespace}/${row.name}`) && isOpenFailure(row, ageMs, later);
      if (row.tone !== 'failure' || ['DRPlan', 'DRTrigger'].includes(row.kind.kind)) return false;
      const isRun = ['TerraformRun', 'ManagedClusterMigration'].includes(row.kind.kind);
      return !isRun || (ageMs < HARMLESS_MS && !later(({ phase }) => phase === 'applied'));
    }),
  );
  // The history of a plan outlives its executions.
  const plans = rows.filter(
    ({ kind, phase, namespace, name }) =>
      kind.kind === 'DRPlan' &&
      phase === 'Half reverted' &&
      !runs.some((run) => run.namespace === namespace && run.cells.Plan === name),
  );
  // The Overview shows only the first rows, so what has left effects comes first.
  const isHarmless = ({ summary }: Row): number => Number(summary?.hasEffects === false);
  return [...runs, ...plans].sort((a, b) => isHarmless(a) - isHarmless(b));
}

function isOpenFailure(
  { cells, summary }: Row,
  ageMs: number,
  later: (isWanted: (other: Row) => boolean) => boolean,
): boolean {
  const { isHandled = cells['Reverted-By'] !== undefined, hasEffects = true } = summary ?? {};
  if (isHandled || later((other) => other.cells.Operation === 'Execute' && other.cells.Phase === 'Succeeded'))
    return false;
  if (cells.Operation === 'Revert')
    return (
      !later((other) => other.cells.Target === cells.Target) &&
      (cells.Phase !== 'Succeeded' || ageMs < PARTIAL_REVERT_MS)
    );
  return hasEffects || (cells.Phase === 'Failed' && ageMs < HARMLESS_MS);
}
