/** Computes `status.vcs` of a workspace and the time of its next check (T24.1). Pure. */
import { backoffMs } from '../../../api/core/backoff.js';
import { parseDuration } from '../../../api/core/duration.js';
import type { Refusal } from '../../../api/core/refusal.js';
import type { WorkspaceVcsStatus } from '../../../api/terraform/schema/vcs.js';
import type { Workspace, WorkspaceStatus } from '../../../api/terraform/schema/workspace.js';
import type { BranchCheck, BranchCheckTask } from '../../../workflows/terraform/contract-vcs.js';
import { setCondition, type ConditionUpdate } from '../../core/conditions.js';
import { shortHashOfParts } from '../activities/create-run.js';

const CONDITION = 'VcsReady';
const RETRY = { minMs: 5_000, maxMs: 300_000 };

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
  const { checkedGeneration, failures, pending = [], lastCheckAt = '' } = readBranchStatus(workspace);
  if (checkedGeneration !== workspace.metadata.generation) return 0;
  if (failures === undefined && pending.length > 0) return 0;
  const pollMs = parseDuration(workspace.spec.vcs?.pollInterval ?? '') ?? Infinity;
  const waitMs = Math.min(pollMs, failures === undefined ? Infinity : backoffMs(RETRY, failures, 1));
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
  | { kind: 'checked'; check: BranchCheck; removed: NonNullable<WorkspaceVcsStatus['removed']> }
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
  const { pending: before = [], removed: _, ...rest } = ended;
  const pending = before.filter((delivery) => !handled.some((each) => isSameDelivery(each, delivery)));
  const vcs: WorkspaceVcsStatus = {
    ...rest,
    ...(head !== known.commit && { commit: head, commitSeenAt: now }),
    ...(pending.length > 0 && { pending }),
    ...(removed.length > 0 && { removed }),
  };
  const message = `branch ${JSON.stringify(spec.configuration.git?.ref)} is at ${head.slice(0, 12)}`;
  return withVcsCondition(
    { metadata, status: { ...status, vcs } },
    { status: 'True', reason: 'Checked', message },
    now,
  );
}

export function withoutVcsStatus(status: WorkspaceStatus | undefined): WorkspaceStatus {
  const { vcs: _, conditions = [], ...rest } = status ?? {};
  return { ...rest, conditions: conditions.filter(({ type }) => type !== CONDITION) };
}
