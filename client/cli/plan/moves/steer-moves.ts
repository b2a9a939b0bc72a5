/** `approve`, `reject`, `cancel` and `continue` for a group of moves (O12.17). */
import { countOf } from '../../../../api/core/text.js';
import { findMoveRun } from '../../../../api/plan/application/next-move.js';
import { checkContinuable, needsOverride } from '../../../../api/plan/continuation.js';
import { isOpenRun } from '../../../../api/plan/runs/links.js';
import { hasRecovered, listOwedSteps, OWED_STOPS } from '../../../../api/plan/runs/owed-steps.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { buildContinueSpec, requestCancel } from '../../../shared/executions.js';
import { CliError } from '../../core/cli-error.js';
import { confirmAction, type ConfirmationPrompt } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { oneLine } from '../../core/render/text.js';
import { answerAll } from '../answer-all.js';
import type { AnswerOptions } from '../answer-subject.js';
import type { GroupOptions } from './group-flags.js';
import type { CancelOptions } from '../work/cancel.js';
import { buildMissingReasonError, type ContinueOptions } from '../work/continue.js';
import { buildContextFact, qualifiedNameOf, selectMoves, sendForEach, type MoveGroup } from './group.js';
import { startMoves } from './start-moves.js';

const listOpenRuns = ({ moves }: MoveGroup): DRPlanExecution[] =>
  moves.flatMap((move) => findMoveRun(move) ?? []).filter(isOpenRun);

const listRunFacts = (group: MoveGroup, runs: readonly DRPlanExecution[]): ConfirmationPrompt['facts'] => [
  buildContextFact(group.cluster),
  ...runs.map((run) => [qualifiedNameOf(run), run.status?.phase ?? 'Pending'] as const),
];

export async function answerGroup(
  context: CommandContext,
  answer: 'approve' | 'reject',
  selection: GroupOptions,
  options: AnswerOptions,
): Promise<number> {
  const group = await selectMoves(context, selection);
  const code = await answerAll(context, group.cluster, { answer, runs: listOpenRuns(group) }, options);
  if (code === undefined) throw new CliError(`no move from ${selection.from} waits for such an approval`);
  context.terminal.note(`next: ${group.formatCommand('watch')}`);
  return code;
}

export async function cancelGroup(
  context: CommandContext,
  selection: GroupOptions,
  { reason, yes = false }: CancelOptions,
): Promise<number> {
  const { terminal } = context;
  const group = await selectMoves(context, selection);
  const runs = listOpenRuns(group);
  if (runs.length === 0) throw new CliError(`no move from ${selection.from} is under way`);
  const question = `Cancel ${countOf(runs.length, 'move')} from ${selection.from}?`;
  await confirmAction(terminal, { question, facts: listRunFacts(group, runs) }, yes);
  const items = runs.map((subject) => ({ subject }));
  const sent = await sendForEach(context, items, ({ subject: { metadata } }) =>
    requestCancel(
      group.cluster.kube,
      { namespace: metadata.namespace ?? 'default', name: metadata.name },
      { kind: 'cancel', reason },
    ),
  );
  terminal.note(`requested cancellation of ${countOf(sent.length, 'move')}`);
  terminal.note(`next: ${group.formatCommand('watch')}`);
  return sent.length === runs.length ? EXIT.ok : EXIT.error;
}

export async function continueGroup(
  context: CommandContext,
  selection: GroupOptions,
  options: ContinueOptions,
): Promise<number> {
  const { terminal } = context;
  const { owed = false, repeat = [], reason = '' } = options;
  const group = await selectMoves(context, selection);
  const request = { ...options, ...(owed && { repeat: [...repeat, OWED_STOPS] }) };
  const isDue = (run: DRPlanExecution): boolean =>
    !isOpenRun(run) && (owed ? listOwedSteps(run).length > 0 : !hasRecovered(run));
  const due = group.moves.flatMap((move) => {
    const run = findMoveRun(move);
    if (run === undefined || !isDue(run)) return [];
    const spec = buildContinueSpec(run, request);
    return { ...move, subject: move.application, run, spec, obstacle: checkContinuable(run, spec) };
  });
  if (due.some(({ spec }) => needsOverride(spec)) && reason.trim() === '') throw buildMissingReasonError();
  for (const { subject, obstacle } of due)
    if (obstacle !== undefined)
      terminal.out(
        `${terminal.outStyle.sign('Failed')} ${qualifiedNameOf(subject)}: ${oneLine(obstacle.message)}`,
      );
  const wanted = due.filter(({ obstacle }) => obstacle === undefined);
  if (due.length === 0)
    terminal.note(`no move from ${selection.from} ${owed ? 'owes steps' : 'has stopped halfway'}`);
  if (wanted.length === 0) return due.length === 0 ? EXIT.ok : EXIT.runFailed;
  const question = `Continue ${countOf(wanted.length, 'move')} from ${selection.from}?`;
  const facts = listRunFacts(
    group,
    wanted.map(({ run }) => run),
  );
  await confirmAction(terminal, { question, facts }, options.yes === true);
  const code = await startMoves(context, group, { wanted, watched: [] }, options);
  return code === EXIT.ok && wanted.length < due.length ? EXIT.runFailed : code;
}
