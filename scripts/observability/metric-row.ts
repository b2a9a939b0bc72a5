import type { CoreComponentName } from '../../runtime/metrics/program-metrics.js';

export interface MetricRow {
  name: string;
  type: 'counter' | 'gauge' | 'histogram';
  labels: readonly string[];
  help: string;
  /** The components that export the metric. */
  programs: readonly CoreComponentName[];
  /** The metric appears only after the first event that it counts. */
  isRare?: true;
}

/** A metric that is exported only if its system is enabled, possibly by a component outside the default installation. */
export interface SystemMetricRow extends Omit<MetricRow, 'programs'> {
  programs: readonly string[];
}

/** Returns the names of a metric's time series. */
export const seriesOf = ({ name, type }: Pick<MetricRow, 'name' | 'type'>): string[] =>
  type === 'histogram' ? [`${name}_bucket`, `${name}_sum`, `${name}_count`] : [name];
