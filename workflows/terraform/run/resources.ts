/** Pure functions that maintain the status rows of a plan's resources during an apply (T4.4). */
import type { InDoubt, ResourceMove } from '../../../api/terraform/operation/result.js';
import { countPlanChanges, shortenAddress } from '../../../api/terraform/plans/facts.js';
import type { PlanFacts } from '../../../api/terraform/plans/facts.js';
import type { TfRunUpdate } from '../contract/updates.js';

/** The resource rows in a run's status. */
export type RunResourceRows = NonNullable<TfRunUpdate['resources']>;
type Row = RunResourceRows['rows'][number];

/** Returns the status section that summarizes a plan (T30.4). */
export function summarizePlan(planDigest: string, facts: PlanFacts): NonNullable<TfRunUpdate['plan']> {
  const { stateChanges, unaccepted } = facts;
  return {
    ...countPlanChanges(facts),
    planDigest,
    ...(stateChanges !== undefined && { stateChanges }),
    ...(unaccepted !== undefined && { unacceptedDestroys: unaccepted.addresses }),
  };
}

/** Returns the rows for a plan that has not been applied yet. */
export function buildPlannedRows({ resources, resourceCount }: PlanFacts): RunResourceRows {
  return {
    rows: resources.map(({ address, action }) => ({
      resourceAddress: shortenAddress(address),
      action,
      applyStatus: 'pending',
    })),
    leftOut: Math.max(0, resourceCount - resources.length),
  };
}

/** Applies the engine's progress to the rows. Rows without a move are unchanged. */
export function applyMovesToRows(
  { rows, leftOut }: RunResourceRows,
  moves: readonly ResourceMove[],
): RunResourceRows {
  const byAddress = new Map<string, ResourceMove[]>();
  for (const move of moves) {
    const address = shortenAddress(move.address);
    byAddress.set(address, [...(byAddress.get(address) ?? []), move]);
  }
  return {
    rows: rows.map((row) => {
      const own = byAddress.get(row.resourceAddress);
      return own === undefined ? row : { ...row, applyStatus: statusOf(row, own) };
    }),
    leftOut,
  };
}

/** A replacement is complete once both its delete and its create are. */
function statusOf({ action }: Row, moves: readonly ResourceMove[]): Row['applyStatus'] {
  if (moves.some(({ status }) => status === 'failed')) return 'failed';
  const completed = moves.filter(({ status }) => status === 'completed').length;
  return completed >= (action === 'replace' ? 2 : 1) ? 'completed' : 'applying';
}

/** Completes all rows after a successful apply. Progress is reported for only 200 resources, which may be other ones. */
export const completeResourceRows = ({ rows, leftOut }: RunResourceRows): RunResourceRows => ({
  rows: rows.map((row) => ({ ...row, applyStatus: 'completed' })),
  leftOut,
});

/** Finalizes the rows after any other apply. Actions that started but did not finish become `unknown`. */
export function finalizeResourceRows(
  { rows, leftOut }: RunResourceRows,
  inDoubt: readonly { address: string }[],
): RunResourceRows {
  const doubted = new Set(inDoubt.map(({ address }) => shortenAddress(address)));
  return {
    rows: rows.map((row) =>
      row.applyStatus === 'applying' || doubted.has(row.resourceAddress)
        ? { ...row, applyStatus: 'unknown' }
        : row,
    ),
    leftOut,
  };
}

export const withResourceIds = (
  { rows, leftOut }: RunResourceRows,
  ids: Record<string, string>,
): RunResourceRows => ({
  rows: rows.map((row) =>
    Object.hasOwn(ids, row.resourceAddress) ? { ...row, resourceId: ids[row.resourceAddress] } : row,
  ),
  leftOut,
});

/** Reduces in-doubt entries to the fields shown in status. */
export const summarizeInDoubt = (inDoubt: readonly InDoubt[]): Pick<InDoubt, 'address' | 'action' | 'id'>[] =>
  inDoubt.map(({ address, action, id }) => ({ address, action, ...(id !== undefined && { id }) }));
