/** A claim stops the other site, so this site's bridge must be able to take its place. */
import { readJournalState, type JournalReport } from '../../../../shared/records/journal-state.js';
import { pollUntil } from '../../../../runtime/poll.js';
import { CliError } from '../../core/cli-error.js';
import type { SiteSession, TakeoverSession } from './restore.js';

/** A bridge reports every 10 seconds. */
const MAX_AGE_MS = 30_000;
const WAIT = { timeoutMs: 15_000, everyMs: 250 };

const readReport = async ({ cluster, namespace }: SiteSession): Promise<JournalReport | undefined> =>
  (await readJournalState(cluster.kube, namespace)).report;

/** @param findProblem what else keeps the bridge from being ready */
export async function awaitCurrentReport(
  session: SiteSession,
  findProblem: (report: JournalReport) => string | undefined = () => undefined,
): Promise<JournalReport> {
  const read = async (): Promise<JournalReport | string> => {
    session.onProgress(() => "waiting for this site's bridge");
    const report = await readReport(session);
    if (report === undefined || !(session.cluster.kube.now() - Date.parse(report.time) < MAX_AGE_MS))
      return `it has not reported on the journal since ${report?.time ?? 'its start'}`;
    return findProblem(report) ?? report;
  };
  const found = await pollUntil(read, (one) => typeof one !== 'string', WAIT);
  if (typeof found !== 'string') return found;
  throw new CliError(`this site's bridge is not ready to take over: ${found}; nothing was changed`, {
    hints: ['see "drover doctor"'],
  });
}

/** The command may reach the bucket by another address, but a claim in a copy of it would stop no site. */
export async function assertBridgeSeesClaim(session: TakeoverSession, claim: string): Promise<void> {
  const isSeen = (report: JournalReport | undefined): boolean =>
    report?.settings['url'] === session.store.url || report?.newestClaim === claim;
  const report = await pollUntil(() => readReport(session), isSeen, WAIT);
  if (!isSeen(report))
    throw new CliError(
      `the claim was written to ${session.store.url}, but this site's bridge does not find it at ${report?.settings['url']}; this site stays a standby`,
      {
        hints: ['use the same bucket for the command, the bridge and the workers'],
      },
    );
}
