/** Run accessors shared by several parts of the bridge. */
import type { TerraformRunSpec, TerraformRunStatus } from '../../../api/terraform/schema/run.js';
import type { RunType } from '../../../workflows/terraform/contract.js';

/** Returns a run's type, treating `plan` as `plan_only` (T1.3). */
export const normalizeRunType = ({ type = 'plan_and_apply' }: Pick<TerraformRunSpec, 'type'>): RunType =>
  type === 'plan' ? 'plan_only' : type;

/** Whether a run is waiting for its turn, according to its status. */
export const isWaitingForTurn = (status: TerraformRunStatus | undefined): boolean =>
  status?.phase === undefined || status.phase === 'pending';
