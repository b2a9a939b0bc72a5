/** The moves of all applications away from one site: failures first, then what waits for approval, then progress (O10.19). */
import { useMemo, useState, type ReactNode } from 'react';
import { Link } from 'wouter';
import { consolePath } from '../../../../api/core/console-path.js';
import { groupBy } from '../../../../api/core/group-by.js';
import type { Tone } from '../../../../api/core/view/model.js';
import { summarizeSites } from '../../../../api/plan/application/sites.js';
import type { GroupRow } from '../../protocol.js';
import { GroupDialog, type GroupSubject } from '../applications/group-dialog.js';
import { Names } from '../applications/names.js';
import { SiteFacts, SiteState } from '../applications/sites.js';
import { APPLICATIONS, applicationPath, useApplications } from '../applications/use-applications.js';
import { useText } from '../i18n/language.js';
import { Totals } from '../lists/totals.js';
import { ListRefusal } from '../lists/refusal.js';
import { compare } from '../lists/rows.js';
import { WindowedTable } from '../lists/windowed-table.js';
import { useNow } from '../state/clock.js';
import { useLive } from '../state/live.js';
import { useNamespace } from '../state/namespace.js';
import { Card, PageTitle } from '../ui/layout.js';
import { useQueryValue } from '../ui/query.js';
import { Empty, Loading, Notice } from '../ui/states.js';
import { Status, StatusIcon } from '../ui/status.js';

/** In the order of the table. */
const STAGES = new Map<GroupRow['stage'], Tone>([
  ['failed', 'failure'],
  ['cancelled', 'warning'],
  ['waiting', 'waiting'],
  ['running', 'running'],
  ['not started', 'idle'],
  ['moved', 'success'],
]);
const ORDER = [...STAGES.keys()];
const MAX_NOTICES = 3;

const runPath = ({ namespace, run = '' }: GroupRow): string =>
  consolePath({ group: APPLICATIONS.group, plural: 'drplanexecutions', namespace, name: run });

