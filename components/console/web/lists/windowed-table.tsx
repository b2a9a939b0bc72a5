import type { ReactNode } from 'react';
import { useText } from '../i18n/language.js';
import { Empty } from '../ui/states.js';
import { useWindowed } from '../ui/windowed.js';

/** As in the style sheet. */
const ROW_HEIGHT = 44;

interface Props<Row> {
  /** Those that match the filter, of `total`. */
  rows: readonly Row[];
  total: number;
  filter: string;
  setFilter: (filter: string) => void;
  headings: readonly string[];
  keyOf: (row: Row) => string;
  /** Returns the cells. */
  render: (row: Row) => ReactNode;
  className?: string;
}

/** A table with a filter, which stays fast with thousands of rows. */
export function WindowedTable<Row>({
  rows,
  total,
  filter,
  setFilter,
  headings,
  keyOf,
  render,
  className = '',
}: Props<Row>): ReactNode {
  const t = useText();
  const { setScroller, visible, before, after } = useWindowed(rows, ROW_HEIGHT);
  return (
    <>
      <div className="toolbar">
        <input
          type="search"
          aria-label={t.filter}
          placeholder={t.filter}
          value={filter}
          onChange={({ target }) => setFilter(target.value)}
        />
        <span className="muted">{t.rowCount(rows.length, total)}</span>
      </div>
      <div className={`scroll list ${className}`} ref={setScroller}>
        <table aria-rowcount={rows.length + 1}>
          <thead>
            <tr>
              {headings.map((heading, index) => (
                <th key={index}>{heading}</th>
              ))}
            </tr>
          </thead>
          <tbody>
            <tr aria-hidden style={{ height: before }} />
            {visible.map(([row, index]) => (
              <tr key={keyOf(row)} aria-rowindex={index + 2}>
                {render(row)}
              </tr>
            ))}
            <tr aria-hidden style={{ height: after }} />
          </tbody>
        </table>
        {rows.length === 0 && <Empty title={t.noMatch} />}
      </div>
    </>
  );
}
