/** Evaluates the state of continuous backup, for `drover doctor` and the console. */
import { formatDuration } from '../../api/core/duration.js';
import { countOf } from '../../api/core/text.js';
import type { JournalState } from './journal-state.js';

interface JournalFinding {
  subject: 'journal';
  level: 'ok' | 'problem';
  message: string;
  advice?: string;
}

const MAX_LAG_MS = 60_000;
const MAX_LIST_SECONDS = 30;
const subject = 'journal';

export function evaluateJournal({ site, report }: JournalState, now: number): JournalFinding[] {
  if (report === undefined) return [];
  const { time, claim, settings, newestRecord = '', lagSeconds = 0, listSeconds = 0, heldRuns = 0 } = report;
  const problem = report.problem ?? report.accessProblem;
  const fail = (message: string, advice: string): JournalFinding[] => [
    { subject, level: 'problem', message, advice },
  ];
  const ageOf = (since: string): number => Math.max(0, Math.round((now - Date.parse(since)) / 1000) * 1000);
  if (ageOf(time) > MAX_LAG_MS)
    return fail(
      `no bridge has reported on it for ${formatDuration(ageOf(time))}`,
      'check the bridge; if the journal is no longer used, delete the ConfigMap drover-journal',
    );
  if (heldRuns > 0)
    return fail(
      `active; ${countOf(heldRuns, 'open run')} held, because this site was off and has not read the claims since${problem === undefined ? '' : `: ${problem}`}`,
      'check the bucket; if no other site has taken over, run "drover takeover --release-runs"',
    );
  if (site.withoutJournal !== undefined) {
    const { time: since, user = 'a user', reason, isClaimed } = site.withoutJournal;
    const cause = `${user} took over without the journal at ${since} (${reason})`;
    return isClaimed === true
      ? fail(`active; ${cause}, and the old site's runs are missing`, 'restore them with "drover takeover"')
      : fail(
          `active; ${cause}, and the old site is not fenced${problem === undefined ? '' : `: ${problem}`}`,
          'keep the old site off; once the bucket answers, run "drover takeover"',
        );
  }
  if (site.phase === 'Claimed' || site.phase === 'Restoring')
    return fail('a takeover has not finished', 'wait for "drover takeover", or run it again');
  const role = claim === undefined ? 'standby' : 'active';
  if (problem !== undefined)
    return fail(
      `${role}; ${problem}`,
      "check the bucket, its credentials, the journal keys and the bridge's permissions",
    );
  if (listSeconds >= MAX_LIST_SECONDS)
    return fail(
      `active; listing ${settings['url']} takes ${listSeconds}s, which delays a takeover twice as long`,
      'add a lifecycle rule that expires old versions and delete markers',
    );
  const behindMs = claim === undefined ? ageOf(newestRecord) : lagSeconds * 1000;
  if (Number.isNaN(behindMs))
    return fail('standby; the active site has stored no heartbeat', 'run "drover doctor" at the active site');
  const message =
    claim === undefined
      ? `standby; the newest record in ${settings['url']} is ${formatDuration(behindMs)} old`
      : `active in mode ${settings['mode']}; ${settings['url']} is ${formatDuration(behindMs)} behind`;
  if (behindMs <= MAX_LAG_MS) return [{ subject, level: 'ok', message }];
  return fail(
    message,
    claim === undefined
      ? 'check the active site; if it is lost, run "drover takeover"'
      : "wait for the first copy, or see the bridge's log",
  );
}
