/** Computes `status.vcs` of a workspace and the time of its next check (T24.1). Pure. */
import { backoffMs } from '../../../api/core/backoff.js';
import { parseDuration } from '../../../api/core/duration.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { MAX_TRACKED, type Revision, type WorkspaceVcsStatus } from '../../../api/terraform/schema/vcs.js';
import type { Workspace, WorkspaceStatus } from '../../../api/terraform/schema/workspace.js';
import type { BranchCheck, BranchCheckTask } from '../../../workflows/terraform/contract/vcs.js';
import { setCondition, type ConditionUpdate } from '../../core/status/conditions.js';
import { shortHashOfParts } from '../activities/create-run.js';
import { pathPatternWarnings } from '../../../api/terraform/validate/path-patterns.js';

const CONDITION = 'VcsReady';
const RETRY = { minMs: 5_000, maxMs: 300_000 };

/** A host's replica can show a commit some seconds after the webhook. */
const LAG = { everyMs: 5_000, forMs: 60_000 };

type Delivery = BranchCheckTask['deliveries'][number];

export const isSameDelivery = (one: Delivery, other: Delivery): boolean =>
  one.commit === other.commit && one.pullRequest?.number === other.pullRequest?.number;

/** Returns what is known about the workspace's current branch. A change of repository or branch starts afresh. */
export function readBranchStatus({ spec, status }: Workspace): WorkspaceVcsStatus {
  const { url = '', ref = '' } = spec.configuration.git ?? {};
  const source = shortHashOfParts(url, ref);
  return status?.vcs?.source === source ? status.vcs : { source };
}

/** Returns the milliseconds until the next check, or undefined if the workspace waits for a webhook. */
export function timeUntilCheck(workspace: Workspace, now: Date): number | undefined {
  const {
    checkedGeneration,
    expected,
    failures,
    pending = [],
    lastCheckAt = '',
  } = readBranchStatus(workspace);
  if (checkedGeneration !== workspace.metadata.generation) return 0;
  if (failures === undefined && pending.length > 0) return 0;
  const pollMs = parseDuration(workspace.spec.vcs?.pollInterval ?? '') ?? Infinity;
  const lagMs = expected === undefined ? Infinity : LAG.everyMs;
  const waitMs = Math.min(pollMs, failures === undefined ? lagMs : backoffMs(RETRY, failures, 1));
  return waitMs === Infinity ? undefined : Math.max(Date.parse(lastCheckAt) + waitMs - now.getTime(), 0);
}

export const withVcsCondition = (
  { metadata, status }: Pick<Workspace, 'metadata' | 'status'>,
  condition: Pick<ConditionUpdate, 'status' | 'reason' | 'message'>,
  now: string,
): WorkspaceStatus => ({
  ...status,
  conditions: setCondition(
    status?.conditions,
    { type: CONDITION, ...condition, observedGeneration: metadata.generation },
    now,
  ),
});

/** How a check has ended. After a failure, its deliveries stay pending. */
export type CheckOutcome =
  | {
      kind: 'checked';
      check: BranchCheck;
      removed: NonNullable<WorkspaceVcsStatus['removed']>;
      untouched?: Revision[];
    }
  | ({ kind: 'refused' } & Refusal);

export function withCheckOutcome(workspace: Workspace, outcome: CheckOutcome, now: string): WorkspaceStatus {
  const { metadata, spec, status } = workspace;
  const { failures = 0, checks = 0, ...known } = readBranchStatus(workspace);
  const ended = { ...known, checks: checks + 1, lastCheckAt: now, checkedGeneration: metadata.generation };
  if (outcome.kind === 'refused') {
    const failed = { status: 'False', reason: outcome.reason, message: outcome.message } as const;
    return withVcsCondition(
      { metadata, status: { ...status, vcs: { ...ended, failures: failures + 1 } } },
      failed,
      now,
    );
  }
  const {
    check: { head, handled },
    removed,
  } = outcome;
  const { pending: before = [], removed: _, expected: __, ...rest } = ended;
  const expected = findExpected(known, outcome.check, now);
  const untouched = [
    ...(known.untouched ?? []),
    ...(outcome.untouched ?? []).map((each) => ({ ...each, check: checks })),
  ];
  const pending = before.filter((delivery) => !handled.some((each) => isSameDelivery(each, delivery)));
  const vcs: WorkspaceVcsStatus = {
    ...rest,
    ...(head !== known.commit && { commit: head, commitSeenAt: now }),
    ...(pending.length > 0 && { pending }),
    ...(removed.length > 0 && { removed }),
    ...(expected !== undefined && { expected }),
    ...(untouched.length > 0 && { untouched: untouched.slice(-MAX_TRACKED) }),
  };
  const message = [
    `branch ${JSON.stringify(spec.configuration.git?.ref)} is at ${head.slice(0, 12)}`,
    ...pathPatternWarnings(spec.vcs?.paths)
      .slice(0, 1)
      .map((problem) => `${problem.path} ${problem.message}`),
  ].join('; ');
  return withVcsCondition(
    { metadata, status: { ...status, vcs } },
    { status: 'True', reason: 'Checked', message },
    now,
  );
}

function findExpected(
  { commit: previous, expected }: WorkspaceVcsStatus,
  { head, handled, pushes }: BranchCheck,
  now: string,
): WorkspaceVcsStatus['expected'] {
  const unseen = handled.findLast(
    ({ commit, pullRequest }) => pullRequest === undefined && ![head, previous, ...pushes].includes(commit),
  );
  if (unseen !== undefined)
    return { commit: unseen.commit, until: new Date(Date.parse(now) + LAG.forMs).toISOString() };
  // The checks go on when the commit appears, because another one may have been reported before it.
  return Date.parse(expected?.until ?? '') > Date.parse(now) ? expected : undefined;
}

export function withoutVcsStatus(status: WorkspaceStatus | undefined): WorkspaceStatus {
  const { vcs: _, conditions = [], ...rest } = status ?? {};
  return { ...rest, conditions: conditions.filter(({ type }) => type !== CONDITION) };
}
