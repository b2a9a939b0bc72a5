import type { Bench } from './bench.js';
import type { Figure } from './figures.js';
import { historyFigures } from './history.js';
import { executeRuns, expectSuccess, prepareRuns } from './load.js';
import type { EndedRun } from './load.js';
import { measureCosts } from './measure.js';

/** Describes a set of runs of one shape. */
export interface RunsOptions {
  /** Stages, workflows and actions of a run. */
  shape: Parameters<typeof prepareRuns>[1]['shape'];
  /** The prefix of the figure names, such as `3x3`. May be empty. */
  prefix: string;
  /** The number of measured runs. */
  count: number;
  /** The number of unmeasured runs that warm up caches and compilers first. Defaults to 0. */
  warmUp?: number;
  /** The number of concurrent creations. With 1, each run starts after the previous one has finished. */
  parallel: number;
  /** The timeout in milliseconds. It applies separately to the warm-up runs and to the measured runs. */
  limitMs: number;
  /** The progress message. */
  text: string;
  /** Whether to show memory in the table. Defaults to false. */
  memory?: boolean;
}

export interface MeasuredRuns {
  ended: EndedRun[];
  /** When the first run was created, as a `performance.now()` value. */
  begun: number;
  /** CPU, memory, API requests and Temporal history sizes. */
  costs: Figure[];
}

/**
 * Executes runs of one shape and measures their cost.
 *
 * @throws Error if a run fails or times out
 */
export async function measureRuns(bench: Bench, options: RunsOptions): Promise<MeasuredRuns> {
  const { shape, prefix, count, warmUp = 0, parallel, limitMs, memory = false } = options;
  const planned = await prepareRuns(bench, { shape, count: count + warmUp });
  const runBatch = async (runs: typeof planned, text: string): Promise<EndedRun[]> => {
    const ended = await executeRuns(bench, runs, { parallel, limitMs, text });
    expectSuccess(bench, ended);
    return ended;
  };
  if (warmUp > 0) await runBatch(planned.slice(0, warmUp), `${prefix}, warming up`);
  let begun = 0;
  const { value: ended, figures } = await measureCosts(
    bench,
    { prefix, runs: count, ownWrites: count, memory },
    () => {
      begun = performance.now();
      return runBatch(planned.slice(warmUp), options.text);
    },
  );
  const objects = ended.map(({ object }) => object);
  return { ended, begun, costs: [...figures, ...(await historyFigures(bench, prefix, objects))] };
}

/** Size of an object's status as JSON, in KiB. */
export const statusKiB = (object: unknown): number =>
  Buffer.byteLength(JSON.stringify((object as { status?: unknown })?.status ?? {})) / 1024;
