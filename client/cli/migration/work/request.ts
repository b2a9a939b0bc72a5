import { ANNOTATIONS } from '../../../../api/core/group.js';
import { MIGRATION, MIGRATION_ANNOTATIONS } from '../../../../api/migration/names.js';
import { NOTHING_LEFT, reasonToIgnoreRequest } from '../../../../api/migration/requests.js';
import { isMigrationEndPhase } from '../../../../api/migration/stages.js';
import { CliError } from '../../core/cli-error.js';
import { confirmAction } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { withoutManagedFields } from '../../core/output.js';
import type { MigrationFlags } from '../flags.js';
import { openGlobalHub, parseMigrationArgument } from '../global-hub.js';
import { printMigrationOutput } from './inspect.js';
import { migrationExitCode, followMigration } from './watch.js';
import { buildChangeCause } from '../../core/change-cause.js';

/**
 * Implements `migration cancel`, `rollback` and `clean`. The last two exit with 0 if nothing is left to do, regardless
 * of the phase.
 */
export async function requestMigrationAction(
  context: CommandContext,
  { verb, text }: { verb: 'cancel' | 'rollback' | 'clean'; text: string },
  flags: MigrationFlags,
): Promise<number> {
  const name = parseMigrationArgument(text);
  const hub = await openGlobalHub(context);
  const migration = withoutManagedFields(await hub.read(name));
  const phase = migration.status?.phase ?? 'Pending';
  const tooLate = isMigrationEndPhase(phase) ? `it is already ${phase}` : undefined;
  const rejection =
    verb === 'cancel' ? tooLate : reasonToIgnoreRequest(verb, migration, await hub.results(name));
  if (rejection === NOTHING_LEFT)
    return printMigrationOutput(context, flags, {
      value: migration,
      lines: [`migration ${name}: ${NOTHING_LEFT}`],
    });
  if (rejection !== undefined) throw new CliError(`cannot ${verb} migration ${name}: ${rejection}`);

  const facts = [
    ['migration', `${hub.namespace}/${name}`],
    ['phase', phase],
    ['request', verb],
  ] as const;
  await confirmAction(context.terminal, { question: 'Go ahead?', facts }, flags.yes === true);
  const annotations =
    verb === 'cancel' ? { [ANNOTATIONS.cancel]: 'true' } : { [MIGRATION_ANNOTATIONS.request]: verb };
  const patched = await hub.kube.patch(
    { ...MIGRATION, namespace: hub.namespace, name },
    {
      metadata: {
        uid: migration.metadata.uid,
        annotations: { ...annotations, ...buildChangeCause(verb, flags.reason) },
      },
    },
    { kind: 'merge' },
  );
  if (flags.watch !== true)
    return printMigrationOutput(context, flags, {
      value: withoutManagedFields(patched),
      lines: [`requested ${verb} of migration ${name}`],
    });
  const ended = await followMigration(context, { hub, name }, flags);
  if (verb === 'cancel') return migrationExitCode(ended);
  return reasonToIgnoreRequest(verb, ended, await hub.results(name)) === NOTHING_LEFT
    ? EXIT.ok
    : EXIT.runFailed;
}
