/** Run accessors shared by several parts of the bridge. */
import type { TerraformRunSpec, TerraformRunStatus } from '../../../api/terraform/schema/run.js';
import type { RunType } from '../../../workflows/terraform/contract.js';
import { readRunOrigin } from '../activities/create-run.js';
import type { CachedRun } from '../types.js';

/** Returns a run's type, treating `plan` as `plan_only` (T1.3). */
export const normalizeRunType = ({ type = 'plan_and_apply' }: Pick<TerraformRunSpec, 'type'>): RunType =>
  type === 'plan' ? 'plan_only' : type;

/** Whether a run is waiting for its turn, according to its status. */
export const isWaitingForTurn = (status: TerraformRunStatus | undefined): boolean =>
  status?.phase === undefined || status.phase === 'pending';

/** Whether a run plans a commit as a push would, so that its result is that of the commit. */
export const isRunOfCommit = (spec: TerraformRunSpec): boolean =>
  spec.vcs !== undefined &&
  spec.type !== 'drift_check' &&
  spec.configuration === undefined &&
  ![spec.isDestroy, spec.refreshOnly, spec.reconcile].includes(true) &&
  [spec.targets, spec.replace, spec.variables].every((list = []) => list.length === 0);

export function isEmergencyRun(run: Pick<CachedRun, 'metadata'>): boolean {
  const origin = readRunOrigin(run);
  return origin?.kind === 'action' && origin.urgency !== undefined;
}
