import type { MetricsExporterConfig } from '@temporalio/worker';
import { request } from 'undici';
import { freePort } from '../free-port.js';

/** The Temporal SDK's own metrics, which it serves on a separate port. */
export interface SdkMetrics {
  /** The exporter configuration for the SDK runtime. */
  exporter: MetricsExporterConfig;
  /** The loopback port that the SDK serves on. */
  port: number;
  /** Returns the SDK's metrics as Prometheus text, or a comment with the error if they cannot be read. */
  text: () => Promise<string>;
}

const READ_TIMEOUT_MS = 5_000;

/** Picks a port for the SDK's exporter. Metric names and units follow the Prometheus conventions. */
export async function openSdkMetrics(): Promise<SdkMetrics> {
  // The SDK does not accept port 0 to mean "any port".
  const port = await freePort();
  return {
    port,
    exporter: {
      prometheus: {
        bindAddress: `127.0.0.1:${port}`,
        useSecondsForDurations: true,
        countersTotalSuffix: true,
        unitSuffix: true,
      },
    },
    async text() {
      try {
        const { body } = await request(`http://127.0.0.1:${port}/metrics`, {
          headersTimeout: READ_TIMEOUT_MS,
          bodyTimeout: READ_TIMEOUT_MS,
        });
        return await body.text();
      } catch (error) {
        return `# cannot read the Temporal SDK metrics: ${String(error).replaceAll('\n', ' ')}\n`;
      }
    },
  };
}
