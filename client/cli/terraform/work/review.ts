import { countOf } from '../../../../api/core/text.js';
import { findViewedCondition } from '../../../../api/core/view/parts.js';
import { asWarning, type Warning } from '../../../../api/core/warning.js';
import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import { CliError, usageError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { oneLine } from '../../core/render/text.js';
import { getTf, parseTfName } from '../objects.js';
import { hasTfRunEnded, formatTfRunPhase, formatPlanSummary } from '../plan-summary.js';
import { planTextLines } from '../render/plan-text.js';
import { listAdvisoryWarnings, taskDetailLines } from '../render/run-review.js';
import { confirmAndSubmitTfRequest } from '../request.js';
import type { ServerOptions } from '../server/access.js';
import { fetchReviewDetails, type ReviewDetails } from '../server/review-client.js';
import { watchTfRun } from '../watch/watch-run.js';
import { formatRunCommit, listChangeRows } from '../../../../api/terraform/run-summary.js';

/** Options of `drover tf approve` and `drover tf reject`. */
export interface ReviewOptions extends ServerOptions {
  digest?: string;
  reason?: string;
  ack?: string;
  watch?: boolean;
  yes?: boolean;
}

/** The maximum number of resources listed in the confirmation prompt. */
const MAX_SHOWN = 20;
/** The maximum number of outcomes listed for each task. */
const MAX_OUTCOMES = 10;
/** A longer plan would scroll out of sight, so the prompt points to `tf show` instead. */
const MAX_PLAN_LINES = 500;

const NO_DETAILS: ReviewDetails = { outcomes: [] };

/** Approves or rejects the plan of a run. */
export async function reviewTfPlan(
  context: CommandContext,
  answer: 'approve' | 'reject',
  text: string,
  options: ReviewOptions,
): Promise<number> {
  if (options.digest !== undefined && !/^[0-9a-f]{12,64}$/.test(options.digest))
    throw usageError(
      `--digest ${options.digest}: expected at least the first 12 digits of a digest, in lower case`,
    );
  const { name } = parseTfName(text, ['TerraformRun']);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const run = await getTf({ kube, namespace, formatCommand: context.formatCommand }, 'TerraformRun', name);
  const digest = requirePendingDigest(context, run, options.digest);
  const { planText, outcomes } =
    answer === 'approve'
      ? await fetchReviewDetails(context, { cluster, options }, { run, withPlanText: true })
      : NO_DETAILS;
  const isPlanShown = printPlanText(context, planText);
  const commit = formatRunCommit(run);
  await confirmAndSubmitTfRequest(
    context,
    cluster,
    {
      kind: 'TerraformRun',
      name,
      verb: answer,
      // Send the full digest of the plan that was shown, so that the review cannot apply to another plan.
      text: [
        digest,
        ...(options.ack === undefined ? [] : [`ack=${options.ack}`]),
        ...(options.reason === undefined ? [] : [oneLine(options.reason)]),
      ].join(' '),
    },
    {
      intent: {
        question: `${answer === 'approve' ? 'Approve' : 'Reject'} the plan of run ${name}?`,
        facts: [
          ['namespace', namespace],
          ['workspace', run.spec.workspaceRef.name],
          [
            'run',
            `${name}, ${formatTfRunPhase(run)}, requested by ${oneLine(run.status?.requester ?? 'an unknown user')}`,
          ],
          ...(commit === undefined ? [] : [['commit', oneLine(commit)] as const]),
          ['plan', formatPlanSummary(run.status) ?? 'none'],
          ...formatResourceChanges(run).map((line) => ['', line] as const),
          ...(isPlanShown ? [] : [['full plan', context.formatCommand(`tf show ${name}`)] as const]),
          ...listTaskFacts(run, outcomes),
          ['approved by', formatApprovers(run)],
        ],
        warnings: buildWarnings(run, answer),
      },
      yes: options.yes === true,
    },
  );
  if (options.watch === true) {
    const { uid } = run.metadata;
    return watchTfRun(
      context,
      kube,
      { namespace, name, ...(uid !== undefined && { uid }) },
      {
        isAnswerPending: (now) => now.status?.phase === 'apply_pending' && !hasDecidedOnAnswer(now, run),
      },
    );
  }
  context.terminal.note(`next: ${context.formatCommand(`tf watch ${name}`)}`);
  return EXIT.ok;
}

/** Whether the run shows a new answer, and still needs others. With the last one, it is about to continue. */
function hasDecidedOnAnswer(now: TerraformRun, before: TerraformRun): boolean {
  const count = ({ status }: TerraformRun): number => status?.answers?.length ?? 0;
  return count(now) > count(before) && findViewedCondition(now.status, 'Approved')?.status !== 'True';
}

/** Returns the digest of the pending plan. @throws CliError if no plan is pending or its digest differs */
function requirePendingDigest(
  context: CommandContext,
  run: TerraformRun,
  wanted: string | undefined,
): string {
  const { name } = run.metadata;
  const { phase, planDigest } = run.status ?? {};
  if (hasTfRunEnded(run))
    throw new CliError(
      `run "${name}" has already finished (${formatTfRunPhase(run)}); there is nothing to approve or reject`,
    );
  if (phase !== 'apply_pending' || planDigest === undefined)
    throw new CliError(`run "${name}" has no plan waiting for approval yet (${formatTfRunPhase(run)})`, {
      hints: [`watch it: ${context.formatCommand(`tf watch ${name}`)}`],
    });
  if (wanted !== undefined && !planDigest.startsWith(wanted))
    throw new CliError(
      `the plan of run "${name}" has digest ${planDigest.slice(0, wanted.length)}, not ${wanted}`,
      {
        hints: [`review it: ${context.formatCommand(`tf describe ${name}`)}`],
      },
    );
  return planDigest;
}

/** @returns whether the text was printed */
function printPlanText({ terminal }: CommandContext, text: string | undefined): boolean {
  if (text === undefined) return false;
  const lines = planTextLines(text, terminal.noteStyle);
  if (lines.length > MAX_PLAN_LINES) {
    terminal.note(`The plan has ${lines.length} lines, so only its summary is shown.\n`);
    return false;
  }
  terminal.note(`${lines.join('\n')}\n`);
  return true;
}

function formatResourceChanges(run: TerraformRun): string[] {
  const { rows, leftOut } = listChangeRows(run);
  const omitted = Math.max(0, rows.length - MAX_SHOWN) + leftOut;
  return [
    ...rows.slice(0, MAX_SHOWN).map(({ action, address }) => `${action} ${oneLine(address)}`),
    ...(omitted > 0 ? [`and ${omitted} more`] : []),
  ];
}

const listTaskFacts = ({ status }: TerraformRun, outcomes: ReviewDetails['outcomes']): [string, string][] =>
  (status?.taskResults ?? []).flatMap((task): [string, string][] => {
    const { name, stage, enforcementLevel, status: result, message } = task;
    return [
      [
        'task',
        oneLine(
          `${name} (${enforcementLevel}, ${stage}) ${result}${message === undefined ? '' : `: ${message}`}`,
        ),
      ],
      ...taskDetailLines(task, outcomes, MAX_OUTCOMES).map((line): [string, string] => ['', line]),
    ];
  });

const formatApprovers = ({ status }: TerraformRun): string =>
  (status?.answers ?? [])
    .filter(({ answer }) => answer === 'approve')
    .map(({ user }) => oneLine(user))
    .join(', ') || 'none';

function buildWarnings(run: TerraformRun, answer: 'approve' | 'reject'): Warning[] {
  if (answer === 'reject') return [];
  const { status } = run;
  const destroys = status?.changesDestroy ?? 0;
  return [
    ...(destroys > 0
      ? [asWarning('ApprovedDestroy', `${countOf(destroys, 'resource')} will be destroyed`)]
      : []),
    ...listAdvisoryWarnings(run),
    ...(status?.acknowledge ?? []).map(({ word, why }) =>
      asWarning('NotAcknowledged', oneLine(`pass --ack ${word} to acknowledge: ${why}`)),
    ),
  ];
}
