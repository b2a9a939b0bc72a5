import { FIELD_MANAGER } from '../../../../api/core/group.js';
import { conditionOf } from '../../../../api/placement/control.js';
import { PLACEMENT_ANNOTATIONS } from '../../../../api/placement/names.js';
import { planOf } from '../../../../api/placement/recorded-plan.js';
import { parseRequest, type ReadRequest } from '../../../../api/placement/requests.js';
import { CliError, usageError } from '../../core/cli-error.js';
import { confirmIntent } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { oneLine } from '../../core/render/text.js';
import { factsOf, openControl } from '../control.js';
import { expectAnswer } from './answer.js';

/** `drover placement resolve` and `abandon`: writes the annotation of the same name and reports the outcome. */
export async function request(
  context: CommandContext,
  asked: { verb: 'resolve' | 'abandon'; name: string; text: string },
  options: { yes?: boolean },
): Promise<number> {
  const { verb, name, text } = asked;
  const read = parseRequest(asked);
  if (read.verb === 'malformed') throw usageError(read.message);
  const opened = await openControl(context, name);
  const { control, hub, key } = opened;
  const plan = planOf(control);
  const hints = [context.say(`placement describe ${name}`)];
  if (read.verb === 'abandon' && read.what !== 'plan' && plan?.clusters.includes(read.what) === false)
    throw new CliError(
      `"${read.what}" is not a cluster of ${name}; its clusters are ${plan.clusters.join(' and ')}`,
      {
        hints,
      },
    );
  if ('step' in read && conditionOf(control, 'Progressing')?.reason === 'Idle')
    throw new CliError(`${name} is not waiting for anything`, { hints });
  const facts = [...factsOf(opened), [verb, text] as const];
  await confirmIntent(
    context.terminal,
    { question: `Send this request to ${name}?`, facts, warnings: warningsOf(read) },
    options.yes === true,
  );
  // Only the bridge handles `adopt`, because the workflow that could respond is lost.
  const awaitAnswer = read.verb === 'adopt' ? undefined : await expectAnswer(opened);
  await hub.kube.patch(
    key,
    { metadata: { annotations: { [PLACEMENT_ANNOTATIONS[verb]]: text } } },
    { kind: 'merge', fieldManager: FIELD_MANAGER },
  );
  context.terminal.note(awaitAnswer === undefined ? 'sent' : 'sent; waiting for the response');
  const answer = (await awaitAnswer?.()) ?? { kind: 'unknown' };
  if (answer.kind === 'refused') throw new CliError(`refused: ${oneLine(answer.message)}`, { hints });
  context.terminal.note(
    answer.kind === 'taken'
      ? `accepted; to watch it: ${context.say(`placement watch ${name}`)}`
      : `the outcome is reported in an Event: kubectl events -n ${key.namespace} --for drpc/${name}`,
  );
  return EXIT.ok;
}

function warningsOf(read: Exclude<ReadRequest, { verb: 'malformed' }>): string[] {
  switch (read.verb) {
    case 'retry':
      return read.step === 'pause'
        ? ['if the spec requests a Failover, it starts now: writes since the last sync are lost']
        : [];
    case 'skip':
      return [`if ${read.step} can be skipped, the plan continues without what that step is waiting for`];
    case 'adopt':
      return ['a new workflow takes over; the one in the other Temporal can no longer write'];
    case 'abandon':
      return [
        read.what === 'plan'
          ? 'the plan ends in its current state: the application may run on neither cluster, or on both'
          : `if ${read.what} returns, the application may still run there`,
      ];
  }
}
