import { findViewedCondition } from '../../../../api/core/view/parts.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import type { ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { getObject } from '../resources.js';

/**
 * The exit code of `drover revert --watch --strict` after reverts that have succeeded.
 *
 * @param targets the executions that they have undone, in that order
 */
export async function requireFullRevert(
  { formatCommand, terminal }: CommandContext,
  { kube, namespace }: ClusterConnection,
  targets: readonly DRPlanExecution[],
): Promise<number> {
  const read = (name: string): Promise<DRPlanExecution> =>
    getObject(kube, 'DRPlanExecution', namespace, name, formatCommand);
  for (const target of targets) {
    const { name } = target.metadata;
    const revertedBy = (await read(name)).status?.revertedBy?.name;
    const { status = {} } = revertedBy === undefined ? {} : await read(revertedBy);
    // The revert of a later attempt is not complete by itself, because the earlier ones were still in effect.
    const isFull =
      target === targets.at(-1)
        ? findViewedCondition(status, 'FullyReverted')?.status === 'True'
        : revertedBy !== undefined && (status.unreverted ?? []).length === 0;
    if (isFull) continue;
    terminal.note(`execution "${name}" is not fully reverted, which --strict counts as a failure`);
    return EXIT.invalid;
  }
  return EXIT.ok;
}
