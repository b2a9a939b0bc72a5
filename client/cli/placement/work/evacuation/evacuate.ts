/** `drover placement failover --from` and `relocate --from` (P28). */
import { countOf } from '../../../../../api/core/text.js';
import { asWarning, type Warning, type WarningCode } from '../../../../../api/core/warning.js';
import {
  evacuationProgressOf,
  formatEvacuationTotals,
  planEvacuation,
  type EvacuationEntry,
} from '../../../../../api/placement/evacuation.js';
import { describeBadPriority, priorityOf } from '../../../../../api/placement/priority.js';
import { recordedPlanOf, type PlacementAction } from '../../../../../api/placement/recorded-plan.js';
import { placementNameOf } from '../../../../../api/placement/selection.js';
import { confirmAction, type ConfirmationPrompt } from '../../../core/confirm.js';
import type { CommandContext } from '../../../core/context.js';
import { EXIT } from '../../../core/exit-codes.js';
import { renderTextTable } from '../../../core/render/table.js';
import { oneLine } from '../../../core/render/text.js';
import { age } from '../../../core/render/time.js';
import type { SelectionOptions } from '../../commands/shared.js';
import { buildHubFact } from '../../control.js';
import { LOSS_WARNING, requestMove, type PlacementMoveOptions } from '../move.js';
import { selectPlacements, sendToPlacements, type PlacementSelection } from './selection.js';
import { watchEvacuation, type WatchedPlacement } from './watch.js';
import { classifyMoveRisk, describeMoveRisk, findCopyRisk } from '../../../../../api/placement/copy-risk.js';

type EvacuateOptions = PlacementMoveOptions & SelectionOptions & { action: PlacementAction };

export async function evacuateCluster(context: CommandContext, options: EvacuateOptions): Promise<number> {
  const { terminal } = context;
  const { from, action, acceptLoss = false, until = 'Available' } = options;
  const selection = await selectPlacements(context, options);
  const entries = planEvacuation(selection.controls, { from, action, unavailable: selection.unavailable });
  if (entries.length === 0) {
    terminal.out(`no application ${selection.scope} is on ${from}`);
    return EXIT.ok;
  }
  for (const line of renderEntries(entries, context.now())) terminal.note(line);
  const moves = entries.filter((entry) => entry.kind === 'move');
  if (moves.some(({ isRequested }) => acceptLoss || !isRequested))
    await confirmAction(terminal, buildPrompt(selection, moves, options), options.yes === true);
  const sent = await sendToPlacements(
    context,
    { hub: selection.hub, items: moves },
    async (loaded, { move }): Promise<WatchedPlacement> => ({
      control: await requestMove(loaded, move, options),
      evaluate: (current) =>
        current ? evacuationProgressOf(current, move, until) : { stage: 'stuck', message: 'it was deleted' },
    }),
  );
  const code = await watchEvacuation(context, selection, {
    placements: sent,
    formatTotals: formatEvacuationTotals,
    strict: options.strict,
    acceptLoss,
    hint: 'the moves continue; repeat this command to watch them',
  });
  const started = new Set(sent.map(({ control }) => placementNameOf(control)));
  const left = entries.map(({ control }) => placementNameOf(control)).filter((name) => !started.has(name));
  if (left.length === 0) return code;
  terminal.out(`${terminal.outStyle.sign('Failed')} left out, for the reasons above: ${left.join(', ')}`);
  return code === EXIT.ok ? EXIT.runFailed : code;
}

const renderEntries = (entries: readonly EvacuationEntry[], now: number): string[] =>
  renderTextTable(
    ['APPLICATION', 'PRIORITY', 'LAST SYNC', 'MOVE'],
    entries.map((entry) => {
      const { control } = entry;
      const plan = recordedPlanOf(control);
      // Status has no sync time while the application is leaving its cluster.
      const synced =
        control.status?.lastGroupSyncTime ?? (plan?.done ? undefined : plan?.before.lastGroupSyncTime);
      const move =
        entry.kind === 'refused'
          ? `left out: ${entry.message}`
          : `to ${entry.move.cluster}${entry.isRequested ? ', already requested' : ''}`;
      return [
        placementNameOf(control),
        String(priorityOf(control)),
        synced ? `${age(synced, now)} ago` : 'unknown',
        move,
      ].map(oneLine);
    }),
  );

function buildPrompt(
  { hub, scope, available }: PlacementSelection,
  moves: readonly Extract<EvacuationEntry, { kind: 'move' }>[],
  { from, action, acceptLoss }: EvacuateOptions,
): ConfirmationPrompt {
  const count = countOf(moves.length, 'application');
  const isFailover = action === 'Failover';
  const warnings = moves.flatMap(({ control, move }) => {
    const risk = findCopyRisk(control);
    const warn = (code: WarningCode, problem: string | undefined): Warning[] =>
      problem === undefined ? [] : [asWarning(code, oneLine(`${placementNameOf(control)}: ${problem}`))];
    return [
      ...warn('InvalidPriority', describeBadPriority(control)),
      // The table shows the last sync, which is all that is known of a lost cluster.
      ...(risk === undefined || risk.kind === 'Unknown'
        ? []
        : warn(classifyMoveRisk(risk, move), describeMoveRisk(risk, move, control))),
    ];
  });
  if (isFailover && available.includes(from))
    warnings.push(
      asWarning(
        'SourceAvailable',
        `the hub still considers ${from} available; if it is healthy, a relocate would lose no data`,
      ),
    );
  if (acceptLoss === true) warnings.push(LOSS_WARNING);
  return {
    question: isFailover ? `Fail ${count} over from ${from}?` : `Stop and move ${count} from ${from}?`,
    facts: [
      buildHubFact(hub),
      ['moves', `${count} ${scope}`],
      [
        'data loss',
        isFailover
          ? `writes on ${from} since each last sync, and unprotected claims`
          : 'only unprotected claims; each application stops while it moves',
      ],
    ],
    warnings,
  };
}
