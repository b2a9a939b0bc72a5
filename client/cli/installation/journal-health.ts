/** The finding of `drover doctor` about continuous backup. */
import { errorMessage } from '../../../api/core/errors.js';
import { evaluateJournal } from '../../../shared/records/journal-health.js';
import { readJournalState } from '../../../shared/records/journal-state.js';
import { ownNamespace } from '../../../kube/own-namespace.js';
import type { DoctorFinding } from '../../../local/finding.js';
import type { CommandContext } from '../core/context.js';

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
        subject: 'journal',
        level: 'not-checked',
        message: errorMessage(error),
        advice: 'retry with an account that can read the ConfigMap drover-journal',
      },
    ];
  }
}
