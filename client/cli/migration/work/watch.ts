import { setTimeout as sleep } from 'node:timers/promises';
import { printable } from '../../../../api/core/text.js';
import { MIGRATION_ANNOTATIONS } from '../../../../api/migration/names.js';
import { findMigrationCondition } from '../../../../api/migration/run-record.js';
import type { Migration } from '../../../../api/migration/schema.js';
import { isMigrationEndPhase, MIGRATION_STAGES } from '../../../../api/migration/stages.js';
import { isRetryable } from '../../../../kube/error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { withoutManagedFields } from '../../core/output.js';
import { fieldLines } from '../../core/render/fields.js';
import { explainMigration } from '../../../../api/migration/explain.js';
import type { MigrationFlags } from '../flags.js';
import type { GlobalHubConnection } from '../global-hub.js';
import { clusterResultFields, summarizeMigrationStages } from '../render.js';
import { printMigrationOutput } from './inspect.js';
import { CliError } from '../../core/cli-error.js';
import { limitWatch } from '../../core/watch-limit.js';

const POLL_MS = 500;

/** Returns 0 for Completed, 2 for cancelled, and 1 for any other failure, including that of the cleanup (M7.2). */
export function migrationExitCode(migration: Migration): number {
  if (migration.status?.phase === 'Completed')
    return findMigrationCondition(migration, MIGRATION_STAGES.Cleaning.type)?.status === 'False'
      ? EXIT.runFailed
      : EXIT.ok;
  return findMigrationCondition(migration, 'Succeeded')?.reason === 'Cancelled'
    ? EXIT.runCancelled
    : EXIT.runFailed;
}

/**
 * Prints each stage change until the migration has ended and no request is pending, then prints the result.
 *
 * @throws CliError with the exit code of Ctrl-C or of `--timeout`
 */
export async function followMigration(
  context: CommandContext,
  watched: { hub: GlobalHubConnection; name: string },
  flags: MigrationFlags,
): Promise<Migration> {
  const limit = limitWatch(context);
  const ended = await pollMigration(context, { ...watched, signal: limit.signal }, flags).finally(() =>
    limit.dispose(),
  );
  if (ended !== undefined) return ended;
  throw new CliError('stopped watching; the migration continues', {
    hints: [`to watch it again: ${context.formatCommand(`migration watch ${watched.name}`)}`],
    exitCode: limit.reportStop(),
  });
}

/** Returns undefined if the signal aborts first. */
async function pollMigration(
  context: CommandContext,
  { hub, name, signal }: { hub: GlobalHubConnection; name: string; signal: AbortSignal },
  flags: MigrationFlags,
): Promise<Migration | undefined> {
  const { terminal } = context;
  const lastPrinted = new Map<string, string>();
  const printIfChanged = (topic: string, line: string): void => {
    if (lastPrinted.get(topic) !== line) terminal.note(line);
    lastPrinted.set(topic, line);
  };
  for (; !signal.aborted; await sleep(POLL_MS)) {
    const migration = await hub.read(name, signal).catch((error: unknown) => {
      if (signal.aborted) return;
      if (!isRetryable(error)) throw error;
      printIfChanged('server', 'the API server is not responding; still watching');
    });
    if (migration === undefined) continue;
    for (const { stage, state, message = '' } of summarizeMigrationStages(migration))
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
  return undefined;
}
