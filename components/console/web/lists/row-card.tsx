import { useState, type ReactNode } from 'react';
import { Link } from 'wouter';
import { toMs } from '../../../../api/plan/report/page/format.js';
import type { ConsoleKind } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { useNow } from '../state/clock.js';
import { Card } from '../ui/layout.js';
import { Empty, Loading } from '../ui/states.js';
import { Status, Tag } from '../ui/status.js';
import { LongText } from '../ui/text.js';
import { formatElapsed, RelativeTime } from '../ui/time.js';
import type { Row } from './rows.js';
import type { CombinedRows } from './use-rows.js';

const FIRST_ROWS = 8;
const MORE_ROWS = 50;
const FIRST_WAITS = 3;
/** The cells that name what a row belongs to. */
const NAME_COLUMNS = ['Plan', 'Workspace'];
/** The age of these objects says nothing about what they are doing. */
const LONG_LIVED_KINDS = new Set(['DRPlan', 'DRPlacementControl']);

interface Props {
  title: string;
  rows: readonly Row[];
  lists: CombinedRows;
  /** The kinds that it could show. */
  kinds: readonly ConsoleKind[];
  /** Shown without rows, if all of those kinds were read. */
  empty: string;
}

/** A short list of objects of any kinds. */
export function RowCard({ title, rows, lists, kinds, empty }: Props): ReactNode {
  const t = useText();
  const [limit, setLimit] = useState(FIRST_ROWS);
  if (rows.length === 0) {
    const unread = lists.refused.filter(({ kind }) => kinds.includes(kind)).length;
    const text = unread === 0 ? empty : unread === kinds.length ? t.notKnown : t.noneAmongRead;
    return (
      <Card title={title}>
        {lists.loading.some((kind) => kinds.includes(kind)) ? <Loading /> : <Empty>{text}</Empty>}
      </Card>
    );
  }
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
  row: { kind, name, namespace, path, tone, phase, cells, created, badge, summary },
}: {
  row: Row;
}): ReactNode {
  const t = useText();
  const { waits = [], clock, cause, progress, ended } = summary ?? {};
  const facts = [
    t.kindName(kind.kind),
    ...(namespace === undefined ? [] : [`${t.namespace} ${namespace}`]),
    ...NAME_COLUMNS.flatMap((column) =>
      cells[column] === undefined ? [] : `${t.term(column)} ${cells[column]}`,
    ),
    ...(cells.progression === undefined ? [] : [t.phase(cells.progression)]),
    ...(progress ? [progress] : []),
  ];
  const notes = [
    ...waits.slice(0, FIRST_WAITS).map(({ message }) => message),
    ...(cause === undefined ? [] : [cause]),
    ...(cells['Effects-Hold'] === 'False' ? [cells.Effects] : []),
    ...(cells.Phase === 'Ready' && cells['Recovery-Ready'] === 'False' ? [cells.Readiness] : []),
  ];
  const time =
    kind.isTaskFlow || LONG_LIVED_KINDS.has(kind.kind) ? undefined : (cells.Next ?? ended ?? created);
  return (
    <li>
      <div>
        <Link href={path}>{name}</Link> <Tag text={badge} />
        <small>{facts.join(' · ')}</small>
        {notes.map((note, index) => (
          <p key={index}>
            <LongText text={note ?? ''} />
          </p>
        ))}
        {waits.length > FIRST_WAITS && <small>{t.more(waits.length - FIRST_WAITS)}</small>}
      </div>
      <div>
        <Status tone={tone} phase={phase} />
        <small>{time !== undefined && <RelativeTime at={time} />}</small>
        {clock?.deadline !== undefined && clock.measured === undefined && (
          <TimeLeft deadline={clock.deadline} />
        )}
      </div>
    </li>
  );
}

function TimeLeft({ deadline }: { deadline: string }): ReactNode {
  const t = useText();
  const leftMs = toMs(deadline) - useNow(1000);
  return (
    <strong className={leftMs < 0 ? 'time-left failure' : 'time-left'} role="timer">
      RTO: {(leftMs < 0 ? t.timeOver : t.timeLeft)(formatElapsed(Math.abs(leftMs)))}
    </strong>
  );
}
