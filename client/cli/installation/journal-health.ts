/** The finding of `drover doctor` about continuous backup. */
import { formatDuration } from '../../../api/core/duration.js';
import { errorMessage } from '../../../api/core/errors.js';
import { readJournalState, type JournalState } from '../../../kube/journal-state.js';
import { ownNamespace } from '../../../kube/own-namespace.js';
import type { DoctorFinding } from '../../../local/finding.js';
import type { CommandContext } from '../core/context.js';

const MAX_LAG_MS = 60_000;
const subject = 'journal';

export async function findJournalFindings(context: CommandContext): Promise<DoctorFinding[]> {
  // Other findings already report a missing cluster.
  const kube = (await context.openCluster().catch(() => undefined))?.kube;
  if (kube === undefined) return [];
  try {
    const state = await readJournalState(
      kube,
      await ownNamespace(context.environment.env['DROVER_NAMESPACE'] || undefined),
    );
    return evaluateJournal(state, kube.now());
  } catch (error) {
    return [
      {
        subject,
        level: 'not-checked',
        message: errorMessage(error),
        advice: 'retry with an account that can read the ConfigMap drover-journal',
      },
    ];
  }
}

export function evaluateJournal({ site, report }: JournalState, now: number): DoctorFinding[] {
  if (report === undefined) return [];
  const { time, claim, problem, settings, newestRecord = '', lagSeconds = 0 } = report;
  const fail = (message: string, advice: string): DoctorFinding[] => [
    { subject, level: 'problem', message, advice },
  ];
  const ageOf = (since: string): number => Math.max(0, Math.round((now - Date.parse(since)) / 1000) * 1000);
  if (ageOf(time) > MAX_LAG_MS)
    return fail(
      `no bridge has reported on it for ${formatDuration(ageOf(time))}`,
      'check the bridge; if the journal is no longer used, delete the ConfigMap drover-journal',
    );
  if (site.phase === 'Claimed' || site.phase === 'Restoring')
    return fail('a takeover has not finished', 'wait for "drover takeover", or run it again');
  const role = claim === undefined ? 'standby' : 'active';
  if (problem !== undefined)
    return fail(
      `${role}; ${problem}`,
      "check the bucket, its credentials, the journal keys and the bridge's permissions",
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
