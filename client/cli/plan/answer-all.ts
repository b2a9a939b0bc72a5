/** Answers the approvals of many executions, and of the executions that they nest, with one confirmation (O12.17). */
import { groupBy } from '../../../api/core/group-by.js';
import { countOf, formatTruncatedList, printable } from '../../../api/core/text.js';
import { findOpenProposal } from '../../../api/plan/actions/approval-answers.js';
import { isOpenRun } from '../../../api/plan/runs/links.js';
import { listActionStatuses } from '../../../api/plan/status-actions.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import type { KubeClient } from '../../../kube/client.js';
import { selectApprovals } from '../../shared/executions.js';
import { CliError } from '../core/cli-error.js';
import type { ClusterConnection } from '../core/cluster.js';
import { confirmAction } from '../core/confirm.js';
import type { CommandContext } from '../core/context.js';
import { EXIT } from '../core/exit-codes.js';
import {
  describeAction,
  describeProposal,
  readInputs,
  sendAnswer,
  UNVERIFIED_ANSWER,
} from './answer-subject.js';
import type { AnswerOptions, AnswerSubject } from './answer-subject.js';
import { buildContextFact, qualifiedNameOf, sendForEach } from './moves/group.js';
import { keyFor } from './resources.js';

const MAX_NAMED = 20;

/** These executions, and the open ones below them. */
async function withNestedRuns(
  kube: KubeClient,
  runs: readonly DRPlanExecution[],
): Promise<DRPlanExecution[]> {
  if (runs.length === 0) return [];
  const reads = runs.flatMap(({ metadata: { namespace = 'default' }, status }) =>
    listActionStatuses(status?.stageStatuses).flatMap(({ phase, outputs }) =>
      phase === 'Running' && outputs?.planExecutionRef !== undefined
        ? kube.get<DRPlanExecution>(keyFor('DRPlanExecution', namespace, outputs.planExecutionRef.name))
        : [],
    ),
  );
  const nested = (await Promise.all(reads)).flatMap((run) =>
    run !== undefined && isOpenRun(run) ? run : [],
  );
  return [...runs, ...(await withNestedRuns(kube, nested))];
}

function listSubjects(run: DRPlanExecution, options: AnswerOptions): AnswerSubject[] {
  if (findOpenProposal(run.status) === undefined) return selectApprovals(run, options).map(describeAction);
  return (options.stage ?? options.action) === undefined ? [describeProposal(run, options)] : [];
}

/**
 * @returns the exit code, or undefined if nothing waits
 * @throws CliError if they wait in different stages, because who has moved the data has not yet switched the traffic
 */
export async function answerAll(
  context: CommandContext,
  cluster: ClusterConnection,
  { answer, runs }: { answer: 'approve' | 'reject'; runs: readonly DRPlanExecution[] },
  options: AnswerOptions,
): Promise<number | undefined> {
  const { terminal } = context;
  const items = (await withNestedRuns(cluster.kube, runs)).flatMap((subject) =>
    listSubjects(subject, options).map((asked) => ({
      subject,
      asked,
      values: answer === 'approve' ? readInputs(asked.state, options) : undefined,
    })),
  );
  if (items.length === 0) return undefined;
  const stages = [...groupBy(items, ({ asked }) => asked.stage)];
  if (stages.length > 1 && options.action === undefined)
    throw new CliError('the approvals belong to different stages', {
      hints: stages.map(([stage, own]) =>
        stage === undefined
          ? `answer each proposal by its name: ${formatTruncatedList(
              own.map(({ subject }) => qualifiedNameOf(subject)),
              MAX_NAMED,
            )}`
          : printable(`for ${countOf(own.length, 'approval')}, add --stage ${stage}`),
      ),
    });
  const facts = items.map(
    ({ subject, asked }) => [qualifiedNameOf(subject), printable(asked.state.message)] as const,
  );
  const question = `${answer === 'approve' ? 'Approve' : 'Reject'} all ${items.length}?`;
  await confirmAction(
    terminal,
    { question, facts: [buildContextFact(cluster), ...facts] },
    options.yes === true,
  );
  const sent = await sendForEach(context, items, ({ subject, asked, values }) =>
    sendAnswer(cluster.kube, subject, { answer, asked, values, reason: options.reason }),
  );
  if (sent.some(({ verified }) => !verified)) terminal.note(terminal.noteStyle.warn(UNVERIFIED_ANSWER));
  terminal.note(`sent ${answer} for ${sent.length} of ${countOf(items.length, 'approval')}`);
  return sent.length === items.length ? EXIT.ok : EXIT.error;
}
