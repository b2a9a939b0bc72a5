/** Rows of the resources that a plan changes, as they move while it is applied (T4.4). Pure. */
import type { InDoubt, ResourceMove } from '../../api/terraform/operation-result.js';
import { shortAddress } from '../../api/terraform/plan-facts.js';
import type { PlanFacts } from '../../api/terraform/plan-facts.js';
import type { TfRunUpdate } from './contract-updates.js';

/** The rows that a run shows. */
export type Resources = NonNullable<TfRunUpdate['resources']>;
type Row = Resources['rows'][number];

/** Rows of a plan that nobody has begun to apply. */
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

/** The rows after what the engine has told, one by one: a row of which it tells nothing stays as it is. */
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

/** A replacement is completed once the old one is gone and the new one is there. */
function statusOf({ action }: Row, moves: readonly ResourceMove[]): Row['applyStatus'] {
  if (moves.some(({ status }) => status === 'failed')) return 'failed';
  const completed = moves.filter(({ status }) => status === 'completed').length;
  return completed >= (action === 'replace' ? 2 : 1) ? 'completed' : 'applying';
}

/** The rows once nothing moves any more: of what was begun and not ended, nobody knows. */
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

/** What is in doubt, as status names it. */
export const briefDoubts = (inDoubt: readonly InDoubt[]): Pick<InDoubt, 'address' | 'action' | 'id'>[] =>
  inDoubt.map(({ address, action, id }) => ({ address, action, ...(id !== undefined && { id }) }));
