/** Derives the state of an object from its printer columns, so that lists need not read whole objects (O10.5). */
import { consolePath } from '../../../../api/core/console-path.js';
import type { Tone } from '../../../../api/core/view/model.js';
import { describeLastRun } from '../../../../api/plan/view/last-run-words.js';
import { HOLDS } from '../../../../api/task-flow/holds.js';
import type { ConsoleKind, ListRow, ListState, RunSummary } from '../../protocol.js';

export interface Row extends ListRow {
  kind: ConsoleKind;
  uid: string;
  path: string;
  phase: string;
  tone: Tone;
  badge: string | undefined;
  summary: RunSummary | undefined;
}

const PHASE_COLUMNS = ['phase', 'currentstate', 'status', 'state', 'active', 'ready', 'validated'];

export const findPhaseColumn = ({ columns }: Pick<ListState, 'columns'>): string | undefined =>
  PHASE_COLUMNS.flatMap((wanted) => columns.filter(({ name }) => name.toLowerCase() === wanted))[0]?.name;

/** The first match decides. An unknown phase is neutral. */
const TONES: readonly (readonly [RegExp, Tone])[] = [
  [/^(apply_pending|WaitForUser|needs_reconcile)$/, 'waiting'],
  [
    /^(Succeeded|Ready|Executed|Completed|Deployed|FailedOver|Relocated|Available|True|applied|planned_and_finished|success)$/,
    'success',
  ],
  [/fail(ed)?$|^(Invalid|errored|apply_unknown)$/i, 'failure'],
  [/^(cancell?ed|discarded|False|partial.*)$/i, 'warning'],
  [/^pending$/i, 'idle'],
  [/ing\b|^FailingOver$/i, 'running'],
];

function toneOf({ isTaskFlow }: ConsoleKind, phase: string, cells: ListRow['cells']): Tone {
  if (cells.Waiting !== undefined || cells.stuck === 'True') return 'waiting';
  if (isTaskFlow && HOLDS.has(cells.Reason ?? '')) return 'waiting';
  if (phase === 'Ready' && cells['Recovery-Ready'] === 'False')
    return cells['Emergency-Ready'] === 'True' ? 'warning' : 'failure';
  if (cells['Effects-Hold'] === 'False') return 'warning';
  // Operators use this word for an object at rest, and name the flow while one runs.
  if (isTaskFlow && phase === 'running') return 'success';
  return (
    TONES.find(([pattern]) => pattern.test(phase))?.[1] ?? (isTaskFlow && phase !== '' ? 'running' : 'idle')
  );
}

function describePhase(column: string | undefined, cells: ListRow['cells']): string {
  const value = cells[column ?? ''] ?? '';
  if (cells.Waiting !== undefined) return 'Waiting';
  if (value === 'Ready' && cells['Recovery-Ready'] === 'False')
    return cells['Emergency-Ready'] === 'True' ? 'Ready only for an emergency' : 'Not ready for a recovery';
  if (value === 'True') return column ?? '';
  return value === 'False' ? `Not ${column?.toLowerCase()}` : value;
}

/** A green Ready or Succeeded must not hide a failed last run or a revert that has left something. */
function describeAftermath(
  { kind }: ConsoleKind,
  cells: ListRow['cells'],
  tone: Tone,
): Pick<Row, 'phase' | 'tone'> | undefined {
  const last =
    kind === 'DRPlan' && tone === 'success'
      ? describeLastRun({ operationType: cells['Newest-Operation'], phase: cells['Newest-Phase'] })
      : cells.Operation === 'Revert'
        ? describeLastRun({
            operationType: 'Revert',
            phase: cells.Phase,
            fullyReverted: cells['Fully-Reverted'],
          })
        : undefined;
  // A list of executions shows their own phases, which are what its filter and kubectl know.
  const keepsPhase = kind !== 'DRPlan' && cells.Phase !== 'Succeeded';
  return last && { phase: keepsPhase ? (cells.Phase ?? '') : last.headline, tone: last.tone };
}

function findBadge({ kind }: ConsoleKind, cells: ListRow['cells']): string | undefined {
  if (kind !== 'DRPlanExecution') return undefined;
  return cells.Operation === 'Revert'
    ? 'Revert'
    : cells['Run-Mode'] === 'Planned'
      ? undefined
      : cells['Run-Mode'];
}

/** Newest first. */
export function toRows(
  kind: ConsoleKind,
  state: ListState,
  summaries: Record<string, RunSummary> = {},
): Row[] {
  const column = findPhaseColumn(state);
  return Object.entries(state.rows)
    .map(([uid, row]) => {
      const tone = toneOf(kind, row.cells[column ?? ''] ?? '', row.cells);
      return {
        ...row,
        kind,
        uid,
        path: consolePath({ ...kind, ...row }),
        phase: describePhase(column, row.cells),
        tone,
        ...describeAftermath(kind, row.cells, tone),
        badge: findBadge(kind, row.cells),
        summary: summaries[uid],
      };
    })
    .sort((a, b) => compare(b.created ?? '', a.created ?? '') || compare(a.name, b.name));
}

export const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

export const listPath = ({ group, plural }: ConsoleKind): string => `/lists/${group}/${plural}`;
