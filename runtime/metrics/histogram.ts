import { Histogram, Registry } from 'prom-client';
import type { HistogramConfiguration, LabelValues } from 'prom-client';

/** Returns the labels that identify the current trace, or undefined outside a trace. */
export type Exemplar = () => Record<string, string> | undefined;

/**
 * A registry whose histograms attach a trace exemplar to each bucket. Only the OpenMetrics format supports exemplars.
 */
export class ExemplarRegistry extends Registry {
  readonly exemplar: Exemplar;
  constructor(exemplar: Exemplar) {
    super();
    this.setContentType(Registry.OPENMETRICS_CONTENT_TYPE as never);
    this.exemplar = exemplar;
  }
}

/** The argument that the metrics library expects for an observation with an exemplar. */
interface Observation<L extends string> {
  labels: LabelValues<L>;
  value: number;
  exemplarLabels?: Record<string, string>;
}

/** Creates a histogram, with exemplars if the registry supports them. */
export function createHistogram<L extends string>(
  registry: Registry,
  config: Omit<HistogramConfiguration<L>, 'registers' | 'enableExemplars'>,
): Histogram<L> {
  if (!(registry instanceof ExemplarRegistry)) return new Histogram({ ...config, registers: [registry] });
  const { exemplar } = registry;
  const histogram = new Histogram<L>({ ...config, registers: [registry], enableExemplars: true });
  const observe = histogram.observe.bind(histogram) as unknown as (observation: Observation<L>) => void;
  // With exemplars enabled, `observe` takes a single object. This adapter hides the difference from callers.
  const observeAny = (...[labels, value]: [LabelValues<L>, number] | [Observation<L>, undefined?]): void => {
    const observation = value === undefined ? labels : { labels, value };
    observe({ ...observation, exemplarLabels: exemplar() ?? {} });
  };
  histogram.observe = observeAny as typeof histogram.observe;
  return histogram;
}
