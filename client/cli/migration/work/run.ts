import { MIGRATION } from '../../../../api/migration/names.js';
import { firstFive } from '../../../../api/migration/stages.js';
import { confirmIntent } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { nameSuffix } from '../../../shared/name-suffix.js';
import { withoutManagedFields } from '../../core/output.js';
import { specOf, type SpecFlags } from '../flags.js';
import { openGlobalHub } from '../global-hub.js';
import { show } from './look.js';
import { exitCodeOf, follow } from './watch.js';

/** Implements `migration run`. */
export async function run(context: CommandContext, clusters: string[], flags: SpecFlags): Promise<number> {
  const { spec, warnings } = specOf(clusters, flags);
  const hub = await openGlobalHub(context);
  const { from, to, placement, name = `${from}-to-${to}-${nameSuffix()}` } = flags;
  const facts = [
    ['global hub', hub.kube.server],
    ['migration', `${hub.namespace}/${name}`],
    ['hubs', `${from} to ${to}`],
    ['clusters', placement === undefined ? firstFive(clusters) : `selected by Placement ${placement}`],
  ] as const;
  await confirmIntent(
    context.terminal,
    { question: 'Move these clusters?', facts, warnings },
    flags.yes === true,
  );
  const created = await hub.kube.create({ ...MIGRATION, metadata: { namespace: hub.namespace, name }, spec });
  if (flags.watch === true) return exitCodeOf(await follow(context, { hub, name }, flags));
  return show(context, flags, {
    value: withoutManagedFields(created),
    lines: [`migration ${name} created`, `Next: ${context.say(`migration watch ${name}`)}`],
  });
}
