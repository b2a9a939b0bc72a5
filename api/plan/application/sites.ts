/** What the surveys of many applications say about the sites that they share (O10.18). The console's pages import this file. */
import { groupBy } from '../../core/group-by.js';
import type { Tone } from '../../core/view/model.js';

export const SURVEY_INTERVAL_MS = 5 * 60_000;
export const SURVEY_STALE_MS = 3 * SURVEY_INTERVAL_MS;

export interface ApplicationSummary {
  name: string;
  namespace: string;
  /** Whether it can move, in a few words. */
  headline: string;
  tone: Tone;
  message?: string | undefined;
  activeSite?: string | undefined;
  surveyedAt?: string | undefined;
  sites: { name: string; state: string; since?: string | undefined }[];
  /** Absent if no data has to move. */
  data?: { lastSync?: string | undefined; rpo?: string | undefined } | undefined;
}

export interface SiteSummary {
  name: string;
  /** Undefined if no recent survey has reached a result. */
  answers: boolean | undefined;
  /** The state has been the same since then, and maybe for longer. */
  since?: string | undefined;
  checkedAt?: string | undefined;
  /** The numbers of applications whose active site it is, and whose workloads ran there at their last survey. */
  active: number;
  running: number;
}

/** @param now Unix milliseconds */
export const isRecent = (surveyedAt: string | undefined, now: number): boolean =>
  now - Date.parse(surveyedAt ?? '') < SURVEY_STALE_MS;

/** Applications are surveyed at different times, so the newest reading of a site decides. */
export function summarizeSites(applications: readonly ApplicationSummary[], now: number): SiteSummary[] {
  const all = applications.flatMap(({ sites, surveyedAt, activeSite }) =>
    sites.map((site) => ({
      ...site,
      at: surveyedAt ?? site.since ?? '',
      isActive: site.name === activeSite,
    })),
  );
  return [...groupBy(all, ({ name }) => name)]
    .map(([name, own]): SiteSummary => {
      // Unreadable says more about one application's credentials than about its site.
      const readings = own
        .filter(({ state }) => ['Running', 'Stopped', 'Silent'].includes(state))
        .map(({ at, since = at, state }) => ({ at, since, answers: state !== 'Silent' }))
        .sort((a, b) => Date.parse(b.at) - Date.parse(a.at));
      const [newest] = readings;
      const contradicted = Date.parse(readings.find((one) => one.answers !== newest?.answers)?.at ?? '') || 0;
      const [since] = readings
        .filter(({ answers }) => answers === newest?.answers)
        .map((one) => (Date.parse(one.since) > contradicted ? one.since : one.at))
        .filter((time) => Date.parse(time) >= contradicted)
        .sort();
      return {
        name,
        answers: isRecent(newest?.at, now) ? newest?.answers : undefined,
        since,
        checkedAt: newest?.at,
        active: own.filter(({ isActive }) => isActive).length,
        running: own.filter(({ state }) => state === 'Running').length,
      };
    })
    .sort(
      (a, b) => Number(b.answers === false) - Number(a.answers === false) || a.name.localeCompare(b.name),
    );
}
