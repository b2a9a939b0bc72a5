import { setTimeout as sleep } from 'node:timers/promises';
import { usageError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { onInterrupt } from '../../core/interrupt.js';
import { createLogReader, OPERATION_NAMES, type LogPart } from '../logs/log-reader.js';
import { engineLine } from '../logs/engine-line.js';
import { getTf, tfNameOf } from '../objects.js';
import { hasEnded } from '../plan-summary.js';
import { openServer, type ServerOptions } from '../server/access.js';
import { openDesk } from '../server/ask.js';

/** Options of `drover tf logs`. */
export interface LogsOptions extends ServerOptions {
  follow?: boolean;
  operation?: string;
  raw?: boolean;
}

const FOLLOW_PAUSE_MS = 1000;

/** Prints the engine logs. With `--follow`, streams them until the run finishes. */
export async function logs(context: CommandContext, text: string, options: LogsOptions): Promise<number> {
  const { operation } = options;
  if (operation !== undefined && !OPERATION_NAMES.includes(operation))
    throw usageError(`--operation ${operation}: must be one of ${OPERATION_NAMES.join(', ')}`);
  const { name } = tfNameOf(text, ['TerraformRun']);
  const cluster = await context.openCluster();
  const place = { kube: cluster.kube, namespace: cluster.namespace, say: context.say };
  const first = await getTf(place, 'TerraformRun', name);
  const desk = openDesk(await openServer(context, cluster, options));
  const { uid = '' } = first.metadata;
  const reader = createLogReader(desk, uid, operation === undefined ? OPERATION_NAMES : [operation]);
  const interrupt = onInterrupt();
  let last = '';
  try {
    for (let run = first; ; run = await getTf(place, 'TerraformRun', name)) {
      const isEnd = options.follow !== true || hasEnded(run);
      for (const part of await reader.read(isEnd)) last = show(context, part, options, last);
      if (isEnd) return EXIT.ok;
      await sleep(FOLLOW_PAUSE_MS, undefined, { signal: interrupt.signal }).catch(() => undefined);
      if (interrupt.interrupted()) return EXIT.interrupted;
    }
  } finally {
    interrupt.dispose();
    await desk.close();
  }
}

/** @returns the most recently printed operation */
function show(
  { terminal }: CommandContext,
  { operation, lines }: LogPart,
  { raw = false }: LogsOptions,
  last: string,
): string {
  if (lines.length === 0) return last;
  if (operation !== last) terminal.note(terminal.noteStyle.bold(`${operation}:`));
  for (const line of lines) {
    const shown = raw ? line : engineLine(line, terminal.outStyle);
    if (shown !== undefined) terminal.out(shown);
  }
  return operation;
}
