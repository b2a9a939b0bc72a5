/** Pure functions that maintain the status rows of a plan's resources during an apply (T4.4). */
import type { InDoubt, ResourceMove } from '../../api/terraform/operation-result.js';
import { shortAddress } from '../../api/terraform/plan-facts.js';
import type { PlanFacts } from '../../api/terraform/plan-facts.js';
import type { TfRunUpdate } from './contract-updates.js';

/** The resource rows in a run's status. */
export type Resources = NonNullable<TfRunUpdate['resources']>;
type Row = Resources['rows'][number];

/** Returns the rows for a plan that has not been applied yet. */
export function plannedRows({ resources, resourceCount }: PlanFacts): Resources {
  return {
    rows: resources.map(({ address, action }) => ({
      resourceAddress: shortAddress(address),
      action,
      applyStatus: 'pending',
    })),
    leftOut: Math.max(0, resourceCount - resources.length),
  };
}

/** Applies the engine's progress to the rows. Rows without a move are unchanged. */
export function movedRows({ rows, leftOut }: Resources, moves: readonly ResourceMove[]): Resources {
  const byAddress = new Map<string, ResourceMove[]>();
  for (const move of moves) {
    const address = shortAddress(move.address);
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

/** Finalizes the rows after an apply. Actions that started but did not finish become `unknown`. */
export function settledRows(
  { rows, leftOut }: Resources,
  inDoubt: readonly { address: string }[],
): Resources {
  const doubted = new Set(inDoubt.map(({ address }) => shortAddress(address)));
  return {
    rows: rows.map((row) =>
      row.applyStatus === 'applying' || doubted.has(row.resourceAddress)
        ? { ...row, applyStatus: 'unknown' }
        : row,
    ),
    leftOut,
  };
}

/** Reduces in-doubt entries to the fields shown in status. */
export const briefDoubts = (inDoubt: readonly InDoubt[]): Pick<InDoubt, 'address' | 'action' | 'id'>[] =>
  inDoubt.map(({ address, action, id }) => ({ address, action, ...(id !== undefined && { id }) }));
