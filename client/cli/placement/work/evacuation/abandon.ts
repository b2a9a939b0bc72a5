/** `drover placement abandon --from` (P28.4). */
import { countOf } from '../../../../../api/core/text.js';
import { awaitsCluster, planEvacuation } from '../../../../../api/placement/evacuation.js';
import { CliError } from '../../../core/cli-error.js';
import { confirmAction } from '../../../core/confirm.js';
import type { CommandContext } from '../../../core/context.js';
import { EXIT } from '../../../core/exit-codes.js';
import type { SelectionOptions } from '../../commands/shared.js';
import { formatDrpcPhase } from '../../control.js';
import { annotateRequest, listRequestWarnings } from '../request.js';
import { expectPlacementResponse } from '../response.js';
import { nameOf, selectPlacements, sendToEach } from './selection.js';

export async function abandonCluster(
  context: CommandContext,
  options: SelectionOptions & { yes?: boolean; reason?: string },
): Promise<number> {
  const { terminal } = context;
  const { from, reason } = options;
  const { hub, scope, controls, available, unavailable } = await selectPlacements(context, options);
  const waiting = controls.filter((control) => awaitsCluster(control, from));
  const others = controls.filter((control) => !waiting.includes(control));
  const left = planEvacuation(others, { from, action: 'Failover', unavailable });
  for (const { control } of left)
    terminal.out(
      `${terminal.outStyle.sign('Failed')} ${nameOf(control)} still uses ${from}, but does not wait to clean it up: ${formatDrpcPhase(control)}`,
    );
  const warnings = listRequestWarnings({ verb: 'abandon', what: from });
  if (available.includes(from)) warnings.push(`the hub still considers ${from} available`);
  const question = `Abandon ${from} for ${countOf(waiting.length, 'application')}?`;
  const facts = [
    ['hub', `${hub.context} (${hub.kube.server})`] as const,
    ...waiting.map((control) => [nameOf(control), formatDrpcPhase(control)] as const),
  ];
  if (waiting.length > 0) await confirmAction(terminal, { question, facts, warnings }, options.yes === true);
  const taken = await sendToEach(
    context,
    { hub, items: waiting.map((control) => ({ control })) },
    async (loaded) => {
      const awaitResponse = await expectPlacementResponse(loaded);
      await annotateRequest(loaded, { verb: 'abandon', text: from, reason });
      const response = await awaitResponse();
      if (response.kind === 'unknown')
        throw new CliError('the request was sent, but no Event confirms it yet');
      if (response.kind === 'refused') throw new CliError(`refused: ${response.message}`);
    },
  );
  terminal.out(
    waiting.length === 0
      ? `no application ${scope} waits for ${from}`
      : `${from} is abandoned for ${taken.length} of ${countOf(waiting.length, 'application')}`,
  );
  return taken.length === waiting.length && left.length === 0 ? EXIT.ok : EXIT.runFailed;
}
