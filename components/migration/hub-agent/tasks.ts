import { verifyMigrationToken, MigrationRejectedError } from '../../../api/migration/signed-token.js';
import type { HubStepAttempt } from '../../../activities/migration/shared/step-activity.js';
import {
  HUB_PROTOCOL_VERSION,
  READ_ONLY_STEPS,
  type AgentHello,
  type MigrationTask,
} from '../../../workflows/migration/contract-steps.js';
import type { AgentHub, HubTaskContext } from './hub.js';
import { SOURCE_STEPS } from './source/steps.js';
import { TARGET_STEPS } from './target/steps.js';

/** Every step that an agent serves. */
export const HUB_STEP_NAMES = ['hello', ...Object.keys(SOURCE_STEPS), ...Object.keys(TARGET_STEPS)];

/**
 * The only path from a Temporal task to a step (M8.4).
 *
 * @throws MigrationRejectedError, before any read or write, unless the signed token gives this hub the role that the
 *   step belongs to
 */
export async function runHubTask(
  hub: AgentHub,
  step: string,
  task: MigrationTask | undefined,
  { workflowId, signal }: HubStepAttempt,
): Promise<unknown> {
  const run = verifyMigrationToken(task?.voucher, {
    publicKeys: hub.tokenKeys(),
    workflowId,
    now: hub.kube.now(),
  });
  if (hub.name !== run.from && hub.name !== run.to)
    throw new MigrationRejectedError(`the signed token is not for hub ${hub.name}`);
  const { publicKey } = hub.identity;
  if (step === 'hello') return { protocol: HUB_PROTOCOL_VERSION, publicKey } satisfies AgentHello;
  const role = hub.name === run.from ? 'source' : 'target';
  if (run.keys[role] !== publicKey)
    throw new MigrationRejectedError(`this agent's key is not the trusted key of ${hub.name}`);
  if (run.operation === 'Preflight' && !READ_ONLY_STEPS.includes(step))
    throw new MigrationRejectedError('a preflight check cannot make changes');
  const steps: Record<string, (context: HubTaskContext, input: never) => Promise<unknown>> =
    role === 'source' ? SOURCE_STEPS : TARGET_STEPS;
  const handler = steps[step];
  if (handler === undefined) throw new MigrationRejectedError(`${step} is not a step of the ${role}`);
  return handler({ ...hub, run, step, signal }, task as never);
}
