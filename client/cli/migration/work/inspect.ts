import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { printValue } from '../../core/output.js';
import type { MigrationFlags } from '../flags.js';
import { openGlobalHub, parseMigrationArgument } from '../global-hub.js';
import { renderClusterResults } from '../render.js';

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

/** Implements `migration clusters`. */
export async function listMigrationClusters(
  context: CommandContext,
  text: string,
  flags: MigrationFlags,
): Promise<number> {
  const name = parseMigrationArgument(text);
  const hub = await openGlobalHub(context);
  await hub.read(name);
  const clusters = await hub.results(name, { mustBeComplete: true });
  return printMigrationOutput(context, flags, { value: clusters, lines: renderClusterResults(clusters) });
}
