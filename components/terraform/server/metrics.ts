import { Counter, Gauge, type Registry } from 'prom-client';
import { createHistogram } from '../../../runtime/metrics/histogram.js';

export interface ServerMetrics {
  /** Records a completed request. */
  recordRequest(route: string, status: number, seconds: number): void;
  /** Records whether the store is reachable. */
  setStoreAvailable(isAvailable: boolean): void;
}

export function createServerMetrics(registry: Registry): ServerMetrics {
  const registers = [registry];
  const requests = new Counter({
    name: 'drover_server_requests_total',
    help: 'Requests to drover-server, by operation and HTTP status code.',
    labelNames: ['operation', 'code'] as const,
    registers,
  });
  const latency = createHistogram(registry, {
    name: 'drover_server_request_seconds',
    help: 'Time from the start of a request to drover-server to the end of its response, including long polls for an operation.',
    labelNames: ['operation'] as const,
    buckets: [0.003, 0.01, 0.03, 0.1, 0.3, 1, 3, 10, 30],
  });
  const store = new Gauge({
    name: 'drover_server_store_available',
    help: 'Whether the state store was reachable at the last check: 1 or 0.',
    registers,
  });
  return {
    recordRequest(operation, status, seconds) {
      requests.inc({ operation, code: String(status) });
      latency.observe({ operation }, seconds);
    },
    setStoreAvailable: (isAvailable) => store.set(isAvailable ? 1 : 0),
  };
}
