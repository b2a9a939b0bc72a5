/**
 * Reports the progress of a run as a commit status (T24.7). A status is recorded in the run before it is sent, and the
 * next one waits for it, so statuses arrive in order whichever replica sends them and whenever it crashes.
 */
import { cutText } from '../../../api/core/text.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';
import { formatPlanCounts } from '../../../api/terraform/plans/facts.js';
import { isSuccessfulRunPhase, isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import type { CommitStatusRecord, Revision } from '../../../api/terraform/schema/vcs.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { STATUS_KEPT, type CommitStatusTask } from '../../../workflows/terraform/contract/vcs.js';
import { refOf } from '../../core/object-ref.js';
import { getLiveTfRun } from '../start/find-workspace.js';
import type { CachedRun, IacDeps } from '../types.js';
import { buildTaskBase, callGitHost } from './host-calls.js';
import { toBranchName } from '../../../api/terraform/source/git-url.js';
import { findCondition } from '../../core/status/conditions.js';
import { isRunOfCommit, normalizeRunType } from '../status/run-properties.js';
import { listCommentingRuns, listReportingRuns } from './reporting-runs.js';
import { describeKeptVariableUses } from '../../../api/terraform/kept-variable-texts.js';

type CommitStatus = Pick<CommitStatusRecord, 'state' | 'description'>;

/** GitHub rejects a longer description. */
const MAX_DESCRIPTION = 140;
const OTHER_DELIVERY_MS = 1_000;
const MAX_ERROR = 1000;
/** A token that is added to a workspace does not cause statuses for runs that ended long before. */
const MAX_AGE_MS = 6 * 3_600_000;

/**
 * Uses only counts, reasons and the run's name. The readers of a repository may not read the run, and an error message
 * can quote any value.
 */
export function describeCommitStatus({ metadata, status = {} }: CachedRun): CommitStatus {
  const { phase, reason = 'no reason' } = status;
  const behind = status.vcs?.isBehind === true ? 'Behind its base. ' : '';
  const wait = findWait({ status });
  const as = (state: CommitStatus['state'], text: string): CommitStatus => ({
    state,
    description: cutText(`${behind}${text} (run ${metadata.name})`, MAX_DESCRIPTION - 1, '…'),
  });
  if (phase === 'apply_pending') return as('pending', `Waiting for approval: ${formatPlanCounts(status)}`);
  if (phase === 'planned_and_finished') return as('success', 'No changes');
  if (isSuccessfulRunPhase(phase))
    return as('success', `${phase === 'applied' ? 'Applied' : 'Plan'}: ${formatPlanCounts(status)}`);
  if (phase === 'cancelled') return as('cancelled', `Cancelled: ${reason}`);
  if (phase === 'apply_unknown') return as('failure', 'The outcome of the apply is unknown');
  return phase === 'failed'
    ? as('failure', `Failed: ${reason}`)
    : as('pending', wait === undefined ? 'In progress' : `Waiting: ${wait}`);
}

function findWait({ status }: Pick<CachedRun, 'status'>): string | undefined {
  const progressing = findCondition(status?.conditions, 'Progressing');
  return progressing?.status === 'False' ? progressing.reason : undefined;
}

/** Whether a run may still have a status to send. It reads only what the cache keeps of a finished run. */
export function mayNeedCommitStatus(run: CachedRun, now: Date): boolean {
  if (!isRunOfCommit(run.spec)) return false;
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
  const ofCommit = listReportingRuns(deps, workspace, cached.spec.vcs?.commit);
  if (!isSending(cached) && !isLastOf(ofCommit, cached)) return undefined;
  const run = cached.stub === undefined ? cached : await getLiveTfRun(deps, cached);
  if (run === undefined) return undefined;
  const known = run.status?.commitStatus;
  if (known?.delivery === 'sending') return followDelivery(deps, workspace, run, known);
  const wanted = describeCommitStatus(run);
  if (wanted.description === known?.description) return undefined;
  if ([...ofCommit, ...listCommentingRuns(deps, workspace, run)].some(isSending)) return OTHER_DELIVERY_MS;
  await writeRecord(deps, run, { ...wanted, sequence: (known?.sequence ?? 0) + 1, delivery: 'sending' });
  return 0;
}

const isSending = ({ status }: CachedRun): boolean =>
  status?.commitStatus?.delivery === 'sending' && status.phase !== undefined;
const isLastOf = (runs: readonly CachedRun[], run: CachedRun): boolean =>
  runs.at(-1)?.metadata.uid === run.metadata.uid;

/** Writes nothing if another replica has moved on. */
async function writeRecord(
  { writer, caches }: IacDeps,
  run: CachedRun,
  commitStatus: CommitStatusRecord,
): Promise<void> {
  const known = run.status?.commitStatus;
  await writer.status(caches.runs, refOf(run), ({ status }) => {
    const { sequence, delivery } = status?.commitStatus ?? {};
    return sequence === known?.sequence && delivery === known?.delivery
      ? { ...status, commitStatus }
      : undefined;
  });
}

async function followDelivery(
  deps: IacDeps,
  workspace: Workspace,
  run: CachedRun,
  { errorMessage: _, ...record }: CommitStatusRecord,
): Promise<number | undefined> {
  const task = buildRunTask(deps, workspace, run, record);
  if (task === undefined) return undefined;
  const result = await callGitHost(deps, run, task);
  const withError = (text: string): CommitStatusRecord => ({
    ...record,
    errorMessage: cutText(text, MAX_ERROR - 1, '…'),
  });
  if (result.kind === 'running') {
    if (result.problem !== undefined) await writeRecord(deps, run, withError(result.problem));
    return result.requeueMs;
  }
  if (result.kind === 'refused' && result.reason !== STATUS_KEPT)
    recordStatusFailure(deps, run, result.message);
  await writeRecord(
    deps,
    run,
    result.kind === 'refused'
      ? { ...withError(result.message), delivery: 'failed' }
      : { ...record, delivery: 'sent' },
  );
  return 0;
}

export function recordStatusFailure(
  { events }: IacDeps,
  object: CachedRun | Workspace,
  message: string,
): void {
  events.record(object, {
    type: FAILURE_EVENT,
    reason: 'CommitStatusFailed',
    action: 'Report',
    message,
    key: message,
  });
}

function buildRunTask(
  deps: IacDeps,
  workspace: Workspace,
  run: CachedRun,
  { state, description, sequence }: CommitStatusRecord,
): CommitStatusTask | undefined {
  const { metadata, spec, status } = run;
  const task =
    spec.vcs &&
    buildStatusTask(deps, workspace, { owner: run, call: `status-${sequence}`, revision: spec.vcs });
  const comments =
    state !== 'pending' &&
    status?.reason !== 'PullRequestClosed' &&
    isLastOf(listCommentingRuns(deps, workspace, run), run);
  return (
    task && {
      ...task,
      state,
      description,
      ofRun: { name: metadata.name, uid: metadata.uid ?? '' },
      needsUser:
        status?.phase === 'apply_pending' ||
        (normalizeRunType(spec) === 'plan_only' && findWait(run) !== undefined),
      notes: comments ? describeKeptVariableUses(status?.keptVariables) : undefined,
      commentOn: comments ? spec.vcs?.pullRequest?.number : undefined,
    }
  );
}

export function buildStatusTask(
  deps: IacDeps,
  workspace: Workspace,
  {
    revision: { commit, branch, pullRequest },
    ...call
  }: Parameters<typeof buildTaskBase>[2] & { revision: Revision },
): Omit<CommitStatusTask, keyof CommitStatus> | undefined {
  const { provider, apiUrl, statusTokenSecretRef: token } = workspace.spec.vcs ?? {};
  const repositoryUrl = workspace.spec.configuration.git?.url;
  if (provider === undefined || token === undefined || repositoryUrl === undefined) return undefined;
  const ref = pullRequest?.isFork === true ? undefined : branch && toBranchName(branch);
  return {
    ...buildTaskBase(deps, workspace, call),
    kind: 'status',
    provider,
    repositoryUrl,
    apiUrl,
    token,
    commit,
    ref,
    mergeRequest: provider === 'gitlab' ? pullRequest?.number : undefined,
  };
}
