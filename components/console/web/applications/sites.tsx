/** Whether each site answers, what runs there, and the way to leave it (O10.18). */
import { useState, type ReactNode } from 'react';
import { Link } from 'wouter';
import type { SiteSummary } from '../../../../api/plan/application/sites.js';
import { useText } from '../i18n/language.js';
import { useNamespace } from '../state/namespace.js';
import { Card } from '../ui/layout.js';
import { Status } from '../ui/status.js';
import { RelativeTime, Time } from '../ui/time.js';
import { GroupDialog, type GroupSubject } from './group-dialog.js';
import { groupPath } from './use-applications.js';

export function SiteState({ site: { answers } }: { site: SiteSummary }): ReactNode {
  const tone = answers === undefined ? 'idle' : answers ? 'success' : 'failure';
  return (
    <Status
      tone={tone}
      phase={answers === undefined ? 'Not checked' : answers ? 'Answering' : 'Not answering'}
      isBadge
    />
  );
}

export function SiteFacts({ site: { answers, since, checkedAt } }: { site: SiteSummary }): ReactNode {
  const t = useText();
  return (
    <p className="muted">
      {answers !== undefined && since !== undefined && (
        <>
          {t.since} <Time at={since} /> ·{' '}
        </>
      )}
      {checkedAt === undefined ? (
        t.noSurvey
      ) : (
        <>
          {t.checked} <RelativeTime at={checkedAt} />
        </>
      )}
    </p>
  );
}

export function Sites({ sites, isLive }: { sites: readonly SiteSummary[]; isLive: boolean }): ReactNode {
  const t = useText();
  const namespace = useNamespace();
  const [subject, setSubject] = useState<GroupSubject>();
  return (
    <div className="columns">
      {sites.map((site) => {
        const { name: from, answers, active, running } = site;
        return (
          <Card key={from} title={from} aside={<SiteState site={site} />}>
            <div className="site">
              <SiteFacts site={site} />
              <p>
                <strong>{t.activeHere(active)}</strong>
                {running > active && ` · ${t.alsoRunning(running - active)}`}
              </p>
              <div className="operations">
                <button
                  type="button"
                  className={answers === false && active > 0 ? 'primary' : undefined}
                  disabled={!isLive || answers === undefined || Math.max(active, running) === 0}
                  onClick={() => setSubject({ action: 'move', from, namespace, isSilent: answers === false })}
                >
                  {t.moveAllFrom(from)}
                </button>
                <button
                  type="button"
                  disabled={!isLive}
                  onClick={() => setSubject({ action: 'check', from, namespace })}
                >
                  {t.checkSite(from)}
                </button>
                <Link href={groupPath(from)}>{t.movesAwayFrom(from)}</Link>
              </div>
            </div>
          </Card>
        );
      })}
      {subject !== undefined && (
        <GroupDialog subject={subject} isLive={isLive} onClose={() => setSubject(undefined)} />
      )}
    </div>
  );
}
