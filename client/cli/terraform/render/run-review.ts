/** The parts of a run that both `describe` and `approve` show (T30.4, T30.5). */
import type { RunTaskOutcomes, TaskOutcome } from '../../../../api/terraform/review.js';
import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import { oneLine } from '../../core/render/text.js';
import { hasTaskFailed, type RunTaskResult } from '../../../../api/terraform/run-summary.js';
import { asWarning, type Warning } from '../../../../api/core/warning.js';

/** Returns a task's link and outcomes, one per line. */
export function taskDetailLines(
  { name, stage, url }: RunTaskResult,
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
export const listAdvisoryWarnings = ({ status }: TerraformRun): Warning[] =>
  (status?.taskResults ?? [])
    .filter((task) => task.enforcementLevel === 'advisory' && hasTaskFailed(task))
    .map(({ name, stage, status: result, message }) =>
      asWarning(
        'AdvisoryTaskFailed',
        oneLine(
          `advisory task ${name} did not pass at ${stage} (${result})${message === undefined ? '' : `: ${message}`}`,
        ),
      ),
    );
