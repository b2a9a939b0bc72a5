/** The OceanBase operator, with tasks that wait for the harness before they start and before they return. */
// The tasks use this copy of the kit. Another copy would not recognize their errors.
import { runOperator } from 'drover/operator';
import type { Step } from '../../../api/task-flow/context.js';
import type { AnyTask, Awaitable } from '../../../api/task-flow/flow.js';
import { switchRoles } from '../../../components/task-flow/oceanbase/operation/switchover.js';
import oceanbase from '../../../components/task-flow/oceanbase/operator.js';
import { workflowIdOf } from '../../../scripts/task-flow/test-environment.js';

async function pass(boundary: string, { object, signal }: Step): Promise<void> {
  const query = new URLSearchParams({ boundary, workflowId: workflowIdOf(object) });
  // An attempt that was abandoned in the meantime also continues, because the kit is responsible for stopping it.
  await fetch(`${process.env.FAULTS_HOLDS_URL}?${String(query)}`, { signal }).catch(() => undefined);
}

const endsTask = (result: unknown): boolean =>
  result === undefined ||
  result === true ||
  Array.isArray(result) ||
  (result as { kind?: string }).kind === 'goTo';

const held =
  <Context extends Step, Result>(place: string, work: (c: Context) => Awaitable<Result>) =>
  async (c: Context): Promise<Result> => {
    const notes = place.endsWith(switchRoles.name) ? c.notes : undefined;
    const { sending } = (notes ?? {}) as { sending?: string };
    await pass(`before ${sending ?? place}`, c);
    const result = await work(c);
    if (endsTask(result)) await pass(`after ${place}`, c);
    else if (sending !== undefined) await pass(`after ${sending}`, c);
    return result;
  };

function heldTask(place: string, task: AnyTask): AnyTask {
  switch (task.sort) {
    case 'task':
      return { ...task, run: held(place, task.run) };
    case 'wait':
      return { ...task, until: held(place, task.until) };
    case 'each':
      return { ...task, items: held(place, task.items) };
  }
}

await runOperator({
  ...oceanbase,
  definitions: oceanbase.definitions.map((definition) => ({
    ...definition,
    tasks: new Map(
      [...definition.tasks].map(([name, task]) => [name, heldTask(`${definition.kind.kind}: ${name}`, task)]),
    ),
  })),
});
