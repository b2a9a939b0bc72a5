/** Reads the API server's own request counters. */
import type { KubeClient } from '../../kube/client.js';

/** Request counts since the API server started. */
export interface ApiServerCounters {
  all: number;
  /** Requests that got 429 Too Many Requests. */
  refused: number;
  /** The 429 responses that came from API Priority and Fairness. */
  rejected: number;
  /** Requests that got 409 Conflict. */
  conflicts: number;
}

const MAX_BYTES = 64 << 20;

/** @throws KubeError if the account is not allowed to read `/metrics` */
export async function readApiServerCounters(kube: KubeClient): Promise<ApiServerCounters> {
  const text = await kube.text(
    { method: 'GET', path: '/metrics', headers: { accept: 'text/plain' }, timeoutMs: 60_000 },
    MAX_BYTES,
  );
  const sum = (metric: string, label = ''): number =>
    text
      .split('\n')
      .filter((line) => line.startsWith(`${metric}{`) && line.includes(label))
      .reduce((total, line) => total + Number(line.slice(line.lastIndexOf('}') + 1)), 0);
  return {
    all: sum('apiserver_request_total'),
    refused: sum('apiserver_request_total', 'code="429"'),
    rejected: sum('apiserver_flowcontrol_rejected_requests_total'),
    conflicts: sum('apiserver_request_total', 'code="409"'),
  };
}

export const subtractCounters = (after: ApiServerCounters, before: ApiServerCounters): ApiServerCounters => ({
  all: after.all - before.all,
  refused: after.refused - before.refused,
  rejected: after.rejected - before.rejected,
  conflicts: after.conflicts - before.conflicts,
});
