import { errorMessage } from '../../../../api/core/errors.js';
import { isTerminalExecution } from '../../../../api/core/phase.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { sleepUnlessAborted } from '../../../../runtime/poll.js';
import type { ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { onInterrupt } from '../../core/interrupt.js';
import { readCommandOutput } from '../log-sources/command-output.js';
import { entryKey, type LogEntry, sortEntries } from '../log-sources/entry.js';
import { readExecutionEvents } from '../log-sources/events.js';
import { readLogFiles } from '../log-sources/files.js';
import type { HistoryReader } from '../log-sources/history.js';
import { statusEntries } from '../log-sources/status.js';
import { logLine } from '../render/log-line.js';
import { getObject } from '../resources.js';
import { openTemporal } from '../temporal.js';
import { type TemporalAccess, resolveTemporalTarget } from '../../core/temporal.js';
import { parseExecutionArgument } from '../name-argument.js';

/** Options of `drover logs`. */
export interface LogsOptions {
  follow?: boolean;
  output?: 'json';
}

const FOLLOW_PAUSE_MS = 1000;

/** Prints a run's timeline. With `--follow`, continues until the run finishes. */
export async function runLogsCommand(
  context: CommandContext,
  text: string,
  options: LogsOptions,
): Promise<number> {
  const name = parseExecutionArgument(text);
  const cluster = await context.openCluster();
  const sources = createSources(context, cluster);
  const interrupt = onInterrupt();
  const printed = new Set<string>();
  let sawEnd = false;
  try {
    for (;;) {
      const execution = await getObject(
        cluster.kube,
        'DRPlanExecution',
        cluster.namespace,
        name,
        context.formatCommand,
      );
      const ended = isTerminalExecution(execution.status?.phase);
      for (const entry of sortEntries(await sources.read(execution))) {
        const key = entryKey(entry);
        if (printed.has(key)) continue;
        printed.add(key);
        const { terminal } = context;
        terminal.out(
          options.output === 'json'
            ? JSON.stringify({ ...entry, key: undefined })
            : logLine(entry, terminal.outStyle),
        );
      }
      // The last Events and log lines arrive shortly after the final status, so poll once more.
      if (options.follow !== true || sawEnd) return EXIT.ok;
      sawEnd = ended;
      await sleepUnlessAborted(FOLLOW_PAUSE_MS, interrupt.signal);
      if (interrupt.interrupted()) return EXIT.interrupted;
    }
  } finally {
    interrupt.dispose();
    await sources.close();
  }
}

interface Sources {
  read(execution: DRPlanExecution): Promise<LogEntry[]>;
  close(): Promise<void>;
}

/** Combines all log sources. A source that fails is reported once and skipped, because the others are still useful. */
function createSources(context: CommandContext, cluster: ClusterConnection): Sources {
  const failedSources = new Set<string>();
  let temporal: Promise<TemporalAccess> | undefined;
  let reader: HistoryReader | undefined;

  async function readOrSkip(what: string, work: () => Promise<LogEntry[]>): Promise<LogEntry[]> {
    try {
      return await work();
    } catch (error) {
      const text = `skipping ${what}: ${errorMessage(error)}`;
      if (!failedSources.has(what)) context.terminal.note(context.terminal.noteStyle.warn(text));
      failedSources.add(what);
      return [];
    }
  }

  async function history(execution: DRPlanExecution): Promise<LogEntry[]> {
    const workflowId = execution.status?.temporal?.workflowId;
    if (workflowId === undefined || failedSources.has('Temporal')) return [];
    if (resolveTemporalTarget(context, cluster, execution.status?.temporal?.namespace) === undefined) {
      throw new Error('its address is unknown; pass --temporal HOST:PORT or set TEMPORAL_ADDRESS');
    }
    temporal ??= openTemporal(context, cluster, execution);
    const { client } = await temporal;
    if (reader === undefined) {
      const { createHistoryReader } = await import('../log-sources/history.js');
      reader = createHistoryReader(client);
    }
    const stages = (execution.status?.stageStatuses ?? []).map((stage) => stage.name);
    const entries = await reader.read(workflowId, stages);
    if (entries === undefined) throw new Error('it has no record of this run; the history may have expired');
    return entries;
  }

  return {
    async read(execution) {
      const markers = [execution.metadata.uid, execution.status?.temporal?.workflowId].filter(
        (marker) => marker !== undefined,
      );
      const groups = await Promise.all([
        Promise.resolve(statusEntries(execution)),
        readOrSkip('Events', () => readExecutionEvents(cluster.kube, execution)),
        readOrSkip('the output of failed commands', () => readCommandOutput(cluster.kube, execution)),
        readOrSkip('Temporal', () => history(execution)),
        readOrSkip('log files', () =>
          cluster.local === undefined ? Promise.resolve([]) : readLogFiles(cluster.local.paths.logs, markers),
        ),
      ]);
      return groups.flat();
    },
    async close() {
      const access = await temporal?.catch(() => undefined);
      await access?.close();
    },
  };
}