export function GroupPage({ from }: { from: string }): ReactNode {
  const t = useText();
  const namespace = useNamespace();
  const live = useLive({ ...APPLICATIONS, type: 'group', namespace, name: from });
  const site = summarizeSites(useApplications(namespace).all, useNow(60_000)).find(
    ({ name }) => name === from,
  );
  const [subject, setSubject] = useState<GroupSubject>();
  const state = live.status === 'ready' ? live.state : undefined;
  const rows = useMemo(
    () =>
      Object.values(state?.rows ?? {}).sort(
        (a, b) => ORDER.indexOf(a.stage) - ORDER.indexOf(b.stage) || compare(a.name, b.name),
      ),
    [state],
  );
  const count = (...stages: GroupRow['stage'][]): number =>
    rows.filter(({ stage }) => stages.includes(stage)).length;
  const isLive = live.outage === undefined;
  const button = (label: string, request: Omit<GroupSubject, 'from'>, isPrimary = false): ReactNode => (
    <button
      type="button"
      className={isPrimary ? 'primary' : undefined}
      disabled={!isLive}
      onClick={() => setSubject({ ...request, from, namespace })}
    >
      {label}
    </button>
  );
  const unstopped = rows.filter(({ owes }) => owes === true);
  const owing = unstopped.filter(({ stage }) => stage === 'moved').length;
  // A move that is under way needs no warning while its old site is down.
  const unfinished = unstopped.filter(({ stage }) =>
    site?.answers === false ? stage === 'failed' || stage === 'cancelled' : stage !== 'moved',
  );
  const approvals = groupBy(
    rows.flatMap(({ approvals = [] }) => [...new Set(approvals)]),
    (stage) => stage,
  );
  return (
    <>
      <div>
        <PageTitle title={t.movesAwayFrom(from)}>
          {site !== undefined && <SiteState site={site} />}
          <div className="operations">
            {count('failed', 'cancelled', 'not started') > 0 &&
              button(t.moveRest, {
                action: 'move',
                isSilent: site?.answers === false,
                hasUnfinished: count('failed', 'cancelled') > 0,
              })}
            {count('running', 'waiting') > 0 && button(t.cancelAll, { action: 'cancel' })}
          </div>
        </PageTitle>
        {site !== undefined && <SiteFacts site={site} />}
      </div>
      {live.status === 'refused' && <ListRefusal key={namespace} problem={live.problem} />}
      {live.status === 'loading' && <Loading />}
      {state !== undefined && rows.length === 0 && <Empty>{t.noSuchSite(from)}</Empty>}
      {rows.length > 0 && (
        <>
          <p className="sentence" role="status">
            {t.movedOf(count('moved'), rows.length, from)} {owing > 0 && t.stopsOwed(owing, from)}
          </p>
          {unfinished.length > 0 && (
            <Notice tone={site?.answers === false ? 'warning' : 'failure'}>
              <Names applications={unfinished} />
              <p>{t.notStoppedUntilFinished(from)}</p>
            </Notice>
          )}
          <Failures rows={rows.filter(({ stage }) => stage === 'failed')} />
          {[...approvals].map(([stage, { length }]) => (
            <section key={stage} className="decision waiting">
              <div>
                <h2>
                  <StatusIcon tone="waiting" /> {t.decisionNeeded}
                </h2>
                <p className="sentence">{t.awaitApproval(length, stage)}</p>
              </div>
              <div className="operations">
                {button(t.approveAll, { action: 'approve', stage: stage || undefined }, true)}
              </div>
            </section>
          ))}
          <Card title={t.progress}>
            <Totals
              share={count('moved') / rows.length}
              counts={[...STAGES].map(([stage, tone]) => [count(stage), t.groupStages[stage], tone])}
            />
            <GroupTable rows={rows} />
          </Card>
        </>
      )}
      {subject !== undefined && (
        <GroupDialog subject={subject} isLive={isLive} onClose={() => setSubject(undefined)} />
      )}
    </>
  );
}

function Failures({ rows }: { rows: readonly GroupRow[] }): ReactNode {
  const t = useText();
  return (
    rows.length > 0 && (
      <Notice tone="failure">
        {rows.slice(0, MAX_NOTICES).map((row) => (
          <p key={runPath(row)}>
            <Link href={runPath(row)} className="in-text">
              <strong>{row.name}</strong>
            </Link>
            : {row.message}
          </p>
        ))}
        {rows.length > MAX_NOTICES && <p>{t.more(rows.length - MAX_NOTICES)}</p>}
      </Notice>
    )
  );
}

function GroupTable({ rows }: { rows: readonly GroupRow[] }): ReactNode {
  const t = useText();
  const [filter, setFilter] = useQueryValue('filter');
  const shown = rows.filter(({ name, namespace, stage }) =>
    `${name} ${namespace} ${t.groupStages[stage]}`.includes(filter.trim().toLowerCase()),
  );
  return (
    <WindowedTable
      {...{ rows: shown, total: rows.length, filter, setFilter }}
      headings={[t.name, t.term('State'), t.term('Stage'), t.term('Execution'), t.namespace, t.message]}
      keyOf={({ namespace, name }) => `${namespace}/${name}`}
      render={(row) => (
        <>
          <td>
            <Link href={applicationPath(row)}>{row.name}</Link>
          </td>
          <td>
            <Status
              tone={STAGES.get(row.stage) ?? 'idle'}
              phase={t.groupStages[row.stage].replace(/^./, (first) => first.toUpperCase())}
            />
          </td>
          <td>{row.step}</td>
          <td>{row.run !== undefined && <Link href={runPath(row)}>{row.run}</Link>}</td>
          <td>{row.namespace}</td>
          <td className="note" title={row.message}>
            {row.message ?? (row.owes === true && t.stopOwed)}
          </td>
        </>
      )}
    />
  );
}
