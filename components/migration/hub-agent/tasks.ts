import { openVoucher, Refused } from '../../../api/migration/voucher.js';
import type { StepAttempt } from '../shared/step-activity.js';
import {
  PROTOCOL,
  READING_STEPS,
  type Hello,
  type Task,
} from '../../../workflows/migration/contract-steps.js';
import type { Hub, TaskContext } from './hub.js';
import { SOURCE_STEPS } from './source/steps.js';
import { TARGET_STEPS } from './target/steps.js';

/** Every step that an agent serves. */
export const STEP_NAMES = ['hello', ...Object.keys(SOURCE_STEPS), ...Object.keys(TARGET_STEPS)];

/**
 * The only path from a Temporal task to a step (M8.4).
 *
 * @throws MigrationRejectedError, before any read or write, unless the signed token gives this hub the role that the
 *   step belongs to
 */
export async function performTask(
  hub: Hub,
  step: string,
  task: Task | undefined,
  { workflowId, signal }: StepAttempt,
): Promise<unknown> {
  const run = openVoucher(task?.voucher, { publicKeys: hub.voucherKeys(), workflowId, now: hub.kube.now() });
  if (hub.name !== run.from && hub.name !== run.to)
    throw new Refused(`the signed token is not for hub ${hub.name}`);
  const { publicKey } = hub.identity;
  if (step === 'hello') return { protocol: PROTOCOL, publicKey } satisfies Hello;
  const role = hub.name === run.from ? 'source' : 'target';
  if (run.keys[role] !== publicKey)
    throw new Refused(`this agent's key is not the trusted key of ${hub.name}`);
  if (run.operation === 'Preflight' && !READING_STEPS.includes(step))
    throw new Refused('a preflight check cannot make changes');
  const steps: Record<string, (context: TaskContext, input: never) => Promise<unknown>> =
    role === 'source' ? SOURCE_STEPS : TARGET_STEPS;
  const handler = steps[step];
  if (handler === undefined) throw new Refused(`${step} is not a step of the ${role}`);
  return handler({ ...hub, run, step, signal }, task as never);
}
