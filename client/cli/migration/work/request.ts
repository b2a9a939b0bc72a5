import { ANNOTATIONS } from '../../../../api/core/group.js';
import { MIGRATION, MIGRATION_ANNOTATIONS } from '../../../../api/migration/names.js';
import { NOTHING_LEFT, whyIgnored } from '../../../../api/migration/requests.js';
import { isEndPhase } from '../../../../api/migration/stages.js';
import { CliError } from '../../core/cli-error.js';
import { confirmIntent } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { withoutManagedFields } from '../../core/output.js';
import type { MigrationFlags } from '../flags.js';
import { openGlobalHub } from '../global-hub.js';
import { show } from './look.js';
import { exitCodeOf, follow } from './watch.js';

/**
 * Implements `migration cancel`, `rollback` and `clean`. The last two exit with 0 if nothing is left to do, regardless
 * of the phase.
 */
export async function request(
  context: CommandContext,
  { verb, name }: { verb: 'cancel' | 'rollback' | 'clean'; name: string },
  flags: MigrationFlags,
): Promise<number> {
  const hub = await openGlobalHub(context);
  const migration = withoutManagedFields(await hub.read(name));
  const phase = migration.status?.phase ?? 'Pending';
  const tooLate = isEndPhase(phase) ? `it is already ${phase}` : undefined;
  const objection = verb === 'cancel' ? tooLate : whyIgnored(verb, migration, await hub.results(name));
  if (objection === NOTHING_LEFT)
    return show(context, flags, { value: migration, lines: [`migration ${name}: ${NOTHING_LEFT}`] });
  if (objection !== undefined) throw new CliError(`cannot ${verb} migration ${name}: ${objection}`);

  const facts = [
    ['migration', `${hub.namespace}/${name}`],
    ['phase', phase],
    ['request', verb],
  ] as const;
  await confirmIntent(context.terminal, { question: 'Go ahead?', facts }, flags.yes === true);
  const annotations =
    verb === 'cancel' ? { [ANNOTATIONS.cancel]: 'true' } : { [MIGRATION_ANNOTATIONS.request]: verb };
  const asked = await hub.kube.patch(
    { ...MIGRATION, namespace: hub.namespace, name },
    { metadata: { uid: migration.metadata.uid, annotations } },
    { kind: 'merge' },
  );
  if (flags.watch !== true)
    return show(context, flags, {
      value: withoutManagedFields(asked),
      lines: [`requested ${verb} of migration ${name}`],
    });
  const ended = await follow(context, { hub, name }, flags);
  if (verb === 'cancel') return exitCodeOf(ended);
  return whyIgnored(verb, ended, await hub.results(name)) === NOTHING_LEFT ? EXIT.ok : EXIT.runFailed;
}
