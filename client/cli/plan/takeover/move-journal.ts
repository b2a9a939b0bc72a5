/** Lets the active site begin a new journal in an empty bucket (S10.5). */
import { updateJournalState, type JournalState } from '../../../../shared/records/journal-state.js';
import { confirmAction } from '../../core/confirm.js';
import type { TakeoverSession } from './restore.js';
import { asWarning } from '../../../../api/core/warning.js';

/** Whether the bridge of this active site has been given the URL of an empty bucket. */
export const awaitsMove = ({ site, report }: JournalState, url: string, claims: readonly string[]): boolean =>
  claims.length === 0 &&
  (site.phase === 'Active' || site.withoutJournal !== undefined) &&
  report?.settings['url'] === url &&
  (site.url ?? url) !== url;

export async function moveJournal(
  { context: { terminal }, cluster, namespace, store }: TakeoverSession,
  { site: { url: earlier = '' } }: JournalState,
  { yes, dryRun }: { yes?: boolean; dryRun?: boolean },
): Promise<void> {
  await confirmAction(
    terminal,
    {
      question: 'Begin a new journal?',
      facts: [
        ['context', `${cluster.context} (${cluster.kube.server})`],
        ['from', earlier],
        ['to', store.url],
      ],
      warnings: [
        asWarning(
          'OldSiteNotFenced',
          'give every standby the new URL first: a takeover from the earlier one would repeat finished actions, and would not stop this site',
        ),
      ],
    },
    yes === true || dryRun === true,
  );
  if (dryRun === true) return terminal.note('nothing was changed: --dry-run');
  await updateJournalState(cluster.kube, namespace, ({ site }) => ({ site: { ...site, url: store.url } }));
  terminal.out(`this site begins a new journal at ${store.url}; "drover doctor" shows when it has caught up`);
}
