/** Makes a standby active while the bucket is down too. Its bridge claims the journal later (S10.13). */
import { randomBytes } from 'node:crypto';
import { clusterId } from '../../../../api/core/cluster-id.js';
import { canonicalJson } from '../../../../api/core/json.js';
import { countOf, printable } from '../../../../api/core/text.js';
import { asWarning, type Warning } from '../../../../api/core/warning.js';
import { readClusterUid } from '../../../../kube/cluster-id.js';
import { listObjects, resetTriggers } from '../../../../restore/takeover/restore-definitions.js';
import { createRestorer } from '../../../../restore/takeover/restorer.js';
import {
  asLateClaim,
  claimClusterOf,
  claimNumberOf,
  formatClaim,
} from '../../../../runtime/journal/claims.js';
import {
  updateJournalState,
  type JournalReport,
  type JournalState,
  type SiteState,
} from '../../../../shared/records/journal-state.js';
import { CliError, usageError } from '../../core/cli-error.js';
import { confirmAction } from '../../core/confirm.js';
import { findCurrentUser } from '../../core/current-user.js';
import { awaitCurrentReport } from './bridge-checks.js';
import { reportTriggers, type SiteSession } from './restore.js';
import type { DRPlan } from '../../../../api/plan/types.js';
import { withWrittenFor } from '../../../../restore/restorable.js';
import { markPlans } from '../../../../restore/takeover/written-for.js';

interface Options {
  reason?: string;
  dryRun?: boolean;
  yes?: boolean;
}

const MAX_REASON = 1024;

export async function takeOverWithoutJournal(
  session: SiteSession,
  { site }: JournalState,
  { reason = '', dryRun, yes }: Options,
): Promise<void> {
  const { context, cluster, namespace } = session;
  const { terminal } = context;
  if (site.phase === 'Active' || site.phase === 'Restoring')
    return terminal.out('this site is already active');
  assertReason(reason, dryRun === true);
  const report = await awaitCurrentReport(session);
  const after = [report.newestClaim, site.claim]
    .flatMap((claim) => claim ?? [])
    .sort()
    .at(-1);
  const plans = await listObjects<DRPlan>(cluster.kube, ['DRPlan']);
  await confirmAction(
    terminal,
    {
      question: 'Is the old site off, and shall this one run without the journal?',
      facts: [
        ['context', `${cluster.context} (${cluster.kube.server})`],
        [
          'from',
          after === undefined
            ? 'unknown'
            : `cluster ${claimClusterOf(after)}, with claim ${claimNumberOf(after)}`,
        ],
        ['bucket', printable(report.problem ?? report.accessProblem ?? "answers this site's bridge")],
        ['found here', countOf(plans.size, 'plan')],
      ],
      warnings: listWarnings(site, report, after),
    },
    yes === true || dryRun === true,
  );
  if (dryRun === true) return terminal.note('nothing was changed: --dry-run');

  const next = await buildActiveState(session, site, { report, after, reason });
  const restorer = createRestorer(cluster.kube, session.onProgress, () => Promise.resolve());
  // The plans of a site that was never active are copies of the old site's.
  if (site.claim === undefined) {
    const old = after === undefined ? 'unknown' : claimClusterOf(after);
    const copies = [...plans.values()].map((plan) => withWrittenFor(plan, old));
    await markPlans(restorer, copies, claimClusterOf(next.claim ?? ''));
  }
  await resetTriggers(restorer, []);
  const written = await updateJournalState(cluster.kube, namespace, (state) =>
    canonicalJson(state.site) === canonicalJson(site) ? { site: next } : {},
  );
  if (written.site.claim !== next.claim)
    throw new CliError("this site's role has changed meanwhile; nothing was changed", {
      hints: ['see "drover doctor", and run the command again'],
    });
  terminal.out(`${terminal.outStyle.sign('Succeeded')} this site is active, without the journal`);
  for (const failure of restorer.failures) terminal.note(terminal.noteStyle.warn(printable(failure)));
  await reportTriggers(session);
  terminal.note(`once the bucket answers, restore the history with "${context.formatCommand('takeover')}"`);
}

function assertReason(reason: string, isOptional: boolean): void {
  if (reason.trim() === '' && !isOptional)
    throw usageError('--without-journal needs a reason for the audit trail', 'add --reason TEXT');
  if (reason.length > MAX_REASON)
    throw usageError(`--reason has ${reason.length} characters; at most ${MAX_REASON} are allowed`);
}

function listWarnings(site: SiteState, report: JournalReport, after: string | undefined): Warning[] {
  const newest = report.newestRecord === undefined ? '' : `, up to ${report.newestRecord} or later`;
  const missing =
    site.claim === undefined
      ? `all runs of the old site are missing here${newest}, so every plan looks as if it had never run`
      : `the runs since this site was last active are missing here${newest}, so its plans show the state of that time`;
  return [
    asWarning(
      'OldSiteNotFenced',
      'the old site is not fenced: if it runs, both sites act until the bucket answers; make sure that it is off',
    ),
    asWarning('RunsMissing', `${missing}; a run may be half done, so check the targets before you start one`),
    asWarning(
      'DefinitionsDiffer',
      "plans and triggers count as they are here, without the old site's changes",
    ),
    after === undefined
      ? asWarning(
          'SiteStopped',
          'this site has never seen a claim, so it becomes a standby again, and stops its runs, if the bucket returns with one',
        )
      : asWarning(
          'SiteStopped',
          'if another site has taken over meanwhile, this one becomes a standby again, and stops its runs, once the bucket answers',
        ),
    ...((report.problem ?? report.accessProblem) === undefined
      ? [
          asWarning(
            'RunsMissing',
            'the bridge can read the bucket; a takeover with the journal would also restore the runs',
          ),
        ]
      : []),
  ];
}

/** In the phase `Restoring`, runs start, and those that are older than the claim cannot be used yet. */
async function buildActiveState(
  { cluster: { kube } }: SiteSession,
  site: SiteState,
  { report, after, reason }: { report: JournalReport; after: string | undefined; reason: string },
): Promise<SiteState> {
  const cluster = clusterId(await readClusterUid(kube));
  const owner = `${cluster}-${randomBytes(3).toString('hex')}`;
  const user = (await findCurrentUser(kube))?.user;
  return {
    phase: 'Restoring',
    claim: asLateClaim(formatClaim(claimNumberOf(after ?? '') + 1, owner)),
    journal: site.journal ?? cluster,
    url: report.settings['url'],
    restored: [],
    withoutJournal: { time: new Date(kube.now()).toISOString(), reason, user, after },
  };
}
