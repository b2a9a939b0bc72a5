import { MIGRATION } from '../../../../api/migration/names.js';
import type { Migration } from '../../../../api/migration/schema.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { asList, printValue, withoutManagedFields } from '../../core/output.js';
import { age } from '../../core/render/time.js';
import { explainMigration } from '../explain.js';
import type { MigrationFlags } from '../flags.js';
import { openGlobalHub } from '../global-hub.js';
import {
  renderClusterResults,
  renderMigrationDetails,
  renderMigrationExplanation,
  safeTable,
} from '../render.js';

/** Prints the human-readable lines, or the value if an output format is set. */
export async function printMigrationOutput(
  { terminal }: CommandContext,
  { output }: MigrationFlags,
  { value, lines }: { value: unknown; lines: string[] },
): Promise<number> {
  if (output === undefined) for (const line of lines) terminal.out(line);
  else await printValue(terminal, value, output);
  return EXIT.ok;
}

/** Implements `migration get`. */
export async function getMigrations(
  context: CommandContext,
  name: string | undefined,
  flags: MigrationFlags,
): Promise<number> {
  const hub = await openGlobalHub(context);
  const found =
    name === undefined
      ? (await hub.kube.list<Migration>(MIGRATION, { namespace: hub.namespace })).items
      : [await hub.read(name)];
  const items = found.map(withoutManagedFields);
  const rows = items.map(({ metadata, spec, status }) => [
    metadata.name,
    spec.from,
    spec.to,
    spec.includedManagedClustersPlacementRef || String(new Set(spec.includedManagedClusters).size),
    status?.phase ?? 'Pending',
    age(metadata.creationTimestamp, context.now()),
  ]);
  return printMigrationOutput(context, flags, {
    value: name === undefined ? asList(items) : items[0],
    lines: safeTable(['NAME', 'FROM', 'TO', 'CLUSTERS', 'PHASE', 'AGE'], rows),
  });
}

/** Implements `migration describe`, `clusters` and `explain`. */
export async function inspectMigration(
  context: CommandContext,
  { verb, name }: { verb: 'describe' | 'clusters' | 'explain'; name: string },
  flags: MigrationFlags,
): Promise<number> {
  const hub = await openGlobalHub(context);
  const migration = withoutManagedFields(await hub.read(name));
  const clusters = await hub.results(name, { mustBeComplete: verb === 'clusters' });
  if (verb === 'explain')
    return printMigrationOutput(context, flags, {
      value: explainMigration(migration),
      lines: renderMigrationExplanation(migration, clusters),
    });
  if (verb === 'clusters')
    return printMigrationOutput(context, flags, { value: clusters, lines: renderClusterResults(clusters) });
  return printMigrationOutput(context, flags, {
    value: { migration, clusters },
    lines: renderMigrationDetails(migration, clusters, {
      style: context.terminal.outStyle,
      now: context.now(),
    }),
  });
}
