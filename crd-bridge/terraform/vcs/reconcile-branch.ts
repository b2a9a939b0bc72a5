/**
 * Checks the branch of a workspace and creates its runs (T24.1, T24.2). The table shows what each crash leaves:
 *
 * | The bridge stops            | Left behind                       | Repaired by                                          |
 * | --------------------------- | --------------------------------- | ---------------------------------------------------- |
 * | after accepting a webhook   | an entry in `status.vcs.pending`  | the next reconcile, which starts the check           |
 * | after starting a check      | a workflow, named after the count | the next reconcile, which finds it by its ID         |
 * | after creating some runs    | runs, and the old `status.vcs`    | the same result again, which names the same runs     |
 */
import type { Refusal } from '../../../api/core/refusal.js';
import type { TerraformRunSpec } from '../../../api/terraform/schema/run.js';
import type { VcsDelivery } from '../../../api/terraform/schema/vcs.js';
import type { Workspace, WorkspaceStatus } from '../../../api/terraform/schema/workspace.js';
import { normalizeWorkdir } from '../../../api/terraform/source/workdir.js';
import type { BranchCheck, BranchCheckTask, VcsResult } from '../../../workflows/terraform/contract/vcs.js';
import { refOf } from '../../core/object-ref.js';
import {
  appendNameSuffix,
  createStampedTfRun,
  shortHashOfParts,
  SYSTEM_REQUESTER,
} from '../activities/create-run.js';
import { listUnfinishedRuns } from '../kinds/workspace-sync.js';
import { checkWorkspaceAcceptsRun } from '../review/run-permissions.js';
import { getLiveWorkspace } from '../start/find-workspace.js';
import { normalizeRunType } from '../status/run-properties.js';
import type { IacDeps } from '../types.js';
import {
  isSameDelivery,
  readBranchStatus,
  timeUntilCheck,
  withCheckOutcome,
  withoutVcsStatus,
  withVcsCondition,
  type CheckOutcome,
} from './branch-status.js';
import { buildTaskBase, callGitHost } from './host-calls.js';
import { explainIgnoredPullRequest } from './pull-requests.js';
import { listReportingRuns } from './reporting-runs.js';
import { listUntouched } from './untouched.js';

/** An older result comes from before an outage or a restore, and may name a commit that has been replaced since. */
const MAX_RESULT_AGE_MS = 20 * 60_000;

/** @returns the requeue delay in milliseconds, if any */
export async function reconcileBranch(deps: IacDeps, workspace: Workspace): Promise<number | undefined> {
  const { vcs, configuration } = workspace.spec;
  const now = (): string => deps.now().toISOString();
  /** Writes nothing if another replica has recorded this check, or if the spec has changed. */
  const write = (project: (current: Workspace) => WorkspaceStatus) =>
    deps.writer.status(deps.caches.workspaces, refOf(workspace), (current) =>
      nameCheck(current) === nameCheck(workspace) ? project(current) : undefined,
    );
  if (vcs === undefined || configuration.git === undefined) {
    await write(({ status }) => withoutVcsStatus(status));
    return undefined;
  }
  if (workspace.metadata.deletionTimestamp !== undefined) return undefined;
  const waitMs = timeUntilCheck(workspace, deps.now());
  if (waitMs !== 0) return waitMs;
  const result = await callGitHost(deps, workspace, buildCheckTask(deps, workspace, configuration.git));
  if (result.kind === 'running') {
    const { problem: message, requeueMs } = result;
    if (message !== undefined)
      await write((current) =>
        withVcsCondition(current, { status: 'Unknown', reason: 'Checking', message }, now()),
      );
    return requeueMs;
  }
  // A stale cache must not create the runs of an earlier check after those of a later one.
  const live = await getLiveWorkspace(deps, workspace.metadata.namespace ?? '', workspace.metadata.name);
  if (live === undefined || nameCheck(live) !== nameCheck(workspace)) return undefined;
  const outcome = await applyResult(deps, live, result);
  await write((current) => withCheckOutcome(current, outcome, now()));
  return 0;
}

/** Identifies the workspace's next check. */
const nameCheck = (workspace: Workspace): string =>
  `check-${workspace.metadata.generation}-${readBranchStatus(workspace).checks ?? 0}`;

/** Lists the unfinished runs that may apply a known commit. */
const listWatchedRuns = ({ runIndex }: IacDeps, workspace: Workspace): { run: string; commit: string }[] =>
  listUnfinishedRuns(runIndex, workspace).flatMap(({ metadata, spec, status }) => {
    const commit = (spec.vcs ?? status?.vcs)?.commit;
    return commit === undefined || normalizeRunType(spec) !== 'plan_and_apply'
      ? []
      : { run: metadata.name, commit };
  });

