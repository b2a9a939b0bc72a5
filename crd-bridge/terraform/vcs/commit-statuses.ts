/**
 * Reports the progress of a run as a commit status (T24.7). A status is recorded in the run before it is sent, and the
 * next one waits for it, so statuses arrive in order whichever replica sends them and whenever it crashes.
 */
import { cutText } from '../../../api/core/text.js';
import { formatPlanCounts } from '../../../api/terraform/plan-facts.js';
import { isSuccessfulRunPhase, isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import type { CommitStatusRecord } from '../../../api/terraform/schema/vcs.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import type { CommitStatusTask } from '../../../workflows/terraform/contract-vcs.js';
import { refOf } from '../../core/object-ref.js';
import { readRunOrigin } from '../activities/create-run.js';
import { getLiveTfRun } from '../start/find-workspace.js';
import type { CachedRun, IacDeps } from '../types.js';
import { buildTaskBase, callGitHost } from './host-calls.js';

type CommitStatus = Pick<CommitStatusRecord, 'state' | 'description'>;

/** GitHub rejects a longer description. */
const MAX_DESCRIPTION = 140;
const MAX_ERROR = 1000;
/** A token that is added to a workspace does not cause statuses for runs that ended long before. */
const MAX_AGE_MS = 6 * 3_600_000;

/**
 * Uses only counts, reasons and the run's name. The readers of a repository may not read the run, and an error message
 * can quote any value.
 */
export function describeCommitStatus({ metadata, status = {} }: CachedRun): CommitStatus {
  const { phase, reason = 'no reason' } = status;
  const as = (state: CommitStatus['state'], text: string): CommitStatus => ({
    state,
    description: cutText(`${text} (run ${metadata.name})`, MAX_DESCRIPTION - 1, '…'),
  });
  if (phase === 'apply_pending') return as('pending', `Waiting for approval: ${formatPlanCounts(status)}`);
  if (phase === 'planned_and_finished') return as('success', 'No changes');
  if (isSuccessfulRunPhase(phase))
    return as('success', `${phase === 'applied' ? 'Applied' : 'Plan'}: ${formatPlanCounts(status)}`);
  if (phase === 'cancelled') return as('cancelled', `Cancelled: ${reason}`);
  if (phase === 'apply_unknown') return as('failure', 'The outcome of the apply is unknown');
  return phase === 'failed' ? as('failure', `Failed: ${reason}`) : as('pending', 'In progress');
}

/** Whether a run may still have a status to send. It reads only what the cache keeps of a finished run. */
export function mayNeedCommitStatus(run: CachedRun, now: Date): boolean {
  if (readRunOrigin(run)?.kind !== 'vcs') return false;
  const { phase, reason, commitStatus, completionTime = '' } = run.status ?? {};
  // A run that a backup tool has restored has no phase and then fails. It must not replace the original's status.
  if (phase === undefined || reason === 'RestoredCopy') return false;
  if (!isTerminalRunPhase(phase) || commitStatus?.delivery === 'sending') return true;
  if (commitStatus !== undefined) return commitStatus.state === 'pending';
  return now.getTime() - Date.parse(completionTime) < MAX_AGE_MS;
}

/** @returns the requeue delay in milliseconds, if any */
export async function reconcileCommitStatus(deps: IacDeps, cached: CachedRun): Promise<number | undefined> {
  const workspace = deps.caches.workspaces.get(cached.metadata.namespace, cached.spec.workspaceRef.name);
  if (workspace?.spec.vcs?.statusTokenSecretRef === undefined) return undefined;
  const run = cached.stub === undefined ? cached : await getLiveTfRun(deps, cached);
  if (run === undefined) return undefined;
  const known = run.status?.commitStatus;
  const write = (commitStatus: CommitStatusRecord) =>
    deps.writer.status(deps.caches.runs, refOf(run), ({ status }) => {
      const { sequence, delivery } = status?.commitStatus ?? {};
      return sequence === known?.sequence && delivery === known?.delivery
        ? { ...status, commitStatus }
        : undefined;
    });
  if (known?.delivery !== 'sending') {
    const wanted = describeCommitStatus(run);
    if (wanted.description === known?.description) return undefined;
    await write({ ...wanted, sequence: (known?.sequence ?? 0) + 1, delivery: 'sending' });
    return 0;
  }
  const task = buildStatusTask(deps, { workspace, run, record: known });
  if (task === undefined) return undefined;
  const result = await callGitHost(deps, run, task);
  const { errorMessage: _, ...record } = known;
  const withError = (text: string) => ({ ...record, errorMessage: cutText(text, MAX_ERROR - 1, '…') });
  if (result.kind === 'running') {
    if (result.problem !== undefined) await write(withError(result.problem));
    return result.requeueMs;
  }
  if (result.kind === 'refused') {
    const { message } = result;
    deps.events.record(run, {
      type: 'Warning',
      reason: 'CommitStatusFailed',
      action: 'Report',
      message,
      key: message,
    });
    await write({ ...withError(message), delivery: 'failed' });
  } else await write({ ...record, delivery: 'sent' });
  return 0;
}

function buildStatusTask(
  deps: IacDeps,
  { workspace, run, record }: { workspace: Workspace; run: CachedRun; record: CommitStatusRecord },
): CommitStatusTask | undefined {
  const { provider, apiUrl, statusTokenSecretRef: token } = workspace.spec.vcs ?? {};
  const [repositoryUrl, commit] = [workspace.spec.configuration.git?.url, run.spec.vcs?.commit];
  if (provider === undefined || token === undefined || repositoryUrl === undefined || commit === undefined)
    return undefined;
  const { state, description, sequence } = record;
  const base = buildTaskBase(deps, workspace, { owner: run, call: `status-${sequence}` });
  return { ...base, kind: 'status', provider, repositoryUrl, apiUrl, token, commit, state, description };
}
