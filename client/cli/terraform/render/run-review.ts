/** The parts of a run that both `describe` and `approve` show (T30.4, T30.5). */
import type { RunTaskOutcomes, TaskOutcome } from '../../../../api/terraform/review.js';
import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import { oneLine } from '../../core/render/text.js';

type TaskResult = NonNullable<NonNullable<TerraformRun['status']>['taskResults']>[number];

export const hasTaskFailed = ({ status }: Pick<TaskResult, 'status'>): boolean =>
  ['failed', 'error', 'timeout', 'unreachable'].includes(status);

export interface ChangeRow {
  action: string;
  address: string;
  /** Absent for a change to the state alone. */
  applyStatus?: string;
}

/** The least reversible changes come first. */
const ACTION_ORDER = ['delete', 'replace', 'forget', 'import', 'move', 'update', 'create'];

/** Lists the changes in a run's status, and counts those that it has no room for. */
export function listChangeRows({ status }: TerraformRun): { rows: ChangeRow[]; leftOut: number } {
  const { resources = [], resourcesLeftOut = 0, stateChanges = [] } = status ?? {};
  const { changesImport = 0, changesMove = 0, changesForget = 0 } = status ?? {};
  const rows: ChangeRow[] = [
    ...resources.map(({ resourceAddress, ...row }) => ({ ...row, address: oneLine(resourceAddress) })),
    ...stateChanges.map(({ action, address, from }) => ({
      action,
      address: oneLine(from === undefined ? address : `${from} -> ${address}`),
    })),
  ];
  return {
    rows: rows.sort((a, b) => ACTION_ORDER.indexOf(a.action) - ACTION_ORDER.indexOf(b.action)),
    leftOut: resourcesLeftOut + changesImport + changesMove + changesForget - stateChanges.length,
  };
}

/** Returns a task's link and outcomes, one per line. */
export function taskDetailLines(
  { name, stage, url }: TaskResult,
  all: RunTaskOutcomes['tasks'],
  maxOutcomes = Infinity,
): string[] {
  const outcomes = all.find((task) => task.name === name && task.stage === stage)?.outcomes ?? [];
  return [
    ...(url === undefined ? [] : [oneLine(url)]),
    ...outcomes.slice(0, maxOutcomes).map(formatOutcome),
    ...(outcomes.length > maxOutcomes ? [`and ${outcomes.length - maxOutcomes} more outcomes`] : []),
  ];
}

const formatOutcome = ({ id, description, tags, url = '' }: TaskOutcome): string =>
  oneLine(
    `- ${id === '' ? '' : `${id}: `}${description}${tags.length === 0 ? '' : ` (${tags.join(', ')})`} ${url}`,
  );

/** An advisory task does not stop the run, so its failure is easy to miss. */
export const listAdvisoryWarnings = ({ status }: TerraformRun): string[] =>
  (status?.taskResults ?? [])
    .filter((task) => task.enforcementLevel === 'advisory' && hasTaskFailed(task))
    .map(({ name, stage, status: result, message }) =>
      oneLine(
        `advisory task ${name} did not pass at ${stage} (${result})${message === undefined ? '' : `: ${message}`}`,
      ),
    );

/** The commit that the run fetched, or else the one that it was started for. */
export function formatRunCommit({ spec, status }: TerraformRun): string | undefined {
  const vcs = status?.vcs ?? spec.vcs;
  if (vcs === undefined) return undefined;
  const { commit, branch, pullRequest } = vcs;
  const message = status?.vcs?.message;
  return oneLine(
    [
      commit,
      branch === undefined ? '' : ` on ${branch}`,
      pullRequest === undefined ? '' : `, pull request #${pullRequest.number}`,
      message === undefined ? '' : `: ${message}`,
    ].join(''),
  );
}
