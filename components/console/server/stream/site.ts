/** Whether this installation is a standby, and whether its continuous backup works (S10.5). */
import { isNotFound } from '../../../../kube/error.js';
import { evaluateJournal } from '../../../../shared/records/journal-health.js';
import { decodeJournalState, JOURNAL_CONFIG_MAP } from '../../../../shared/records/journal-state.js';
import type { SiteState, TopicMessage } from '../../protocol.js';
import { pollState } from './poll.js';
import type { TopicRequest } from './source.js';

/** Users may get the ConfigMap, but not watch it. */
const POLL_MS = 5000;

export function streamSite({
  user: { api, systemNamespace },
  signal,
}: TopicRequest): AsyncGenerator<TopicMessage<SiteState>> {
  const path = `/api/v1/namespaces/${systemNamespace}/configmaps/${JOURNAL_CONFIG_MAP}`;
  async function read(): Promise<SiteState> {
    try {
      const state = decodeJournalState(await api.json({ method: 'GET', path, signal }));
      const [finding] = evaluateJournal(state, api.now());
      return {
        isStandby:
          state.report === undefined ? state.site.phase === 'Standby' : state.report.claim === undefined,
        problem: finding?.level === 'problem' ? `${finding.message}; ${finding.advice}` : undefined,
      };
    } catch (error) {
      if (isNotFound(error)) return {};
      throw error;
    }
  }
  return pollState(read, POLL_MS, signal);
}
