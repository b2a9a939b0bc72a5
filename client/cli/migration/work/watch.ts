import { setTimeout as sleep } from 'node:timers/promises';
import { printable } from '../../../../api/core/text.js';
import { MIGRATION_ANNOTATIONS } from '../../../../api/migration/names.js';
import { findMigrationCondition } from '../../../../api/migration/run-record.js';
import type { Migration } from '../../../../api/migration/schema.js';
import { isMigrationEndPhase } from '../../../../api/migration/stages.js';
import { isRetryable } from '../../../../kube/error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { withoutManagedFields } from '../../core/output.js';
import { fieldLines } from '../../core/render/fields.js';
import { explainMigration } from '../explain.js';
import type { MigrationFlags } from '../flags.js';
import { openGlobalHub, type GlobalHubConnection } from '../global-hub.js';
import { clusterResultFields, summarizeMigrationStages } from '../render.js';
import { printMigrationOutput } from './inspect.js';

const POLL_MS = 500;

/** Implements `migration watch`. */
export const watchMigration = async (
  context: CommandContext,
  name: string,
  flags: MigrationFlags,
): Promise<number> =>
  migrationExitCode(await followMigration(context, { hub: await openGlobalHub(context), name }, flags));

/** Returns 0 for Completed, 2 for cancelled, and 1 for any other failure (M7.2). */
export function migrationExitCode(migration: Migration): number {
  if (migration.status?.phase === 'Completed') return EXIT.ok;
  return findMigrationCondition(migration, 'Succeeded')?.reason === 'Cancelled'
    ? EXIT.runCancelled
    : EXIT.runFailed;
}

/** Prints each stage change until the migration has ended and no request is pending, then prints the result. */
export async function followMigration(
  context: CommandContext,
  { hub, name }: { hub: GlobalHubConnection; name: string },
  flags: MigrationFlags,
): Promise<Migration> {
  const { terminal } = context;
  const lastPrinted = new Map<string, string>();
  const printIfChanged = (topic: string, line: string): void => {
    if (lastPrinted.get(topic) !== line) terminal.note(line);
    lastPrinted.set(topic, line);
  };
  for (; ; await sleep(POLL_MS)) {
    const migration = await hub.read(name).catch((error: unknown) => {
      if (!isRetryable(error)) throw error;
      printIfChanged('server', 'the API server is not responding; still watching');
    });
    if (migration === undefined) continue;
    for (const { stage, state, message } of summarizeMigrationStages(migration))
      printIfChanged(stage, `${stage.padEnd(13)} ${printable(state).padEnd(8)} ${printable(message)}`);
    const phase = migration.status?.phase;
    if (
      !isMigrationEndPhase(phase) ||
      migration.metadata.annotations?.[MIGRATION_ANNOTATIONS.request] !== undefined
    )
      continue;
    const next =
      explainMigration(migration).length > 0 ? context.formatCommand(`migration explain ${name}`) : undefined;
    await printMigrationOutput(context, flags, {
      value: withoutManagedFields(migration),
      lines: fieldLines(
        [['Phase', phase], ...clusterResultFields(await hub.results(name)), ['Next', next]],
        terminal.outStyle,
      ),
    });
    return migration;
  }
}
