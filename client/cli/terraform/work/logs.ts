import { sleepUnlessAborted } from '../../../../runtime/poll.js';
import { usageError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { onInterrupt } from '../../core/interrupt.js';
import { OPERATION_NAMES, type LogPart } from '../../../../api/terraform/engine/log.js';
import { createServerLogReader } from '../logs/log-reader.js';
import { formatEngineLine } from '../logs/engine-line.js';
import { getTf, parseTfName } from '../objects.js';
import { hasTfRunEnded } from '../plan-summary.js';
import { resolveLogAccess, type ServerOptions } from '../server/access.js';
import { createTfServerClient } from '../server/client.js';

/** Options of `drover tf logs`. */
export interface LogsOptions extends ServerOptions {
  follow?: boolean;
  operation?: string;
  raw?: boolean;
}

const FOLLOW_PAUSE_MS = 1000;

/** Prints the engine logs. With `--follow`, streams them until the run finishes. */
export async function printTfLogs(
  context: CommandContext,
  text: string,
  options: LogsOptions,
): Promise<number> {
  const { operation } = options;
  if (operation !== undefined && !OPERATION_NAMES.includes(operation))
    throw usageError(`--operation ${operation}: must be one of ${OPERATION_NAMES.join(', ')}`);
  const { name } = parseTfName(text, ['TerraformRun']);
  const cluster = await context.openCluster();
  const scope = { kube: cluster.kube, namespace: cluster.namespace, formatCommand: context.formatCommand };
  const first = await getTf(scope, 'TerraformRun', name);
  const client = createTfServerClient(await resolveLogAccess(context, cluster, options));
  const { uid = '' } = first.metadata;
  const reader = createServerLogReader(client, uid, operation === undefined ? OPERATION_NAMES : [operation]);
  const interrupt = onInterrupt();
  let last = '';
  try {
    for (let run = first; ; run = await getTf(scope, 'TerraformRun', name)) {
      const isEnd = options.follow !== true || hasTfRunEnded(run);
      for (const part of await reader.read(isEnd)) last = printLogPart(context, part, options, last);
      if (isEnd) return EXIT.ok;
      await sleepUnlessAborted(FOLLOW_PAUSE_MS, interrupt.signal);
      if (interrupt.interrupted()) return EXIT.interrupted;
    }
  } finally {
    interrupt.dispose();
    await client.close();
  }
}

/** @returns the most recently printed operation */
function printLogPart(
  { terminal }: CommandContext,
  { operation, lines }: LogPart,
  { raw = false }: LogsOptions,
  last: string,
): string {
  if (lines.length === 0) return last;
  if (operation !== last) terminal.note(terminal.noteStyle.bold(`${operation}:`));
  for (const line of lines) {
    const shown = raw ? line : formatEngineLine(line, terminal.outStyle);
    if (shown !== undefined) terminal.out(shown);
  }
  return operation;
}
