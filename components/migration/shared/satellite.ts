/** What the small programs beside an installation share: probes, metrics, and patience with what is not there yet. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { errorMessage } from '../../../api/core/errors.js';
import { serveHealth } from '../../../runtime/health-server.js';
import { installSdk } from '../../../runtime/install-sdk.js';
import {
  createProgramMetrics,
  type ProgramMetrics,
  type SatelliteName,
} from '../../../runtime/program-metrics.js';
import { openSdkMetrics } from '../../../runtime/sdk-metrics.js';

/** The probes and metrics of such a program. */
export interface Satellite {
  metrics: ProgramMetrics;
  /** Tries until it works. Meanwhile the log and `/readyz` say what is waited for. */
  waitFor<T>(what: string, open: () => Promise<T>): Promise<T>;
  /** From now on `/readyz` says yes. */
  ready(): void;
}

const RETRY_MS = 2000;

/** Serves probes and metrics until the process ends, and sets up Temporal's SDK. */
export async function openSatellite(
  program: SatelliteName,
  {
    config,
    log,
  }: {
    config: { 'health-host': string } & Record<'health-port' | 'metrics-port', number | undefined>;
    log: Logger;
  },
): Promise<Satellite> {
  const sdk = await openSdkMetrics();
  installSdk(log, { about: () => ({}), metrics: sdk.exporter });
  let missing = ['starting'];
  const metrics = createProgramMetrics({ program, isReady: () => missing.length === 0, sdk });
  await serveHealth({
    host: config['health-host'],
    ports: [config['health-port'], config['metrics-port']].filter((port) => port !== undefined),
    notReady: () => missing,
    metrics: metrics.page,
  });
  return {
    metrics,
    async waitFor(what, open) {
      for (;;) {
        try {
          return await open();
        } catch (error) {
          const problem = `waiting for ${what}: ${errorMessage(error)}`;
          if (problem !== missing[0]) log.warn(problem);
          missing = [problem];
          await sleep(RETRY_MS);
        }
      }
    },
    ready() {
      missing = [];
      log.info(`${program} is ready`);
    },
  };
}
