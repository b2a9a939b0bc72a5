import type { Definition } from '../../../../api/task-flow/definition.js';
import type { AnyTask } from '../../../../api/task-flow/flow.js';
import type { EditRule, EditRules } from '../../../../api/task-flow/edit-rules.js';

const taskText = (task: AnyTask): string =>
  task.sort === 'each' ? `${task.name} (for each: ${task.tasks.map(taskText).join(', ')})` : task.name;

const EFFECTS = { applied: 'Applied', refused: 'Refused', atCreation: 'Counts only at creation' };

function describeEffect(given: EditRule): string {
  const rule = typeof given === 'string' ? { rule: given } : given;
  if ('at' in rule) return `Read at ${rule.at}`;
  return 'advice' in rule ? `${EFFECTS[rule.rule]}; ${rule.advice}` : EFFECTS[rule.rule];
}

function renderEditRules(edits: EditRules): string[] {
  const entries = Object.entries(edits).map(([path, rule]) => ({ path, effect: describeEffect(rule) }));
  const pathsOf = (wanted: string): string =>
    entries.flatMap(({ path, effect }) => (effect === wanted ? `\`${path}\`` : [])).join(', ');
  return [
    '| Edit of | Effect |',
    '| --- | --- |',
    ...[...new Set(entries.map(({ effect }) => effect))].map(
      (effect) => `| ${pathsOf(effect)} | ${effect} |`,
    ),
    '',
  ];
}

/** Renders the statuses of a kind as a Mermaid diagram, and its flows as a table. */
export function renderFlowsSection({
  kind,
  flows,
  idle,
  initial,
  deletion,
  startOver = [],
  edits,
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
    ...(edits === undefined ? [] : renderEditRules(edits)),
  ].join('\n');
}
