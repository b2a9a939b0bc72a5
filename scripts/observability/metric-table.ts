/** Collects the exported metrics, for the manual and for the tests of dashboards and alerts. */
import { Registry } from 'prom-client';
import { createBridgeMetrics } from '../../crd-bridge/core/metrics.js';
import { createPlacementMetrics } from '../../crd-bridge/placement/metrics.js';
import { createJournalMetrics } from '../../crd-bridge/plan/journal/metrics.js';
import { createPlanMetrics } from '../../crd-bridge/plan/metrics/plan-metrics.js';
import { createObjectiveMetrics } from '../../crd-bridge/plan/objectives/metrics.js';
import { createCatchUpMetrics } from '../../crd-bridge/plan/catch-up/condition.js';
import { createEffectsMetrics } from '../../crd-bridge/plan/read-back/metrics.js';
import { watchApplicationReadiness } from '../../crd-bridge/plan/application/controller.js';
import { createReadinessMetrics } from '../../crd-bridge/plan/readiness/metrics.js';
import { createComponentMetrics } from '../../runtime/metrics/program-metrics.js';
import type { CoreComponentName } from '../../runtime/metrics/program-metrics.js';
import { createServerMetrics } from '../../components/terraform/server/metrics.js';
import { PROCESS_METRICS, SDK_METRICS } from './third-party-metrics.js';
import type { MetricRow, SystemMetricRow } from './metric-row.js';

export interface MetricTable {
  /** The metrics of the bridge, the worker and the state server in a default installation. */
  own: MetricRow[];
  placement: SystemMetricRow[];
  migration: SystemMetricRow[];
  /** Metrics of the Temporal SDK in the worker. */
  sdk: MetricRow[];
  /** The Node.js and process metrics that dashboards and alerts use. */
  process: MetricRow[];
}

/** The fields of a registered prom-client metric, including those that its typings omit. */
interface Registered {
  name: string;
  help: string;
  type?: MetricRow['type'];
  labelNames: readonly string[];
}

/** The gateway registers this in its entry point, which cannot be imported. A test compares the row with that source. */
const GATEWAY_EVENTS: SystemMetricRow = {
  name: 'drover_gateway_events_total',
  type: 'counter',
  labels: ['fate'],
  help: 'Number of events, by outcome.',
  programs: ['gateway'],
};

/** Builds the table by registering each component's metrics. */
export function collectMetrics(): MetricTable {
  const all = new Set(
    registryOf('server')
      .getMetricsAsArray()
      .map(({ name }) => name),
  );
  const shared = listMetrics(registryOf('bridge'), ['bridge', 'worker']).map((row) =>
    all.has(row.name) ? { ...row, programs: [...row.programs, 'server' as const] } : row,
  );
  const bridge = new Registry();
  createBridgeMetrics(bridge);
  createPlanMetrics(bridge);
  createJournalMetrics(bridge);
  createReadinessMetrics(bridge, () => []);
  watchApplicationReadiness(bridge, () => []);
  createEffectsMetrics(bridge, () => []);
  createCatchUpMetrics(bridge, () => []);
  createObjectiveMetrics(bridge, () => []);
  const server = new Registry();
  createServerMetrics(server);
  const placement = new Registry();
  // The caches are only read during a scrape.
  createPlacementMetrics(placement, {} as Parameters<typeof createPlacementMetrics>[1]);
  return {
    own: [...shared, ...listMetrics(bridge, ['bridge']), ...listMetrics(server, ['server'])],
    placement: listMetrics(placement, ['bridge']),
    migration: [GATEWAY_EVENTS],
    sdk: SDK_METRICS,
    process: PROCESS_METRICS,
  };
}

const registryOf = (program: CoreComponentName): Registry =>
  createComponentMetrics({ program, isReady: () => true }).registry;

function listMetrics(registry: Registry, programs: readonly CoreComponentName[]): MetricRow[] {
  const metrics = registry.getMetricsAsArray() as unknown as Registered[];
  return metrics
    .filter(({ name }) => /^(drover|ramen)_/.test(name))
    .map((metric) => {
      const { name, help, labelNames } = metric;
      return { name, type: typeOf(metric), labels: labelNames, help, programs };
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

function typeOf({ name, type }: Registered): MetricRow['type'] {
  if (type === undefined) throw new Error(`metric ${name} has no type`);
  return type;
}
