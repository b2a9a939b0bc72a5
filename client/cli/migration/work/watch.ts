import { setTimeout as sleep } from 'node:timers/promises';
import { printable } from '../../../../api/core/text.js';
import { MIGRATION_ANNOTATIONS } from '../../../../api/migration/names.js';
import { conditionOf } from '../../../../api/migration/run-record.js';
import type { Migration } from '../../../../api/migration/schema.js';
import { isEndPhase } from '../../../../api/migration/stages.js';
import { isRetryable } from '../../../../kube/error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { withoutManagedFields } from '../../core/output.js';
import { fieldLines } from '../../core/render/fields.js';
import { explain } from '../explain.js';
import type { MigrationFlags } from '../flags.js';
import { openGlobalHub, type GlobalHub } from '../global-hub.js';
import { resultFields, stagesOf } from '../render.js';
import { show } from './look.js';

const LOOK_MS = 500;

/** Implements `migration watch`. */
export const watch = async (context: CommandContext, name: string, flags: MigrationFlags): Promise<number> =>
  exitCodeOf(await follow(context, { hub: await openGlobalHub(context), name }, flags));

/** Returns 0 for Completed, 2 for canceled, and 1 for any other failure (M7.2). */
export function exitCodeOf(migration: Migration): number {
  if (migration.status?.phase === 'Completed') return EXIT.ok;
  return conditionOf(migration, 'Succeeded')?.reason === 'Cancelled' ? EXIT.runCancelled : EXIT.runFailed;
}

/** Prints each stage change until the migration has ended and no request is pending, then prints the result. */
export async function follow(
  context: CommandContext,
  { hub, name }: { hub: GlobalHub; name: string },
  flags: MigrationFlags,
): Promise<Migration> {
  const { terminal } = context;
  const said = new Map<string, string>();
  const say = (topic: string, line: string): void => {
    if (said.get(topic) !== line) terminal.note(line);
    said.set(topic, line);
  };
  for (; ; await sleep(LOOK_MS)) {
    const migration = await hub.read(name).catch((error: unknown) => {
      if (!isRetryable(error)) throw error;
      say('server', 'the API server is not responding; still watching');
    });
    if (migration === undefined) continue;
    for (const { stage, state, message } of stagesOf(migration))
      say(stage, `${stage.padEnd(13)} ${printable(state).padEnd(8)} ${printable(message)}`);
    const phase = migration.status?.phase;
    if (!isEndPhase(phase) || migration.metadata.annotations?.[MIGRATION_ANNOTATIONS.request] !== undefined)
      continue;
    const next = explain(migration).length > 0 ? context.say(`migration explain ${name}`) : undefined;
    await show(context, flags, {
      value: withoutManagedFields(migration),
      lines: fieldLines(
        [['Phase', phase], ...resultFields(await hub.results(name)), ['Next', next]],
        terminal.outStyle,
      ),
    });
    return migration;
  }
}
