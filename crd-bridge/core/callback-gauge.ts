import { Gauge } from 'prom-client';
import type { LabelValues, Registry } from 'prom-client';

/** Values of a gauge, each with its labels. */
export type GaugeReadings<L extends string> = Iterable<readonly [labels: LabelValues<L>, value: number]>;

/** A gauge whose values are collected from its readers at each scrape. */
export interface CallbackGauge<L extends string> {
  /** Readings with the same labels are summed. */
  add(read: () => GaugeReadings<L>): void;
}

/** Label sets that are no longer reported disappear from the gauge. */
export function createCallbackGauge<L extends string>(
  registry: Registry,
  { name, help, labelNames }: { name: string; help: string; labelNames: readonly L[] },
): CallbackGauge<L> {
  const readers: (() => GaugeReadings<L>)[] = [];
  registry.registerMetric(
    new Gauge<L>({
      name,
      help,
      labelNames,
      registers: [],
      collect() {
        this.reset();
        for (const read of readers) for (const [labels, value] of read()) this.inc(labels, value);
      },
    }),
  );
  return { add: (read) => void readers.push(read) };
}
