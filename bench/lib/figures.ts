import { median, percentile } from './statistics.js';

/** The unit of a figure. */
export type Unit =
  | 'ms'
  | 's'
  | 'runs/min'
  | 'CPU s'
  | 'CPU %'
  | 'MiB'
  | 'KiB'
  | 'requests'
  | 'events'
  | 'runs'
  | 'calls'
  | 'times'
  | '';

/** One measured value of one repetition. */
export interface Figure {
  /** Unique within its scenario. It starts with the case that it belongs to, such as `3x3 p50`. */
  name: string;
  value: number;
  unit: Unit;
  /** The direction of an improvement. Absent for purely descriptive figures. */
  better?: 'lower' | 'higher';
  /** Always in the JSON, but shown in the table only with `--all`. */
  detail?: true;
}

/** A figure of which less is better. */
export const costFigure = (name: string, value: number, unit: Unit): Figure => ({
  name,
  value,
  unit,
  better: 'lower',
});

export const findFigureValue = (figures: readonly Figure[], name: string): number =>
  figures.find((one) => one.name === name)?.value ?? Number.NaN;

/** Median, 90th and 99th percentile of times in milliseconds. */
export function latencyFigures(prefix: string, values: readonly number[]): Figure[] {
  return [
    { name: `${prefix} p50`, value: median(values), unit: 'ms', better: 'lower' },
    { name: `${prefix} p90`, value: percentile(values, 90), unit: 'ms', better: 'lower' },
    { name: `${prefix} p99`, value: percentile(values, 99), unit: 'ms', better: 'lower' },
  ];
}
