/** The tabs that are tables. */
import type { ReactNode } from 'react';
import type { AuditEntry, ViewTable } from '../../../../api/core/view/model.js';
import { useText } from '../i18n/language.js';
import { compare } from '../lists/rows.js';
import { useLive } from '../state/live.js';
import { Card, Table } from '../ui/layout.js';
import { Empty, WhenReady } from '../ui/states.js';
import { Status, StatusIcon } from '../ui/status.js';
import { ExternalLink, LongText, ObjectLink } from '../ui/text.js';
import { Time } from '../ui/time.js';
import { useObject } from './context.js';

export function ViewTablePanel({ table: { title, columns, rows, note } }: { table: ViewTable }): ReactNode {
  const t = useText();
  const { address } = useObject();
  const cells = rows.map(({ cells: [first = '', ...rest], tone, link, url = '' }) => [
    <span key="first" className="status">
      {tone !== undefined && <StatusIcon tone={tone} label={t.tones[tone]} />}
      {link === undefined ? (
        <ExternalLink url={url}>
          <LongText text={first} />
        </ExternalLink>
      ) : (
        <ObjectLink link={link} from={address} />
      )}
    </span>,
    ...rest.map((text, index) => <LongText key={index} text={text} />),
  ]);
  return (
    <Card>
      {rows.length === 0 ? (
        <Empty>{t.noRows}</Empty>
      ) : (
        <Table label={t.term(title)} columns={columns.map(t.term)} rows={cells} />
      )}
      {note !== undefined && <p className="footnote">{note}</p>}
    </Card>
  );
}

/** The sites of an application. All but their names and addresses are Drover's own words. */
export function SideBySide({ table: { title, columns, rows } }: { table: ViewTable }): ReactNode {
  const t = useText();
  const cells = rows.map((row) =>
    row.cells.map((text, index) => <LongText key={index} text={t.term(text)} />),
  );
  return (
    <div className="card side-by-side">
      <Table label={t.term(title)} columns={[t.term(columns[0] ?? ''), ...columns.slice(1)]} rows={cells} />
    </div>
  );
}

export const describeOutcome = ({ refusal, message }: AuditEntry): string =>
  [refusal, message].filter(Boolean).join(': ');

export function AuditTrail(): ReactNode {
  const t = useText();
  const { audit, steps } = useObject().view;
  const names = new Map(steps.map(({ id, name }) => [id, name]));
  const rows = audit.map((entry) => [
    entry.time !== undefined && <Time at={entry.time} />,
    <>
      {entry.user} {!entry.verified && <Status tone="warning" phase={t.unverified} />}
    </>,
    <>
      <strong>{entry.verb}</strong> {names.get(entry.step ?? '') ?? entry.step}{' '}
      {entry.params !== undefined && (
        <code>
          <LongText text={JSON.stringify(entry.params)} />
        </code>
      )}
    </>,
    <LongText key="comment" text={entry.comment ?? ''} />,
    <>
      <Status tone={entry.result === 'Applied' ? 'success' : 'failure'} phase={entry.result} />{' '}
      <LongText text={describeOutcome(entry)} />
    </>,
  ]);
  return (
    <Card>
      {rows.length === 0 ? (
        <Empty>{t.noAudit}</Empty>
      ) : (
        <Table
          label={t.audit}
          columns={[t.time, t.user, t.request, t.term('reason'), t.result]}
          rows={rows}
        />
      )}
    </Card>
  );
}

export function Events(): ReactNode {
  const t = useText();
  const { address, view } = useObject();
  return (
    <Card>
      <WhenReady live={useLive({ ...address, type: 'events' })}>
        {(state) => {
          const rows = Object.values(state.rows)
            .filter(({ regarding = view.uid }) => regarding === view.uid)
            .sort((a, b) => compare(b.time ?? '', a.time ?? ''))
            .map(({ time, type, reason, message, count }) => [
              time !== undefined && <Time at={time} />,
              <>
                {type === 'Warning' ? <Status tone="warning" phase={reason} /> : reason}{' '}
                {count > 1 && <span className="count">×{count}</span>}
              </>,
              <LongText key="message" text={message} />,
            ]);
          return rows.length === 0 ? (
            <Empty>{t.noEvents}</Empty>
          ) : (
            <Table label={t.events} columns={[t.time, t.term('reason'), t.message]} rows={rows} />
          );
        }}
      </WhenReady>
    </Card>
  );
}
