import { useState, type ReactNode } from 'react';
import { Link } from 'wouter';
import { useText } from '../i18n/language.js';
import { Card } from '../ui/layout.js';
import { Empty, Loading } from '../ui/states.js';
import { Status } from '../ui/status.js';
import { RelativeTime } from '../ui/time.js';
import type { Row } from './rows.js';

const FIRST_ROWS = 8;
const MORE_ROWS = 50;
/** The cells that say most about a row, if it has them. Those with a name need their heading. */
const NAME_COLUMNS = ['Plan', 'Workspace'];
const STATE_COLUMNS = ['Run-Mode', 'Waiting', 'progression'];
/** The age of these objects says nothing about what they are doing. */
const LONG_LIVED_KINDS = new Set(['DRPlan', 'DRPlacementControl']);

interface Props {
  title: string;
  rows: readonly Row[];
  isLoading: boolean;
  /** Shown without rows. */
  empty: string;
}

/** A short list of objects of any kinds. */
export function RowCard({ title, rows, isLoading, empty }: Props): ReactNode {
  const t = useText();
  const [limit, setLimit] = useState(FIRST_ROWS);
  if (rows.length === 0) return <Card title={title}>{isLoading ? <Loading /> : <Empty>{empty}</Empty>}</Card>;
  return (
    <Card title={title} aside={<span className="count">{rows.length}</span>}>
      <ul className="rows">
        {rows.slice(0, limit).map((row) => (
          <RowItem key={row.uid} row={row} />
        ))}
        {rows.length > limit && (
          <li>
            <button type="button" className="link" onClick={() => setLimit(limit + MORE_ROWS)}>
              {t.more(rows.length - limit)}
            </button>
          </li>
        )}
      </ul>
    </Card>
  );
}

function RowItem({
  row: { kind, name, namespace, path, tone, phase, cells, created },
}: {
  row: Row;
}): ReactNode {
  const t = useText();
  const summary = [
    kind.kind,
    ...(namespace === undefined ? [] : [`${t.namespace} ${namespace}`]),
    ...NAME_COLUMNS.flatMap((column) =>
      cells[column] === undefined ? [] : `${t.term(column)} ${cells[column]}`,
    ),
    ...STATE_COLUMNS.flatMap((column) => cells[column] ?? []).map(t.term),
    // It counts failed actions too, so it would make a run that waits after a failure look complete.
    ...(tone === 'running' && cells.Progress !== undefined ? [cells.Progress] : []),
  ];
  const time = kind.isTaskFlow || LONG_LIVED_KINDS.has(kind.kind) ? undefined : (cells.Next ?? created);
  return (
    <li>
      <div>
        <Link href={path}>{name}</Link>
        <small>{summary.join(' · ')}</small>
      </div>
      <div>
        <Status tone={tone} phase={phase} />
        <small>{time !== undefined && <RelativeTime at={time} />}</small>
      </div>
    </li>
  );
}
