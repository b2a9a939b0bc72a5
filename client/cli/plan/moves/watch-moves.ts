/** Shows the totals of a group of moves (O12.17). */
import { countOf } from '../../../../api/core/text.js';
import { groupBy } from '../../../../api/core/group-by.js';
import { withRuns } from '../../../../api/plan/application/group.js';
import type { Move } from '../../../../api/plan/application/next-move.js';
import {
  MOVE_STAGES,
  readMoveProgress,
  type MoveProgress,
  type MoveStage,
} from '../../../../api/plan/application/progress.js';
import { isOpenRun } from '../../../../api/plan/runs/links.js';
import { summarizeOwedSteps } from '../../../../api/plan/runs/owed-steps.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { EXECUTION_TYPE } from '../../../shared/executions.js';
import { followList } from '../../../shared/follow-list.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import type { Style } from '../../core/render/style.js';
import { oneLine } from '../../core/render/text.js';
import { renderProgressBar, showTotals, type TotalsFrame } from '../../core/show-totals.js';
import { limitWatch } from '../../core/watch-limit.js';
import type { GroupOptions } from './group-flags.js';
import { isCheckedFirst, isPastCheck, MAX_CHECK_WAIT_MS } from '../start-execution.js';
import { qualifiedNameOf, selectApplications, type MoveGroup } from './group.js';

type Progress = MoveProgress & { name: string };

const readProgress = (move: Move): Progress => ({
  ...readMoveProgress(move),
  name: qualifiedNameOf(move.application),
});

function renderFrame(all: readonly Progress[], { formatCommand }: MoveGroup, style: Style): TotalsFrame {
  const byStage = groupBy(all, ({ stage }) => stage);
  const awaitsApproval = ({ stage, run }: Progress): boolean =>
    stage === 'waiting' && ['Approval', 'Proposal'].includes(run?.status?.waitingFor ?? '');
  const approvals = all.filter(awaitsApproval).length;
  const problems = all
    .filter((one) => one.stage !== 'moved' && one.stage !== 'running' && !awaitsApproval(one))
    .map(({ name, stage, run }) => {
      const detail = run === undefined ? '' : ` in ${run.metadata.name}: ${run.status?.message ?? ''}`;
      return `${style.warn('!')} ${oneLine(`${name}: ${stage}${detail}`)}`;
    });
  if (approvals > 0)
    problems.unshift(
      `${style.warn('!')} ${countOf(approvals, 'move')} to approve: ${formatCommand('approve')}`,
    );
  const counts = MOVE_STAGES.flatMap((stage) =>
    byStage.has(stage) ? `${byStage.get(stage)?.length} ${stage}` : [],
  );
  const bar = renderProgressBar(byStage.get('moved')?.length ?? 0, all.length, style);
  return { problems, totals: `${bar}  ${counts.join(', ')}` };
}

export const watchGroup = async (context: CommandContext, options: GroupOptions): Promise<number> =>
  watchMoves(context, await selectApplications(context, options), 'end');

/** @param until `check` ends once no Planned run can be refused any more, as `run` does without `--watch` */
export async function watchMoves(
  context: CommandContext,
  group: MoveGroup,
  until: 'check' | 'end',
): Promise<number> {
  const { out, note, outStyle } = context.terminal;
  const executions = new Map<string | undefined, DRPlanExecution>();
  let all: Progress[] | undefined;
  let isChanged = false;
  const isPending = ({ run }: Progress): boolean =>
    run !== undefined && (until === 'end' ? isOpenRun(run) : isCheckedFirst(run.spec) && !isPastCheck(run));
  const render = (): TotalsFrame | undefined => {
    if (isChanged) all = withRuns(group.moves, executions.values()).map(readProgress);
    isChanged = false;
    if (all === undefined) return { problems: [], totals: 'reading the executions' };
    return all.some(isPending) ? renderFrame(all, group, outStyle) : undefined;
  };
  const limit = limitWatch(context);
  const ended = new AbortController();
  const { signal } = ended;
  const stop = (): void => ended.abort();
  limit.signal.addEventListener('abort', stop, { once: true });
  const timer = until === 'check' ? setTimeout(stop, MAX_CHECK_WAIT_MS) : undefined;
  const follow = async (): Promise<void> => {
    const filter = { namespace: group.namespace, labelSelector: undefined, fieldSelector: undefined, signal };
    for await (const event of followList<DRPlanExecution>(group.cluster.kube, EXECUTION_TYPE, filter)) {
      if (event.kind === 'unreachable') note(`${event.message}; retrying`);
      else {
        for (const { object, isGone } of event.changes)
          if (isGone) executions.delete(object.metadata.uid);
          else executions.set(object.metadata.uid, object);
        isChanged = true;
      }
    }
  };
  await Promise.all(
    [follow(), showTotals(context, render, signal)].map((task) => task.finally(stop)),
  ).finally(() => {
    clearTimeout(timer);
    limit.dispose();
  });
  if (all !== undefined) {
    const { problems, totals } = renderFrame(all, group, outStyle);
    for (const line of [...problems, totals]) out(line);
  }
  if (all?.some(isPending) !== false) {
    if (limit.wasReached()) return limit.reportStop();
    note('some moves are not known to have passed their checks, and may still be refused');
  }
  return adviseOnEnd(context, group, all ?? []);
}

function adviseOnEnd(
  { terminal: { note } }: CommandContext,
  group: MoveGroup,
  all: readonly Progress[],
): number {
  const has = (...stages: MoveStage[]): boolean => all.some(({ stage }) => stages.includes(stage));
  const owing = all.filter(({ run }) => run !== undefined && summarizeOwedSteps(run) !== undefined).length;
  if (owing > 0)
    note(
      `${countOf(owing, 'move')} could not finish at the old site; once it answers: ${group.formatCommand('continue', '--owed --reason TEXT')}`,
    );
  if (has('running', 'waiting')) note(`next: ${group.formatCommand('watch')}`);
  if (!has('failed', 'cancelled', 'not started')) return EXIT.ok;
  note(`to start or continue the others: ${group.formatCommand('failover')}`);
  return has('failed', 'not started') ? EXIT.runFailed : EXIT.runCancelled;
}
