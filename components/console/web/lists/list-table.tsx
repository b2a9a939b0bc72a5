import { useMemo, type ReactNode } from 'react';
import { Link } from 'wouter';
import type { ConsoleKind, ListState } from '../../protocol.js';
import type { Dictionary } from '../i18n/english.js';
import { useText } from '../i18n/language.js';
import { useQueryValue } from '../ui/query.js';
import { Empty } from '../ui/states.js';
import { describeStatus, Status, Tag } from '../ui/status.js';
import { LongText } from '../ui/text.js';
import { RelativeTime } from '../ui/time.js';
import { findPhaseColumn, toRows, type Row } from './rows.js';
import { WindowedTable } from './windowed-table.js';

/** The columns of `-o wide` that are worth their width here. */
const WIDE_COLUMNS = new Set(['Run-Mode', 'Waiting', 'Recovery-Ready', 'progression']);
/** The badge of an execution shows these. */
const BADGE_COLUMNS = new Set(['Operation', 'Run-Mode']);

interface Props {
  kind: ConsoleKind;
  state: ListState;
  showsNamespace: boolean;
  /** Shows only the rows that have this value in this column. */
  where?: { column: string; value: string };
}

export function ListTable({ kind, state, showsNamespace, where }: Props): ReactNode {
  const t = useText();
  const [filter, setFilter] = useQueryValue('filter');
  const listed = useMemo(() => toRows(kind, state), [kind, state]);
  const all = useMemo(
    () => listed.filter(({ cells }) => where === undefined || cells[where.column] === where.value),
    [listed, where],
  );
  // Matching translates every row, which is too much for each step of a scroll.
  const rows = useMemo(() => all.filter((row) => matches(t, row, filter)), [all, t, filter]);
  if (all.length === 0) return <Empty title={t.emptyList}>{t.emptyListHint(kind.kind)}</Empty>;
  const phaseColumn = findPhaseColumn(state);
  const columns = state.columns
    .filter(
      ({ name, isWide }) =>
        (!isWide || WIDE_COLUMNS.has(name)) &&
        name !== phaseColumn &&
        name !== where?.column &&
        !(kind.kind === 'DRPlanExecution' && BADGE_COLUMNS.has(name)),
    )
    .map(({ name }) => name)
    .filter((name) => all.some(({ cells }) => cells[name] !== undefined));
  const headings = [
    t.name,
    ...(phaseColumn === undefined ? [] : [t.term('Status')]),
    ...(showsNamespace ? [t.namespace] : []),
    ...columns.map((name) => t.column(kind.kind, name)),
    t.created,
  ];
  return (
    <WindowedTable
      {...{ rows, filter, setFilter, headings }}
      total={all.length}
      keyOf={({ uid }) => uid}
      render={(row) => (
        <>
          <td>
            <Link href={row.path} title={row.name}>
              {row.name}
            </Link>{' '}
            <Tag text={row.badge} />
          </td>
          {phaseColumn !== undefined && (
            <td>
              <Status tone={row.tone} phase={row.phase} />
            </td>
          )}
          {showsNamespace && <td>{row.namespace}</td>}
          {columns.map((name) => (
            <td key={name} title={row.cells[name]}>
              <LongText text={describeCell(t, name, row.cells[name])} />
            </td>
          ))}
          <td className="muted">{row.created !== undefined && <RelativeTime at={row.created} />}</td>
        </>
      )}
    />
  );
}

/** A printer column shows a condition as its status or its reason. */
function describeCell(t: Dictionary, column: string, text = ''): string {
  if (column === 'Reason') return t.phase(text);
  return text === 'True' || text === 'False' ? t.term(text) : text;
}

/** Finds a row by the words on the page, and by the values that `kubectl get` shows. */
function matches(
  t: Dictionary,
  { name, namespace, phase, tone, badge = '', cells }: Row,
  filter: string,
): boolean {
  if (filter === '') return true;
  const values = Object.entries(cells).flatMap(([column, value]) => [value, describeCell(t, column, value)]);
  const text = [name, namespace, phase, describeStatus(t, tone, phase), t.term(badge), ...values]
    .join(' ')
    .toLowerCase();
  return filter
    .toLowerCase()
    .split(/\s+/)
    .every((word) => text.includes(word));
}
