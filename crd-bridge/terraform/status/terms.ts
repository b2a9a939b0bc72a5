/** Words of a run that several parts of the bridge ask for. */
import type { TerraformRunSpec, TerraformRunStatus } from '../../../api/terraform/schema/run.js';
import type { RunType } from '../../../workflows/terraform/contract.js';

/** What a run does; `plan` is read as `plan_only` (T1.3). */
export const typeOf = ({ type = 'plan_and_apply' }: Pick<TerraformRunSpec, 'type'>): RunType =>
  type === 'plan' ? 'plan_only' : type;

/** Whether a run waits for its turn, as far as its status tells. */
export const isWaiting = (status: TerraformRunStatus | undefined): boolean =>
  status?.phase === undefined || status.phase === 'pending';
