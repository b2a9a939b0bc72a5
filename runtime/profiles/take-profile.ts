/** Takes profiles of this process in V8's formats, which Chrome DevTools, VS Code and speedscope can read. */
import { setTimeout as sleep } from 'node:timers/promises';
import { getHeapSnapshot } from 'node:v8';
import type { Readable } from 'node:stream';
import { withThreads } from './inspected.js';
import type { InspectedThread } from './inspected.js';

/** A request to profile one thread for a period. */
export interface ProfileRequest {
  /** `cpu` samples CPU time. `heap` samples the allocation sites of memory that is still in use. */
  what: 'cpu' | 'heap';
  seconds: number;
  /** `main`, or another name returned by {@link threadNames}. */
  thread: string;
}

/** CPU sampling interval in microseconds. The overhead is a few percent at most. */
const CPU_INTERVAL_US = 1000;
/** Heap sampling interval, equal to V8's default. */
const HEAP_INTERVAL_BYTES = 32_768;

/** The threads that can be profiled. */
export const threadNames = (): Promise<string[]> =>
  withThreads((threads) => Promise.resolve(threads.map(({ name }) => name)));

/**
 * Takes a profile.
 *
 * @param signal aborts profiling and discards the partial result
 * @returns undefined if the thread does not exist
 * @throws an AbortError if the signal aborts
 */
export function takeProfile(
  { what, seconds, thread }: ProfileRequest,
  signal: AbortSignal,
): Promise<object | undefined> {
  return withThreads(async (threads) => {
    const target = threads.find(({ name }) => name === thread);
    if (target === undefined) return undefined;
    return what === 'cpu' ? cpuProfile(target, seconds, signal) : heapProfile(target, seconds, signal);
  });
}

async function cpuProfile(thread: InspectedThread, seconds: number, signal: AbortSignal): Promise<object> {
  await thread.post('Profiler.enable');
  try {
    await thread.post('Profiler.setSamplingInterval', { interval: CPU_INTERVAL_US });
    await thread.post('Profiler.start');
    await sleep(seconds * 1000, undefined, { signal });
    return (await thread.post<{ profile: object }>('Profiler.stop')).profile;
  } finally {
    await thread.post('Profiler.disable');
  }
}

async function heapProfile(thread: InspectedThread, seconds: number, signal: AbortSignal): Promise<object> {
  await thread.post('HeapProfiler.enable');
  try {
    await thread.post('HeapProfiler.startSampling', { samplingInterval: HEAP_INTERVAL_BYTES });
    await sleep(seconds * 1000, undefined, { signal });
    return (await thread.post<{ profile: object }>('HeapProfiler.stopSampling')).profile;
  } finally {
    await thread.post('HeapProfiler.disable');
  }
}

/** Captures all memory of the main thread, including secrets. Blocks the process until it completes. */
export const takeHeapSnapshot = (): Readable => getHeapSnapshot();
