/** Generates load. It creates the plans in advance, then the runs, and observes their completion with one watch. */
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../api/core/errors.js';
import type { KubeObject } from '../../kube/object.js';
import type { Acceptance, PlannedRun, RunPhase, RunShape } from '../peers/peer.js';
import type { Bench } from './bench.js';
import { watchObjects } from './object-watch.js';
import type { ObjectWatch, ObservedObject } from './object-watch.js';
import { withProgressStep } from './progress.js';

/** The load generator's maximum number of concurrent requests. */
const PARALLEL = 24;
/** How long a controller gets to become idle after it has read the last plan. */
const QUIET_MS = 1000;
const MINUTE = 60_000;

/**
 * Runs `work` for every item in order, up to `parallel` at a time.
 * @throws the first failure, after the calls in progress have finished
 */
export async function forEachConcurrently<T>(
  items: readonly T[],
  work: (item: T) => Promise<unknown>,
  parallel = PARALLEL,
): Promise<void> {
  const remaining = items.values();
  const failures: unknown[] = [];
  const drainQueue = async (): Promise<void> => {
    for (const item of remaining) {
      if (failures.length > 0) return;
      await work(item).catch((error: unknown) => failures.push(error));
    }
  };
  await Promise.all(Array.from({ length: Math.min(parallel, items.length) }, drainQueue));
  if (failures.length > 0) throw failures[0];
}

/** Fails with `message` if the work takes longer than `ms`. */
export async function withBenchTimeout<T>(ms: number, message: () => string, work: Promise<T>): Promise<T> {
  const finished = new AbortController();
  const timeout = sleep(ms, undefined, { signal: finished.signal }).then(() => {
    throw new Error(`${message()} within ${Math.round(ms / 1000)} s`);
  });
  timeout.catch(() => undefined);
  try {
    return await Promise.race([work, timeout]);
  } finally {
    finished.abort();
  }
}

/** Creates objects and waits until the controller has accepted those for which it reports acceptance. */
async function createAccepted(
  { peer, system, progress }: Bench,
  options: { objects: KubeObject[]; acceptance: Acceptance | undefined; namespace: string; text: string },
): Promise<void> {
  const { objects, acceptance, namespace, text } = options;
  if (objects.length === 0) return;
  const watch =
    acceptance === undefined
      ? undefined
      : await watchObjects<KubeObject>(system.kube, acceptance.type, namespace);
  const awaited = objects.filter(({ kind }) => kind === acceptance?.type.kind);
  const counter = { accepted: 0 };
  const all = Promise.all(
    awaited.map(async ({ metadata: { name } }) => {
      await watch?.until(name, (object) => acceptance?.isAccepted(object) ?? true);
      counter.accepted += 1;
    }),
  );
  all.catch(() => undefined);
  try {
    await withProgressStep(
      progress,
      text,
      async () => {
        await forEachConcurrently(objects, (object) => system.kube.create(object));
        await withBenchTimeout(
          MINUTE + objects.length * 500,
          () =>
            `only ${counter.accepted} of ${awaited.length} ${acceptance?.type.kind} were accepted by ${peer.title}`,
          all,
        );
      },
      () => `${counter.accepted}/${awaited.length}`,
    );
  } finally {
    await watch?.close();
  }
}

/** Creates the plans for the runs and waits until the controller has accepted them. This is not measured. */
export async function prepareRuns(
  bench: Bench,
  options: { shape: RunShape; count: number; prefix?: string; namespace?: string; variants?: number },
): Promise<PlannedRun[]> {
  const { peer, recorder } = bench;
  const namespace = options.namespace ?? (await bench.namespace());
  const variants = options.variants ?? 1;
  const runs = Array.from({ length: options.count }, (_, index): PlannedRun => ({
    name: `${options.prefix ?? 'run'}-${index}`,
    namespace,
    shape: options.shape,
    variant: index % variants,
    url: recorder.url,
  }));
  // Some controllers validate a plan only once, so the objects that it references must be accepted first.
  await createAccepted(bench, {
    objects: runs.slice(0, variants).flatMap((run) => peer.shared(run)),
    acceptance: peer.sharedAccepted,
    namespace,
    text: 'preparing shared objects',
  });
  await createAccepted(bench, {
    objects: runs.flatMap((run) => peer.plan(run)),
    acceptance: peer.accepted,
    namespace,
    text: `preparing ${options.count} runs`,
  });
  await sleep(QUIET_MS);
  return runs;
}

