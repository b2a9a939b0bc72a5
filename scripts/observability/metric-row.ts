import type { ProgramName } from '../../runtime/program-metrics.js';

export interface MetricRow {
  name: string;
  type: 'counter' | 'gauge' | 'histogram';
  labels: readonly string[];
  help: string;
  /** The components that export the metric. */
  programs: readonly ProgramName[];
  /** The metric appears only after the first event that it counts. */
  isRare?: true;
}

/** Returns the names of a metric's time series. */
export const seriesOf = ({ name, type }: Pick<MetricRow, 'name' | 'type'>): string[] =>
  type === 'histogram' ? [`${name}_bucket`, `${name}_sum`, `${name}_count`] : [name];
