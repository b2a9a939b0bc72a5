import { down } from '../../../../local/index.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { printProgress } from '../../core/local-progress.js';
import { printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { hintAtRunningDemo } from '../../core/running-demo.js';

/** Stops the processes that `up` started for the data directory. */
export async function runDownCommand(
  context: CommandContext,
  { output: format, site }: { output?: OutputFormat; site?: string },
): Promise<number> {
  const { terminal, dataDir } = context;
  const result = await down({ dataDir, site, progress: printProgress(terminal) });
  if (format !== undefined) await printValue(terminal, result, format);
  else terminal.out(result.known ? `${site ?? dataDir} is down` : `no environment was started in ${dataDir}`);
  if (!result.known) for (const hint of hintAtRunningDemo()) terminal.note(hint);
  return EXIT.ok;
}
