import { groupDeadlineSeconds } from '../../../../api/core/start-deadline.js';
import { countOf } from '../../../../api/core/text.js';
import type { Move } from '../../../../api/plan/application/next-move.js';
import type { DRApplication } from '../../../../api/plan/application/schema.js';
import { splitOutline } from '../../../../api/plan/continuation.js';
import type { DRPlanExecutionSpec } from '../../../../api/plan/types.js';
import { generateExecutionName } from '../../../shared/execution-name.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { oneLine } from '../../core/render/text.js';
import { createExecution } from '../start-execution.js';
import { qualifiedNameOf, sendForEach, type MoveGroup } from './group.js';
import { watchMoves } from './watch-moves.js';

export interface WantedMove extends Move {
  subject: DRApplication;
  spec: DRPlanExecutionSpec;
}

/**
 * Creates all executions before it waits for any, so that a closed terminal loses nothing.
 *
 * @param moves.watched those that are under way already
 */
export async function startMoves(
  context: CommandContext,
  group: MoveGroup,
  { wanted, watched }: { wanted: readonly WantedMove[]; watched: readonly Move[] },
  { dryRun = false, watch = false }: { dryRun?: boolean; watch?: boolean },
): Promise<number> {
  const { note, noteStyle } = context.terminal;
  const started = await sendForEach(context, wanted, async (move): Promise<Move> => {
    const { subject } = move;
    const spec = { ...move.spec, startDeadlineSeconds: groupDeadlineSeconds(wanted.length) };
    const { namespace = 'default' } = subject.metadata;
    // The outline of a continuation also arrives as warnings, and would fill the screen.
    const onWarning = (answer: string): void => {
      for (const text of splitOutline([answer]).warnings)
        note(noteStyle.warn(oneLine(`warning: ${qualifiedNameOf(subject)}: ${text}`)));
    };
    const name = generateExecutionName(spec.planRef, 'Execute');
    await createExecution(group.cluster.kube, { namespace, name, spec }, { dryRun, onWarning });
    return move;
  });
  note(`${dryRun ? 'would create' : 'created'} ${countOf(started.length, 'execution')}`);
  const moves = dryRun ? [] : [...started, ...watched];
  const code =
    moves.length === 0 ? EXIT.ok : await watchMoves(context, { ...group, moves }, watch ? 'end' : 'check');
  return code === EXIT.ok && started.length < wanted.length ? EXIT.runFailed : code;
}
