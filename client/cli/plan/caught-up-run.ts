import type { DRPlanExecution } from '../../../api/plan/types.js';
import type { KubeClient } from '../../../kube/client.js';
import { followCatchUps } from '../../shared/catch-ups.js';
import type { CommandContext } from '../core/context.js';

/** Returns the execution that stands for a run after Drover's own catch-ups, and tells the user if it is another. */
export async function resolveCaughtUpRun(
  { terminal }: CommandContext,
  kube: KubeClient,
  run: DRPlanExecution,
): Promise<DRPlanExecution> {
  const onWait = (name: string): void =>
    terminal.note(`Drover is catching up on the owed steps; waiting for execution ${name}`);
  const last = await followCatchUps(kube, run, { onWait });
  if (last !== run) terminal.note(`Drover has continued ${run.metadata.name} as ${last.metadata.name}`);
  return last;
}
