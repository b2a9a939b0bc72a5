import { join } from 'node:path';
import { Connection } from '@temporalio/client';
import { errorMessage } from '../api/core/errors.js';
import { configureGrpcProxy } from '../runtime/temporal/address.js';
import type { DataPaths } from './data/paths.js';
import type { ProcessSpec } from './processes/processes.js';
import type { PortName } from './data/state.js';

/** Search attributes every run carries, all of type Keyword. */
export const searchAttributes = ['DrCluster', 'DrNamespace', 'DrPlan', 'DrOperation', 'DrPhase'] as const;

/** How long the local Temporal server keeps the history of a finished run. Temporal's default is one day. */
const retentionDays = 30;

const keyword = 2; // temporal.api.enums.v1.IndexedValueType.INDEXED_VALUE_TYPE_KEYWORD

/**
 * The local server has one history shard, which is polled 20 times per second by default, so every hop waits up to
 * 50 ms. At 2000 polls per second, a run with one action takes a quarter of the time.
 */
const dynamicConfig: Readonly<Record<string, string>> = {
  'history.transferProcessorMaxPollRPS': '2000',
  'history.timerProcessorMaxPollRPS': '2000',
  'history.outboundProcessorMaxPollRPS': '2000',
  // How late a timer may fire, to allow for clock skew between hosts. The default of one second would delay status
  // updates by as much.
  'history.timerProcessorMaxTimeShift': '"10ms"',
  // The version check would contact a host on the internet.
  'frontend.enableServerVersionCheck': 'false',
};

export interface TemporalServerOptions {
  paths: DataPaths;
  ports: Record<PortName, number>;
  program: string;
  /** Keeps everything in memory. */
  ephemeral: boolean;
  namespace: string;
}

/** Builds the process spec of the Temporal development server, which stores data on disk unless it is ephemeral. */
export function temporalSpec(options: TemporalServerOptions): ProcessSpec {
  const { ports, paths } = options;
  const address = `127.0.0.1:${ports.temporal}`;
  return {
    name: 'temporal',
    command: options.program,
    args: [
      ...['server', 'start-dev', '--ip', '127.0.0.1', '--port', String(ports.temporal)],
      ...['--ui-port', String(ports.temporalUi), '--http-port', String(ports.temporalHttp)],
      ...['--metrics-port', String(ports.temporalMetrics), '--ui-disable-news-fetch'],
      ...['--namespace', options.namespace, '--log-level', 'warn'],
      ...(options.ephemeral
        ? []
        : [
            ...['--db-filename', paths.temporalDb],
            ...['--sqlite-pragma', 'journal_mode=WAL', '--sqlite-pragma', 'synchronous=NORMAL'],
          ]),
      ...searchAttributes.flatMap((name) => ['--search-attribute', `${name}=Keyword`]),
      ...Object.entries(dynamicConfig).flatMap(([k, v]) => ['--dynamic-config-value', `${k}=${v}`]),
    ],
    // A larger heap between collections saves about 5% CPU per run.
    env: { GOGC: '800' },
    log: join(paths.logs, 'temporal.log'),
    ready: async () => (await checkTemporal(address, options.namespace)) === undefined,
    readyTimeoutMs: 60_000,
  };
}

/**
 * Checks whether a Temporal server serves a namespace.
 *
 * @returns undefined if it does, otherwise the reason
 */
export async function checkTemporal(address: string, namespace: string): Promise<string | undefined> {
  let connection: Connection | undefined;
  try {
    connection = await Connection.connect({
      address,
      channelArgs: configureGrpcProxy(address),
      connectTimeout: 3000,
    });
    await connection.withDeadline(Date.now() + 3000, () =>
      connection!.workflowService.describeNamespace({ namespace }),
    );
    return undefined;
  } catch (error) {
    return errorMessage(error);
  } finally {
    await connection?.close();
  }
}

/**
 * Registers missing search attributes and, on the local server, extends the retention. Idempotent.
 *
 * @returns the search attributes that were added
 * @throws Error if the server rejects a request
 */
export async function prepareNamespace(
  address: string,
  namespace: string,
  options: { setRetention: boolean },
): Promise<string[]> {
  const connection = await Connection.connect({
    address,
    channelArgs: configureGrpcProxy(address),
    connectTimeout: 30_000,
  });
  try {
    return await connection.withDeadline(Date.now() + 120_000, async () => {
      const known = await connection.operatorService.listSearchAttributes({ namespace });
      const missing = searchAttributes.filter((name) => known.customAttributes[name] === undefined);
      if (missing.length > 0) {
        await connection.operatorService.addSearchAttributes({
          namespace,
          searchAttributes: Object.fromEntries(missing.map((name) => [name, keyword])),
        });
      }
      if (options.setRetention) {
        const seconds = retentionDays * 24 * 60 * 60;
        const { config } = await connection.workflowService.describeNamespace({ namespace });
        if (Number(config?.workflowExecutionRetentionTtl?.seconds ?? 0) !== seconds) {
          await connection.workflowService.updateNamespace({
            namespace,
            config: { workflowExecutionRetentionTtl: { seconds: seconds as never } },
          });
        }
      }
      return missing;
    });
  } finally {
    await connection.close();
  }
}
