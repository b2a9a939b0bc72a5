/** Finds out whether this site has a journal, which release 0.2.0 would ignore. */
import type { KubeClient } from '../../../../kube/client.js';
import { readJournalState } from '../../../../shared/records/journal-state.js';

/** The ID of this change in the changelog, and the first release that includes it. */
export const JOURNAL_CHANGE = { id: 'journal', since: '0.3.0' } as const;

/** @param namespaces those in which Drover may be installed */
export async function listJournalsInUse(kube: KubeClient, namespaces: readonly string[]): Promise<string[]> {
  const states = await Promise.all(
    [...new Set(namespaces)].map((namespace) => readJournalState(kube, namespace)),
  );
  return states
    .filter(({ site, report }) => site.phase !== undefined || report !== undefined)
    .map(({ site }) => (site.phase === 'Standby' ? 'this site is a standby' : 'this site has a journal'));
}
