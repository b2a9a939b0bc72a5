/** Lets the open runs of a site that was off go on, although it cannot read the claims (S10.12). */
import { formatTruncatedList } from '../../../../api/core/text.js';
import { asWarning } from '../../../../api/core/warning.js';
import { isOpenRun, isPreview } from '../../../../api/plan/runs/links.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { listObjects } from '../../../../restore/takeover/restore-definitions.js';
import { readJournalState } from '../../../../shared/records/journal-state.js';
import { releaseOpenRuns } from '../../../../shared/records/site-uptime.js';
import { CliError } from '../../core/cli-error.js';
import { confirmAction } from '../../core/confirm.js';
import { awaitCurrentReport } from './bridge-checks.js';
import type { SiteSession } from './restore.js';

const MAX_NAMED = 20;

export async function releaseRuns(
  session: SiteSession,
  { yes, dryRun }: { yes?: boolean; dryRun?: boolean },
): Promise<void> {
  const { context, cluster, namespace } = session;
  const { terminal } = context;
  // A release reaches only the processes that are running.
  const report = await awaitCurrentReport(session);
  if (report.claim === undefined)
    throw new CliError('this site is a standby, and ends the runs of its earlier claim by itself', {
      hints: ['continue or revert them at the active site; "drover doctor" shows more'],
    });
  const since = (await readJournalState(cluster.kube, namespace)).pulse?.backSince;
  if (since === undefined) return terminal.out('no run is held');
  const runs = [...(await listObjects<DRPlanExecution>(cluster.kube, ['DRPlanExecution'])).values()]
    .filter((run) => isOpenRun(run) && !isPreview(run))
    .filter(({ metadata }) => Date.parse(metadata.creationTimestamp ?? '') < Date.parse(since));
  const names = runs.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`);
  await confirmAction(
    terminal,
    {
      question: 'Has no other site taken over, and shall these runs go on?',
      facts: [
        ['context', `${cluster.context} (${cluster.kube.server})`],
        ['back since', since],
        ['open before', formatTruncatedList(names, MAX_NAMED) || 'none'],
      ],
      warnings: [
        asWarning(
          'RunsReleased',
          'if another site has continued or reverted one of them, it acts a second time; "drover doctor" at the standby shows whether that is active',
        ),
        ...(runs.some(({ status }) => status?.journal?.mode === 'Required')
          ? [asWarning('JournalNotWritable', 'runs in mode Required still wait for the bucket')]
          : []),
      ],
    },
    yes === true || dryRun === true,
  );
  if (dryRun === true) return terminal.note('nothing was changed: --dry-run');
  await releaseOpenRuns(cluster.kube, namespace);
  terminal.out(`${terminal.outStyle.sign('Succeeded')} the open runs are released`);
}
