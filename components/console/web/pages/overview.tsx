import type { ReactNode } from 'react';
import { Link } from 'wouter';
import { summarizeSites } from '../../../../api/plan/application/sites.js';
import { toMs } from '../../../../api/plan/report/page/format.js';
import type { ConsoleKind } from '../../protocol.js';
import { ApplicationTable } from '../applications/application-table.js';
import { Sites } from '../applications/sites.js';
import { useApplications } from '../applications/use-applications.js';
import { useText } from '../i18n/language.js';
import { Evacuations } from '../lists/evacuations.js';
import { selectFailures } from '../lists/failures.js';
import { WhenListed } from '../lists/refusal.js';
import { RowCard } from '../lists/row-card.js';
import { compare, type Row } from '../lists/rows.js';
import { listTopic, useCombinedRows } from '../lists/use-rows.js';
import { useNow } from '../state/clock.js';
import { useLiveTopics } from '../state/live.js';
import { useNamespace } from '../state/namespace.js';
import { useSession } from '../state/session.js';
import { PageTitle } from '../ui/layout.js';
import { Loading, Notice, ProblemNotice } from '../ui/states.js';
import { formatElapsed } from '../ui/time.js';

const RUN_KINDS = ['DRPlanExecution', 'TerraformRun', 'DRPlacementControl', 'ManagedClusterMigration'];

const isRun = (kind: ConsoleKind): boolean => kind.isTaskFlow || RUN_KINDS.includes(kind.kind);
const isPlan = ({ kind }: ConsoleKind): boolean => kind === 'DRPlan';
const isLive = ({ tone, phase }: Row): boolean => tone === 'running' || /^pending$/i.test(phase);
const isNotReady = ({ cells }: Row): boolean =>
  cells.Phase === 'Invalid' || (cells.Phase === 'Ready' && cells['Recovery-Ready'] === 'False');
const isScheduledDrill = ({ cells }: Row): boolean =>
  cells['Run-Mode'] === 'Drill' && cells.Next !== undefined;

export function OverviewPage(): ReactNode {
  const t = useText();
  const kinds = useSession().kinds.filter(({ kind, isTaskFlow, isRescue }) =>
    isTaskFlow ? !isRescue : [...RUN_KINDS, 'DRPlan', 'DRTrigger'].includes(kind),
  );
  const lists = useCombinedRows(kinds);
  const { rows } = lists;
  const { live, all: applications } = useApplications(useNamespace());
  const now = useNow(60_000);
  const sites = summarizeSites(applications, now);
  const card = (
    title: string,
    empty: string,
    shows: (kind: ConsoleKind) => boolean,
    own: Row[],
  ): ReactNode => <RowCard {...{ title, empty, lists }} kinds={kinds.filter(shows)} rows={own} />;
  const drills = rows
    .filter(isScheduledDrill)
    .sort((a, b) => compare(a.cells.Next ?? '', b.cells.Next ?? ''));
  const notInEffect = rows.filter(({ cells }) => cells['Effects-Hold'] === 'False');
  return (
    <>
      <PageTitle title={t.overview} />
      <SiteNotice plans={kinds.filter(isPlan)} />
      {live?.status === 'loading' && <Loading />}
      {live?.status === 'refused' && live.problem.reason !== 'Forbidden' && (
        <ProblemNotice problem={live.problem} />
      )}
      {applications.length > 0 && (
        <>
          <Sites sites={sites} isLive={live?.outage === undefined} />
          <ApplicationTable all={applications} sites={sites} now={now} />
        </>
      )}
      <WhenListed lists={lists}>
        <SilentTargets rows={rows} />
        <div className="columns">
          {card(t.failures, t.noFailures, isRun, selectFailures(rows, now))}
          {card(
            t.waitingForPeople,
            t.nothingWaits,
            isRun,
            rows.filter(({ tone }) => tone === 'waiting'),
          )}
        </div>
        {notInEffect.length > 0 && card(t.notInEffect, '', isPlan, notInEffect)}
        <Evacuations kinds={kinds} />
        {card(
          t.inProgress,
          t.nothingRuns,
          isRun,
          rows.filter((row) => isRun(row.kind) && isLive(row)),
        )}
        <div className="columns">
          {card(
            t.notReady,
            applications.length > 0 ? t.otherPlansReady : t.allReady,
            isPlan,
            rows.filter((row) => isPlan(row.kind) && isNotReady(row)),
          )}
          {card(t.nextDrills, t.noDrills, ({ kind }) => kind === 'DRTrigger', drills)}
        </div>
      </WhenListed>
    </>
  );
}

function SiteNotice({ plans }: { plans: readonly ConsoleKind[] }): ReactNode {
  const t = useText();
  const [live] = useLiveTopics<'site'>(
    plans.map((kind) => ({ ...listTopic(kind, undefined), type: 'site' })),
  );
  if (live?.status === 'refused')
    return (
      <p className="muted">
        {t.siteUnknown} {live.problem.message}
      </p>
    );
  const { isStandby = false, problem } = live?.status === 'ready' ? live.state : {};
  return (
    <>
      {isStandby && (
        <Notice tone="waiting">
          <strong>{t.standby}</strong> {t.standbyHint} <code>drover takeover</code>
        </Notice>
      )}
      {problem !== undefined && (
        <Notice tone="warning">
          <strong>{t.backupProblem}</strong> {problem}
        </Notice>
      )}
    </>
  );
}

const MAX_LINKED_RUNS = 5;

function SilentTargets({ rows }: { rows: readonly Row[] }): ReactNode {
  const t = useText();
  const all = rows.flatMap((row) => (row.summary?.unreachable ?? []).map((one) => ({ ...one, row })));
  const now = useNow(all.length === 0 ? undefined : 1000);
  return [...new Set(all.map(({ target }) => target))].map((target) => {
    const own = all.filter((one) => one.target === target);
    return (
      <Notice key={target} tone="failure">
        <strong>
          {t.silent(target, formatElapsed(now - Math.min(...own.map(({ since }) => toMs(since)))))}
        </strong>
        <span className="urls">
          {own.slice(0, MAX_LINKED_RUNS).map(({ row }) => (
            <Link key={row.uid} href={row.path}>
              {row.name}
            </Link>
          ))}
          {own.length > MAX_LINKED_RUNS && t.more(own.length - MAX_LINKED_RUNS)}
        </span>
      </Notice>
    );
  });
}
