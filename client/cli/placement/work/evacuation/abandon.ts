/** `drover placement abandon --from` (P28.4). */
import { countOf } from '../../../../../api/core/text.js';
import { asWarning } from '../../../../../api/core/warning.js';
import {
  awaitsCluster,
  cleanupProgressOf,
  planEvacuation,
  describeAbandonedCopy,
} from '../../../../../api/placement/evacuation.js';
import { formatAbandonWithLoss } from '../../../../../api/placement/requests.js';
import { placementNameOf } from '../../../../../api/placement/selection.js';
import type { DRPlacementControl } from '../../../../../api/placement/types.js';
import { CliError } from '../../../core/cli-error.js';
import { confirmAction } from '../../../core/confirm.js';
import type { CommandContext } from '../../../core/context.js';
import { EXIT } from '../../../core/exit-codes.js';
import type { SelectionOptions } from '../../commands/shared.js';
import { buildHubFact, formatDrpcPhase, type LoadedDrpc } from '../../control.js';
import { annotateRequest, listRequestWarnings } from '../request.js';
import { expectPlacementResponse } from '../response.js';
import { selectPlacements, sendToPlacements, type PlacementSelection } from './selection.js';
import { watchEvacuation } from './watch.js';

export async function abandonCluster(
  context: CommandContext,
  options: SelectionOptions & { yes?: boolean; reason?: string; watch?: boolean; acceptLoss?: boolean },
): Promise<number> {
  const { terminal } = context;
  const { from, reason } = options;
  const selection = await selectPlacements(context, options);
  const { hub, scope, controls, available, unavailable } = selection;
  const waiting = controls.filter((control) => awaitsCluster(control, from));
  const others = controls.filter((control) => !waiting.includes(control));
  const left = planEvacuation(others, { from, action: 'Failover', unavailable });
  for (const { control } of left)
    terminal.out(
      `${terminal.outStyle.sign('Failed')} ${placementNameOf(control)} still uses ${from}, but does not wait to clean it up: ${formatDrpcPhase(control)}`,
    );
  const warnings = listRequestWarnings({ verb: 'abandon', what: from });
  if (available.includes(from))
    warnings.push(asWarning('Abandoned', `the hub still considers ${from} available`));
  const onlyCopies = waiting.filter((control) => describeAbandonedCopy(control, from) !== undefined);
  if (onlyCopies.length > 0)
    warnings.push(
      asWarning(
        'AbandonsOnlyCopy',
        `${from} has the only whole copy of ${onlyCopies.map(placementNameOf).join(', ')}, which is overwritten when it responds; to keep it, fail each back by name`,
      ),
    );
  const question = `Abandon ${from} for ${countOf(waiting.length, 'application')}?`;
  const facts = [
    buildHubFact(hub),
    ...waiting.map((control) => [placementNameOf(control), formatDrpcPhase(control)] as const),
  ];
  if (waiting.length > 0) await confirmAction(terminal, { question, facts, warnings }, options.yes === true);
  const text = options.acceptLoss === true ? formatAbandonWithLoss(from) : from;
  const taken = await sendToPlacements(
    context,
    { hub, items: waiting.map((control) => ({ control })) },
    (loaded) => requestAbandon(loaded, text, reason),
  );
  terminal.out(
    waiting.length === 0
      ? `no application ${scope} waits for ${from}`
      : `${from} is abandoned for ${taken.length} of ${countOf(waiting.length, 'application')}`,
  );
  const code = options.watch === true ? await watchCleanups(context, selection, taken) : EXIT.ok;
  return code === EXIT.ok && (taken.length < waiting.length || left.length > 0) ? EXIT.runFailed : code;
}

/** @throws CliError unless an Event confirms the request, or the deletion that it was to release has ended */
async function requestAbandon(
  loaded: LoadedDrpc,
  text: string,
  reason: string | undefined,
): Promise<DRPlacementControl> {
  const awaitResponse = await expectPlacementResponse(loaded);
  await annotateRequest(loaded, { verb: 'abandon', text, reason });
  const response = await awaitResponse();
  if (response.kind === 'unknown') throw new CliError('the request was sent, but no Event confirms it yet');
  if (response.kind === 'refused') throw new CliError(`refused: ${response.message}`);
  return loaded.control;
}

const watchCleanups = (
  context: CommandContext,
  selection: PlacementSelection,
  controls: readonly DRPlacementControl[],
): Promise<number> =>
  watchEvacuation(context, selection, {
    placements: controls.map((control) => ({ control, evaluate: cleanupProgressOf })),
    formatTotals: ({ restoring, available, stuck }) =>
      `${restoring} cleaning up, ${available} done, ${stuck} stuck`,
    hint: 'the cleanups continue in the background',
  });
