import { idempotencyKey, nestedExecutionName } from '../../../api/plan/naming.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import { effectOwnerOf, undoneUid } from '../../../workflows/plan/contract.js';
import type { NestedTask } from '../../../workflows/plan/contract/bridge.js';
import { mayBeLostWithSite } from './earlier-run.js';
import type { NestedRunObjects } from './run-objects.js';

/** Returns the runs that the action created, newest first, and the name of a recorded run that no longer exists. */
export async function findForwardRuns(
  objects: NestedRunObjects,
  { task }: NestedTask,
): Promise<{ runs: TerraformRun[]; gone?: string }> {
  const { run, at, forward } = task;
  const undone = run.target ?? run;
  const runs: TerraformRun[] = [];
  let gone: string | undefined;
  // An action that was interrupted in a later round has not recorded that round.
  for (let round = (forward?.round ?? 0) + 1; round >= 0; round -= 1) {
    const key = idempotencyKey({ uid: undoneUid(run), at, direction: 'forward', round });
    const name = nestedExecutionName({
      executionName: effectOwnerOf(undone).name,
      actionName: task.name,
      key,
    });
    const found = await objects.find(run.namespace, { name, key }, undone);
    if (found.run !== undefined) runs.push(found.run);
    else if (forward?.outputs?.run?.name === name || mayBeLostWithSite(task, round)) gone = name;
  }
  return { runs, ...(gone !== undefined && { gone }) };
}
