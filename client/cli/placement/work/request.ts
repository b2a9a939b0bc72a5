import { describeAbandonedCopy } from '../../../../api/placement/evacuation.js';
import { FIELD_MANAGER } from '../../../../api/core/group.js';
import { asWarning, type Warning } from '../../../../api/core/warning.js';
import { findRamenCondition } from '../../../../api/placement/control.js';
import { PLACEMENT_ANNOTATIONS } from '../../../../api/placement/names.js';
import { recordedPlanOf } from '../../../../api/placement/recorded-plan.js';
import {
  formatAbandonWithLoss,
  parsePlacementRequest,
  type ParsedPlacementRequest,
} from '../../../../api/placement/requests.js';
import { outlineOf } from '../../../../api/placement/steps.js';
import { readPlacementWaits } from '../../../../api/placement/waits.js';
import { CliError, usageError } from '../../core/cli-error.js';
import { confirmAction } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { oneLine } from '../../core/render/text.js';
import { drpcConfirmationFacts, loadDrpc, type LoadedDrpc } from '../control.js';
import { LOSS_WARNING } from './move.js';
import { expectPlacementResponse } from './response.js';
import type { DRPlacementControl } from '../../../../api/placement/types.js';
import { awaitStatusChange } from '../../core/await-change.js';
import { buildChangeCause } from '../../core/change-cause.js';
import { watchLoadedDrpc } from './watch.js';

/** `drover placement resolve` and `abandon`: writes the annotation of the same name and reports the outcome. */
export async function sendPlacementRequest(
  context: CommandContext,
  args: { verb: 'resolve' | 'abandon'; name: string; text: string },
  options: { yes?: boolean; watch?: boolean; reason?: string; acceptLoss?: boolean },
): Promise<number> {
  const { verb } = args;
  const text = options.acceptLoss === true ? formatAbandonWithLoss(args.text) : args.text;
  const parsed = parsePlacementRequest({ verb, text });
  if (parsed.verb === 'malformed') throw usageError(parsed.message);
  const loaded = await loadDrpc(context, args.name);
  const { control, hub, key } = loaded;
  const { name } = key;
  const plan = recordedPlanOf(control);
  const hints = [context.formatCommand(`placement describe ${name}`)];
  if (parsed.verb === 'abandon' && parsed.what !== 'plan' && plan?.clusters.includes(parsed.what) === false)
    throw new CliError(
      `"${parsed.what}" is not a cluster of ${name}; its clusters are ${plan.clusters.join(' and ')}`,
      {
        hints,
      },
    );
  if ('step' in parsed && findRamenCondition(control, 'Progressing')?.reason === 'Idle')
    throw new CliError(`${name} is not waiting for anything`, { hints });
  const facts = [...drpcConfirmationFacts(loaded), [verb, text] as const];
  const lacksClaims = readPlacementWaits(control).some(
    ({ reason }) => reason === 'ClaimsMissing' || reason === 'ClaimsNotStored',
  );
  const warnings =
    parsed.verb === 'skip' && !outlineOf(parsed.step).discardsTestCopy && lacksClaims
      ? [LOSS_WARNING]
      : listRequestWarnings(parsed);
  const loss = parsed.verb === 'abandon' ? describeAbandonedCopy(control, parsed.what) : undefined;
  if (loss !== undefined) warnings.unshift(asWarning('AbandonsOnlyCopy', loss));
  await confirmAction(
    context.terminal,
    { question: `Send this request to ${name}?`, facts, warnings },
    options.yes === true,
  );
  // Only the bridge handles `adopt`, because the workflow that could respond is lost.
  const awaitResponse = parsed.verb === 'adopt' ? undefined : await expectPlacementResponse(loaded);
  await annotateRequest(loaded, { verb, text, reason: options.reason });
  context.terminal.note(awaitResponse === undefined ? 'sent' : 'sent; waiting for the response');
  const response = (await awaitResponse?.()) ?? { kind: 'unknown' };
  if (response.kind === 'refused') throw new CliError(`refused: ${oneLine(response.message)}`, { hints });
  if (options.watch === true) {
    const describeWait = (drpc: DRPlacementControl): string | undefined =>
      findRamenCondition(drpc, 'Progressing')?.message;
    await awaitStatusChange<DRPlacementControl>(
      hub.kube,
      key,
      (now) => describeWait(now) !== describeWait(control),
    );
    // An abandoned cluster matters only to the cleanup, which follows Available.
    return watchLoadedDrpc(context, loaded, {
      until: verb === 'abandon' ? 'Completed' : undefined,
      endsWhenAbandoned: parsed.verb === 'abandon' && parsed.what !== 'plan',
    });
  }
  context.terminal.note(
    response.kind === 'taken'
      ? `accepted; to watch it: ${context.formatCommand(`placement watch ${name}`)}`
      : `it is not known whether the request was accepted; see its Event: kubectl events -n ${key.namespace} --for drpc/${name}`,
  );
  return EXIT.ok;
}

export async function annotateRequest(
  { hub, key }: LoadedDrpc,
  { verb, text, reason }: { verb: 'resolve' | 'abandon'; text: string; reason?: string },
): Promise<void> {
  const annotations = { [PLACEMENT_ANNOTATIONS[verb]]: text, ...buildChangeCause(`${verb} ${text}`, reason) };
  await hub.kube.patch(key, { metadata: { annotations } }, { kind: 'merge', fieldManager: FIELD_MANAGER });
}

export function listRequestWarnings(
  parsed: Exclude<ParsedPlacementRequest, { verb: 'malformed' }>,
): Warning[] {
  switch (parsed.verb) {
    case 'retry':
      return parsed.step === 'pause'
        ? [
            asWarning(
              'PauseReleased',
              'if the spec requests a Failover, it starts now: writes since the last sync are lost',
            ),
          ]
        : [];
    case 'skip':
      if (outlineOf(parsed.step).discardsTestCopy)
        return [
          asWarning(
            'StepSkipped',
            'the test copy is discarded, although it may have data that the primary cluster has lost',
          ),
        ];
      return [
        asWarning(
          'StepSkipped',
          `if ${parsed.step} can be skipped, the plan continues without what that step is waiting for`,
        ),
      ];
    case 'acceptLoss':
      return [LOSS_WARNING];
    case 'adopt':
      return [
        asWarning(
          'WorkflowReplaced',
          'a new workflow takes over; the one in the other Temporal can no longer write',
        ),
      ];
    case 'abandon':
      return [
        parsed.what === 'plan'
          ? asWarning(
              'Abandoned',
              'the plan ends in its current state: the application may run on neither cluster, or on both; if it is stopped, its VolumeReplicationGroups stay',
            )
          : asWarning(
              'Abandoned',
              `if ${parsed.what} returns, the application may run there until it is cleaned up; after a failover, its volumes there are then deleted`,
            ),
      ];
  }
}
