/** Distinguishes a slow start from a stalled one, so that a busy machine does not fail a start. */
import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { processCpuMs } from '../../runtime/process-identity.js';
import type { ProcessRecord } from '../data/state.js';

/** Ends the wait for a process that is busy but never becomes ready. */
const MAX_START_MS = 10 * 60_000;
const SAMPLE_MS = 5000;
/** A process that only responds to probes uses less of one CPU. */
const MIN_CPU_SHARE = 0.02;

interface Clocks {
  now: () => number;
  readCpuMs: typeof processCpuMs;
}

/**
 * Creates a deadline that expires `idleMs` after the last progress of any of the processes.
 *
 * @returns a function that returns undefined while there is time left, and then how long the wait took
 */
export function createStartDeadline(
  records: readonly ProcessRecord[],
  idleMs: number,
  { now, readCpuMs }: Clocks = { now: () => performance.now(), readCpuMs: processCpuMs },
): () => Promise<string | undefined> {
  const samplers = records.flatMap((record) => [
    createCpuSampler(record, readCpuMs),
    createLogSampler(record),
  ]);
  const started = now();
  let sampled = started;
  let progressed = started;
  return async () => {
    const time = now();
    if (time - sampled < Math.min(SAMPLE_MS, idleMs)) return undefined;
    const samples = await Promise.all(samplers.map((sample) => sample(time - sampled)));
    sampled = time;
    if (samples.includes(true)) progressed = time;
    const waited = `after ${Math.round((time - started) / 1000)} s`;
    if (time - progressed >= idleMs) return `${waited}, the last ${idleMs / 1000} s without progress`;
    return time - started >= Math.max(MAX_START_MS, idleMs) ? waited : undefined;
  };
}

/** Returns whether a process has made progress since the previous call. */
type Sampler = (elapsedMs: number) => Promise<boolean>;

function createCpuSampler({ pid }: ProcessRecord, readCpuMs: Clocks['readCpuMs']): Sampler {
  let usedMs = 0;
  return async (elapsedMs) => {
    const before = usedMs;
    usedMs = (await readCpuMs(pid)) ?? before;
    return usedMs - before >= elapsedMs * MIN_CPU_SHARE;
  };
}

/** A retry loop repeats its lines with other numbers, which is not progress. */
function createLogSampler({ log, logFrom }: ProcessRecord): Sampler {
  const seen = new Set(['']);
  let start = logFrom;
  return async () => {
    const added = await buffer(createReadStream(log, { start })).catch(() => Buffer.alloc(0));
    start += added.length;
    const before = seen.size;
    for (const line of added.toString().split('\n')) seen.add(line.replaceAll(/\d+/g, ''));
    return seen.size > before;
  };
}