/** A finished run. Times are `performance.now()` values. */
export interface EndedRun {
  run: PlannedRun;
  phase: RunPhase;
  object: KubeObject;
  createdAt: number;
  endedAt: number;
}

/** Starts the watch that observes the runs. */
export const watchRuns = (bench: Bench, namespace: string): Promise<ObjectWatch<KubeObject>> =>
  watchObjects<KubeObject>(bench.system.kube, bench.peer.runType, namespace);

/** Creates a run and returns the time of the API server's response. */
export async function createRun(bench: Bench, run: PlannedRun): Promise<number> {
  await bench.system.kube.create(bench.peer.run(run));
  return performance.now();
}

/** Resolves when the watch has seen the run end. */
export const whenEnded = (
  bench: Bench,
  watch: ObjectWatch<KubeObject>,
  run: PlannedRun,
): Promise<ObservedObject<KubeObject>> =>
  watch.until(run.name, (object) => isTerminal(bench.peer.phase(object)));

export const isTerminal = (phase: RunPhase): boolean => phase !== 'running';

/**
 * Creates runs, one at a time or concurrently, and waits until all have finished.
 *
 * @param options.tolerant returns the runs that finished in time instead of throwing if some did not
 * @throws Error with the number of runs that did not finish in time
 */
export async function executeRuns(
  bench: Bench,
  runs: readonly PlannedRun[],
  options: { parallel: number; limitMs: number; text: string; tolerant?: boolean },
): Promise<EndedRun[]> {
  const { peer, progress } = bench;
  const watch = await watchRuns(bench, runs[0]?.namespace ?? '');
  const ended: EndedRun[] = [];
  const startRun = async (run: PlannedRun): Promise<void> => {
    const end = whenEnded(bench, watch, run);
    end.catch(() => undefined);
    const createdAt = await createRun(bench, run);
    const follow = end.then(({ object, at }) => {
      ended.push({ run, phase: peer.phase(object), object, createdAt, endedAt: Math.max(at, createdAt) });
    });
    if (options.parallel === 1) await follow;
    else all.push(follow);
  };
  const all: Promise<void>[] = [];
  try {
    await withProgressStep(
      progress,
      options.text,
      () =>
        withBenchTimeout(
          options.limitMs,
          () => `${runs.length - ended.length} of ${runs.length} runs did not finish`,
          (async () => {
            await forEachConcurrently(runs, startRun, options.parallel);
            await Promise.all(all);
          })(),
        ),
      () => `${ended.length}/${runs.length}`,
    );
  } catch (error) {
    if (options.tolerant !== true) throw error;
    bench.note(errorMessage(error));
  } finally {
    await watch.close();
  }
  if (watch.gaps > 0) bench.note(`the watch had ${watch.gaps} gaps: some completions were observed late`);
  return ended;
}

/** @throws Error if a run did not succeed, because its timing would be meaningless */
export function expectSuccess(bench: Bench, ended: readonly EndedRun[]): void {
  const bad = ended.filter(({ phase }) => phase !== 'succeeded');
  const [first] = bad;
  if (first === undefined) return;
  throw new Error(
    `${bad.length} of ${ended.length} runs did not succeed; ${first.run.name} ended ${first.phase}: ` +
      `${bench.peer.explain(first.object)}`,
  );
}

/** Returns the milliseconds from the response to `create` until the terminal phase. */
export const latencies = (ended: readonly EndedRun[]): number[] =>
  ended.map(({ createdAt, endedAt }) => endedAt - createdAt);

/** Returns the seconds from the first creation until the last run finished. */
export const wallSeconds = (ended: readonly EndedRun[], begun: number): number =>
  (Math.max(...ended.map(({ endedAt }) => endedAt)) - begun) / 1000;

export async function withClosing<T>(resource: { close(): Promise<void> }, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } finally {
    await resource.close();
  }
}
