/** For each application its site, whether it can move, and the age of its data. Problems come first (O10.18). */
import { useMemo, type ReactNode } from 'react';
import { Link } from 'wouter';
import { parseDuration } from '../../../../api/core/duration.js';
import type { Tone } from '../../../../api/core/view/model.js';
import {
  isRecent,
  type ApplicationSummary,
  type SiteSummary,
} from '../../../../api/plan/application/sites.js';
import { formatGoDuration, toMs } from '../../../../api/plan/report/page/format.js';
import { useText } from '../i18n/language.js';
import { compare } from '../lists/rows.js';
import { WindowedTable } from '../lists/windowed-table.js';
import { Card } from '../ui/layout.js';
import { useQueryValue } from '../ui/query.js';
import { Status, StatusIcon } from '../ui/status.js';
import { formatElapsed, RelativeTime } from '../ui/time.js';
import { applicationPath } from './use-applications.js';

const TONES: readonly Tone[] = ['failure', 'warning', 'waiting', 'running', 'idle', 'success'];

/** The age at the survey is what the RPO is judged by, so that the time between two surveys misses no objective. */
const measureAge = ({ data, surveyedAt }: ApplicationSummary): number =>
  toMs(surveyedAt) - toMs(data?.lastSync);

/** A bridge that has stopped cannot mark its own results as old. */
const withAge = (one: ApplicationSummary, now: number): ApplicationSummary =>
  one.surveyedAt === undefined || isRecent(one.surveyedAt, now)
    ? one
    : { ...one, headline: 'Not checked', tone: 'warning' };

/** One application's survey finds a site silent minutes before those of the others do. */
function withOutage(one: ApplicationSummary, silent: readonly string[]): ApplicationSummary {
  const lost = one.sites.filter(({ name }) => silent.includes(name));
  if (one.tone !== 'success' || lost.length === 0) return one;
  if (lost.length > 1) return { ...one, headline: 'Cannot move', tone: 'failure' };
  return lost[0]?.name === one.activeSite
    ? { ...one, headline: 'Can move in an emergency', tone: 'failure' }
    : { ...one, headline: 'No standby', tone: 'warning' };
}

export function ApplicationTable({
  all,
  sites,
  now,
}: {
  all: readonly ApplicationSummary[];
  sites: readonly SiteSummary[];
  now: number;
}): ReactNode {
  const t = useText();
  const [filter, setFilter] = useQueryValue('filter');
  const minute = Math.floor(now / 60_000);
  const rows = useMemo(() => {
    const words = filter.toLowerCase().split(/\s+/);
    const silent = sites.flatMap(({ name, answers }) => (answers === false ? name : []));
    return all
      .map((one) => withOutage(withAge(one, minute * 60_000), silent))
      .filter(({ name, namespace, activeSite, headline }) => {
        const text = `${name} ${namespace} ${activeSite} ${t.phase(headline)}`.toLowerCase();
        return words.every((word) => text.includes(word));
      })
      .sort(
        (a, b) =>
          TONES.indexOf(a.tone) - TONES.indexOf(b.tone) ||
          Number(!a.message) - Number(!b.message) ||
          compare(a.name, b.name),
      );
  }, [all, sites, filter, minute, t]);
  return (
    <Card title={t.kindTitle('DRApplication')}>
      <WindowedTable
        className="short"
        {...{ rows, filter, setFilter, total: all.length }}
        headings={[
          t.name,
          t.term('State'),
          t.term('Active site'),
          t.dataAge,
          t.checked,
          t.namespace,
          t.message,
        ]}
        keyOf={({ namespace, name }) => `${namespace}/${name}`}
        render={(one) => (
          <>
            <td>
              <Link href={applicationPath(one)}>{one.name}</Link>
            </td>
            <td>
              <Status tone={one.tone} phase={one.headline} />
            </td>
            <td>{one.activeSite ?? t.term('Unknown')}</td>
            <td>
              <DataAge application={one} />
            </td>
            <td className="muted">{one.surveyedAt !== undefined && <RelativeTime at={one.surveyedAt} />}</td>
            <td>{one.namespace}</td>
            <td className="note" title={one.message}>
              {one.message}
            </td>
          </>
        )}
      />
    </Card>
  );
}

function DataAge({ application }: { application: ApplicationSummary }): ReactNode {
  const t = useText();
  if (application.data === undefined) return <span className="muted">{t.noData}</span>;
  const { rpo } = application.data;
  const ms = measureAge(application);
  const isMet = ms <= (parseDuration(rpo ?? '') ?? NaN);
  return (
    <span className="status">
      {rpo !== undefined && (
        <StatusIcon
          tone={isMet ? 'success' : 'warning'}
          label={t.term(isMet ? 'Met' : Number.isNaN(ms) ? 'Unknown' : 'Missed')}
        />
      )}
      <span>
        {Number.isNaN(ms) ? t.term('Unknown') : formatElapsed(ms)}
        {rpo !== undefined && <span className="muted"> · RPO {formatGoDuration(rpo)}</span>}
      </span>
    </span>
  );
}
