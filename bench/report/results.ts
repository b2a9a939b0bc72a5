/** The format of benchmark result files. */
import { readFile, writeFile } from 'node:fs/promises';
import { errorMessage } from '../../api/core/errors.js';
import type { Figure } from '../lib/figures.js';
import type { Load, Machine, Versions } from '../lib/machine.js';
import { median } from '../lib/statistics.js';

/** A figure aggregated over all repetitions. */
export interface FigureSummary extends Omit<Figure, 'value'> {
  median: number;
  min: number;
  max: number;
  /** One value per repetition, in order. */
  values: number[];
}

/** One scenario, over all its repetitions. */
export interface ScenarioResult {
  scenario: string;
  sizes: Record<string, number>;
  repetitions: number;
  figures: FigureSummary[];
  notes: string[];
  load: Load;
  seconds: number;
}

/** A whole measurement: the content of the JSON file. */
export interface BenchResults {
  format: 1;
  startedAt: string;
  /** The measured controller. */
  peer: string;
  /** `ephemeral`, `durable`, or a reference to the user's own cluster. */
  setting: string;
  /** The environment variables that were set for the bridge and the worker. */
  env: Record<string, string>;
  versions: Versions;
  machine: Machine;
  scenarios: ScenarioResult[];
  /** What could not be measured, and why. */
  failures: { scenario: string; why: string }[];
}

/** Aggregates the figures of several repetitions. A figure that some repetitions lack has fewer values. */
export function summarizeFigures(repetitions: readonly (readonly Figure[])[]): FigureSummary[] {
  const byName = new Map<string, { figure: Figure; values: number[] }>();
  for (const figure of repetitions.flat()) {
    const known = byName.get(figure.name);
    if (known === undefined) byName.set(figure.name, { figure, values: [figure.value] });
    else known.values.push(figure.value);
  }
  return [...byName.values()].map(({ figure: { value: _, ...rest }, values }) => ({
    ...rest,
    median: median(values),
    min: Math.min(...values),
    max: Math.max(...values),
    values,
  }));
}

export const writeResults = (path: string, results: BenchResults): Promise<void> =>
  writeFile(path, `${JSON.stringify(results, undefined, 2)}\n`);

/**
 * Reads a result file.
 * @throws Error that explains what is wrong with the file
 */
export async function readResults(path: string): Promise<BenchResults> {
  let value: BenchResults;
  try {
    value = JSON.parse(await readFile(path, 'utf8')) as BenchResults;
  } catch (error) {
    throw new Error(`cannot read results from ${path}: ${errorMessage(error)}`, { cause: error });
  }
  if (value?.format !== 1 || !Array.isArray(value.scenarios))
    throw new Error(`${path} is not a benchmark result file of this version: use a file written by --out`);
  return value;
}