function buildCheckTask(deps: IacDeps, workspace: Workspace, git: BranchCheckTask['git']): BranchCheckTask {
  const { vcs, workdir, varFiles } = workspace.spec;
  const { commit: previous, pending = [] } = readBranchStatus(workspace);
  const commits = listWatchedRuns(deps, workspace).map(({ commit }) => commit);
  return {
    ...buildTaskBase(deps, workspace, { owner: workspace, call: nameCheck(workspace) }),
    kind: 'check',
    git,
    filter: { workdir: normalizeWorkdir(workdir), varFiles, paths: vcs?.paths },
    previous,
    deliveries: pending.map(({ commit, pullRequest }) => ({
      commit,
      ...(pullRequest !== undefined && { pullRequest: { number: pullRequest.number } }),
    })),
    // The run of the previous head may not be in the cache yet.
    watched: [...new Set(previous === undefined ? commits : [previous, ...commits])],
  };
}

async function applyResult(deps: IacDeps, workspace: Workspace, result: VcsResult): Promise<CheckOutcome> {
  if (result.kind === 'refused') return result;
  if (result.kind !== 'checked' || deps.now().getTime() - Date.parse(result.at) > MAX_RESULT_AGE_MS)
    return {
      kind: 'refused',
      reason: 'Outdated',
      message: 'the result of the check is outdated; checking again',
    };
  for (const revision of listRevisions(workspace, result)) {
    const refusal = await createRevisionRun(deps, workspace, revision);
    if (refusal !== undefined) return { ...refusal, kind: 'refused' };
  }
  const commits = result.removed ?? (readBranchStatus(workspace).removed ?? []).map(({ commit }) => commit);
  const removed = listWatchedRuns(deps, workspace).filter(({ commit }) => commits.includes(commit));
  return { kind: 'checked', check: result, removed, untouched: listUntouched(deps, workspace, result) };
}

function listRevisions(workspace: Workspace, { pushes, proposals }: BranchCheck): VcsDelivery[] {
  const branch = workspace.spec.configuration.git?.ref;
  const proposed = (readBranchStatus(workspace).pending ?? []).filter(
    (delivery) =>
      proposals.some((each) => isSameDelivery(each, delivery)) &&
      // The setting may have changed since the delivery.
      explainIgnoredPullRequest(workspace.spec.vcs, delivery) === undefined,
  );
  return [...pushes.map((commit) => ({ commit, branch })), ...proposed];
}

async function createRevisionRun(
  deps: IacDeps,
  workspace: Workspace,
  { isReopened, ...vcs }: VcsDelivery,
): Promise<Refusal | undefined> {
  const { namespace = '', name: workspaceName, uid = '' } = workspace.metadata;
  const { commit, pullRequest } = vcs;
  // A branch can return to a commit, which must then run again. The time of the previous head tells the two apart.
  const occasion =
    pullRequest === undefined ? (readBranchStatus(workspace).commitSeenAt ?? '') : `pr${pullRequest.number}`;
  const label = pullRequest === undefined ? '' : `-${occasion}`;
  const last = listReportingRuns(deps, workspace, commit).at(-1);
  const repeats =
    isReopened === true && (last?.status?.phase === 'failed' || last?.status?.phase === 'cancelled');
  const name = appendNameSuffix(
    workspaceName,
    `${label}-${commit.slice(0, 7)}-${shortHashOfParts(uid, occasion, commit, ...(repeats ? [nameCheck(workspace)] : []))}`,
  );
  if (deps.caches.runs.get(namespace, name) !== undefined) return undefined;
  const spec: TerraformRunSpec = {
    workspaceRef: { name: workspaceName },
    type: pullRequest === undefined && workspace.spec.planOnly !== true ? 'plan_and_apply' : 'plan_only',
    vcs,
    description: pullRequest === undefined ? `push to ${vcs.branch}` : `pull request ${pullRequest.number}`,
  };
  const refusal = checkWorkspaceAcceptsRun(deps.runIndex, workspace, { spec });
  if (refusal !== undefined) return refusal;
  const origin = { kind: 'vcs', commit } as const;
  const created = await createStampedTfRun(deps, {
    namespace,
    name,
    spec,
    origin,
    requester: SYSTEM_REQUESTER,
  });
  return created.kind === 'created' ? undefined : created;
}
