import type { ProgramContext } from '../../../runtime/run-program.js';
import type { Satellite } from '../shared/satellite.js';
import { connectSatellite, serveActivities } from '../shared/satellite-worker.js';
import { stepActivity } from '../shared/step-activity.js';
import type { Task } from '../../../workflows/migration/contract-steps.js';
import { hubQueues } from '../../../workflows/migration/contract.js';
import type { AgentConfig } from './config.js';
import type { Hub } from './hub.js';
import { performTask, STEP_NAMES } from './tasks.js';

/** Handles Temporal tasks until the process is asked to stop (M8.1). */
export async function serveTasks(
  hub: Hub,
  satellite: Satellite,
  context: ProgramContext<AgentConfig>,
): Promise<void> {
  const { config, log, stopped } = context;
  log.info(
    { hub: hub.name, publicKey: hub.identity.publicKey },
    'this key must be trusted on the global hub',
  );
  const activityOf = (step: string): unknown =>
    stepActivity(async (task: Task, attempt) => {
      const answer = await performTask(hub, step, task, attempt);
      log.info({ step, workflowId: attempt.workflowId }, 'step returned');
      return answer;
    }, hub.judge);
  await serveActivities(satellite, {
    temporal: await connectSatellite(satellite, context),
    queues: Object.values(hubQueues(config.global ?? '', hub.name)),
    activities: Object.fromEntries(STEP_NAMES.map((step) => [step, activityOf(step)])),
    stopped,
  });
}
