import { MIGRATION, MIGRATION_ANNOTATIONS } from '../../../../api/migration/names.js';
import { formatFirstFive } from '../../../../api/migration/stages.js';
import { confirmAction } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { nameSuffix } from '../../../shared/name-suffix.js';
import { withoutManagedFields } from '../../core/output.js';
import { buildMigrationSpec, type MigrationSpecFlags } from '../flags.js';
import { openGlobalHub } from '../global-hub.js';
import { printMigrationOutput } from './inspect.js';
import { migrationExitCode, followMigration } from './watch.js';
import { buildOptionalChangeCause } from '../../core/change-cause.js';

/** Implements `migration run`. */
export async function createMigration(
  context: CommandContext,
  clusters: string[],
  flags: MigrationSpecFlags,
): Promise<number> {
  const { spec, accept, warnings } = buildMigrationSpec(clusters, flags);
  const hub = await openGlobalHub(context);
  const { from, to, placement, name = `${from}-to-${to}-${nameSuffix()}` } = flags;
  const facts = [
    ['global hub', hub.kube.server],
    ['migration', `${hub.namespace}/${name}`],
    ['hubs', `${from} to ${to}`],
    ['clusters', placement === undefined ? formatFirstFive(clusters) : `selected by Placement ${placement}`],
    ...(accept.length === 0 ? [] : [['accepts', formatFirstFive(accept)] as const]),
  ] as const;
  await confirmAction(
    context.terminal,
    { question: 'Move these clusters?', facts, warnings },
    flags.yes === true,
  );
  const annotations = {
    ...buildOptionalChangeCause('run', flags.reason),
    ...(accept.length > 0 && { [MIGRATION_ANNOTATIONS.accept]: accept.join(',') }),
  };
  const created = await hub.kube.create({
    ...MIGRATION,
    metadata: { namespace: hub.namespace, name, annotations },
    spec,
  });
  if (flags.watch === true) return migrationExitCode(await followMigration(context, { hub, name }, flags));
  return printMigrationOutput(context, flags, {
    value: withoutManagedFields(created),
    lines: [`migration ${name} created`, `Next: ${context.formatCommand(`migration watch ${name}`)}`],
  });
}
