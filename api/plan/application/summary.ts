/** What an operator asks first about an application: where it runs, whether it can move, and what that would lose (O10.18). */
import type { Tone } from '../../core/view/model.js';
import { findViewedCondition } from '../../core/view/parts.js';
import { findOtherSite, findSiteState } from './moves.js';
import type { DRApplication, SiteGap } from './schema.js';
import type { ApplicationSummary } from './sites.js';

type State = Pick<ApplicationSummary, 'headline' | 'tone' | 'message'>;

/** The reasons of the condition Ready that say more than "not ready". */
const HEADLINES: Readonly<Record<string, readonly [string, Tone]>> = {
  ChecksPassed: ['Can move', 'success'],
  Moving: ['Moving', 'running'],
  NotEvaluated: ['Not checked', 'idle'],
  Stale: ['Not checked', 'warning'],
  RPOUnknown: ['Data age unknown', 'warning'],
  RPOMissed: ['Data too old', 'warning'],
  RunsOnBoth: ['Runs at both sites', 'failure'],
  RunsNowhere: ['Runs nowhere', 'failure'],
  MoveUnfinished: ['Move unfinished', 'failure'],
};

/** A silent site is a gap too, but one that the state of that site already shows. */
export const listLastingGaps = (application: DRApplication): SiteGap[] =>
  (application.status?.gaps ?? []).filter(
    ({ reason, site = '' }) => reason !== 'SiteUnreachable' || findSiteState(application, site) !== 'Silent',
  );

/** The condition is False while a site is silent, which is no reason to doubt the move away from it. */
function describeOutage(application: DRApplication): State | undefined {
  const { spec, status } = application;
  const silent = spec.sites.filter((site) => findSiteState(application, site) === 'Silent');
  const [site = ''] = silent;
  if (silent.length === 0) return undefined;
  const message = listLastingGaps(application)[0]?.message;
  if (site !== status?.activeSite && silent.length === 1)
    return { headline: 'No standby', tone: 'warning', message };
  const canLeave = findSiteState(application, findOtherSite(application, site)) === 'Stopped';
  return { headline: canLeave ? 'Can move in an emergency' : 'Cannot move', tone: 'failure', message };
}

export function describeApplicationState(application: DRApplication): State {
  const { status } = application;
  const { reason = 'NotEvaluated', message } = findViewedCondition(status, 'Ready') ?? {};
  const outage = reason === 'SiteUnreachable' ? describeOutage(application) : undefined;
  const [headline, tone] = HEADLINES[status?.move?.running === true ? 'Moving' : reason] ?? [
    'Not ready',
    'warning',
  ];
  return (
    outage ?? { headline, tone, message: tone === 'success' || tone === 'running' ? undefined : message }
  );
}

export function summarizeApplication(application: DRApplication): ApplicationSummary {
  const { metadata, spec, status = {} } = application;
  const { activeSite, surveyedAt, data } = status;
  const hasData = spec.data?.some(({ disposable }) => disposable !== true) === true;
  return {
    name: metadata.name,
    namespace: metadata.namespace ?? '',
    ...describeApplicationState(application),
    activeSite,
    surveyedAt,
    sites: spec.sites.map((name) => ({
      name,
      state: findSiteState(application, name),
      since: status.sites?.find((site) => site.name === name)?.since,
    })),
    data: hasData ? { lastSync: data?.lastSync, rpo: spec.objectives?.rpo } : undefined,
  };
}
