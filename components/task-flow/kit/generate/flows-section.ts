import type { Definition } from '../../../../api/task-flow/definition.js';
import type { AnyTask } from '../../../../api/task-flow/flow.js';

const taskText = (task: AnyTask): string =>
  task.sort === 'each' ? `${task.name} (for each: ${task.tasks.map(taskText).join(', ')})` : task.name;

/** Renders the statuses of a kind as a Mermaid diagram, and its flows as a table. */
export function renderFlowsSection({
  kind,
  flows,
  idle,
  initial,
  deletion,
  startOver = [],
}: Definition): string {
  const id = (status: string): string => `s${kind.statuses.indexOf(status)}`;
  const rows = flows.map((flow) => ({
    ...flow,
    to: flow.to ?? (flow.on === deletion?.status ? undefined : idle[0]),
  }));
  return [
    `## Flows of ${kind.kind}`,
    '',
    `\`select\` chooses the next status in ${idle.map((status) => `\`${status}\``).join(' and ')}.${typeof initial === 'string' ? ` The first status is \`${initial}\`.` : ''}`,
    ...startOver.map((status) => `In \`${status}\`, a new spec starts the object over.`),
    '',
    '```mermaid',
    'flowchart LR',
    ...kind.statuses.map((status) =>
      idle.includes(status) ? `  ${id(status)}(["${status}"])` : `  ${id(status)}["${status}"]`,
    ),
    ...rows.flatMap(({ name, on, to, onFailure }) => [
      `  ${id(on)} -->|"${name}"| ${to === undefined ? 'gone((gone))' : id(to)}`,
      ...(onFailure?.failureStatus === undefined
        ? []
        : [`  ${id(on)} -.->|failure| ${id(onFailure.failureStatus)}`]),
    ]),
    '```',
    '',
    '| Flow | Status | Tasks | After a failure |',
    '| --- | --- | --- | --- |',
    ...rows.map(
      ({ name, on, tasks, onFailure }) =>
        `| ${name} | \`${on}\` | ${tasks.map(taskText).join(', ')} | ${onFailure?.failureStatus === undefined ? (onFailure?.strategy ?? 'retry over') : `\`${onFailure.failureStatus}\``} |`,
    ),
    '',
  ].join('\n');
}
