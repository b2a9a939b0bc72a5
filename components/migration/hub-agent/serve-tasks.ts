import type { ComponentContext } from '../../../runtime/run-program.js';
import type { RemoteComponent } from '../shared/remote-component.js';
import { connectRemoteComponent, serveActivities } from '../shared/remote-worker.js';
import { createStepActivity } from '../../../activities/migration/shared/step-activity.js';
import type { MigrationTask } from '../../../workflows/migration/contract-steps.js';
import { hubQueues } from '../../../workflows/migration/contract.js';
import type { HubAgentConfig } from './config.js';
import type { AgentHub } from './hub.js';
import { runHubTask, HUB_STEP_NAMES } from './tasks.js';

/** Handles Temporal tasks until the process is asked to stop (M8.1). */
export async function serveTemporalTasks(
  hub: AgentHub,
  component: RemoteComponent,
  context: ComponentContext<HubAgentConfig>,
): Promise<void> {
  const { config, log, stopped } = context;
  log.info(
    { hub: hub.name, publicKey: hub.identity.publicKey },
    'this key must be trusted on the global hub',
  );
  const createActivity = (step: string): unknown =>
    createStepActivity(async (task: MigrationTask, attempt) => {
      const result = await runHubTask(hub, step, task, attempt);
      log.info({ step, workflowId: attempt.workflowId }, 'step returned');
      return result;
    }, hub.classifyError);
  await serveActivities(component, {
    temporal: await connectRemoteComponent(component, context),
    queues: Object.values(hubQueues(config.global ?? '', hub.name)),
    activities: Object.fromEntries(HUB_STEP_NAMES.map((step) => [step, createActivity(step)])),
    stopped,
  });
}
