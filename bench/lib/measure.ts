import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../api/core/errors.js';
import { classifyRequest, counterDeltas, readApiCounters } from './api-requests.js';
import type { ApiCounters } from './api-requests.js';
import type { Bench } from './bench.js';
import type { Figure } from './figures.js';
import { canMeasureUsage, machineBusySeconds, resetPeak, readProcessUsage } from './processes.js';
import type { ProcessUsage } from './processes.js';
import { sum } from './statistics.js';

/** Work done just after the last run has finished still counts toward it. */
const TAIL_MS = 1500;

/** The start of the names of request body figures, if the case has no prefix. */
export const BODY_BYTES = 'API body bytes';

export interface MeasureOptions {
  /** The prefix of the figure names, such as `3x3`. May be empty. */
  prefix: string;
  /** The number that the costs are divided by. */
  runs: number;
  /** The unit of `runs` in the figure names. Empty for a total. Defaults to `per run`. */
  per?: string;
  /** Writes that the load generator makes itself. */
  ownWrites: number;
  /** Whether to show memory in the table. */
  memory?: boolean;
}

/** Measures the CPU, memory and API requests of everything except the load generator while `work` runs. */
export async function measureCosts<T>(
  bench: Bench,
  options: MeasureOptions,
  work: () => Promise<T>,
): Promise<{ value: T; figures: Figure[] }> {
  const pids = await bench.system.pids();
  await Promise.all(Object.values(pids).map(resetPeak));
  const requestsBefore = await apiCounters(bench);
  const before = await readUsages(pids);
  const own = process.cpuUsage();
  const [begun, busy] = [performance.now(), await machineBusySeconds()];
  const value = await work();
  await sleep(TAIL_MS);
  const seconds = (performance.now() - begun) / 1000;
  const busyAfter = await machineBusySeconds();
  const ownCpu = process.cpuUsage(own);
  const after = await readUsages(await bench.system.pids());
  const requestsAfter = await apiCounters(bench);
  const ownSeconds = (ownCpu.user + ownCpu.system) / 1e6;
  const name = (text: string): string => (options.prefix === '' ? text : `${options.prefix} ${text}`);
  const spent = cpuFigures(before, after, options, name, ownSeconds);
  const figures = [
    ...spent,
    ...memoryFigures(after, options, name),
    ...(requestsBefore === undefined || requestsAfter === undefined
      ? []
      : requestFigures(requestsBefore, requestsAfter, options, name)),
  ];
  if (busy !== undefined && busyAfter !== undefined && spent.length > 0) {
    const ours = sum([...after].map(([process, usage]) => cpuBetween(before.get(process), usage)));
    figures.push({
      name: name('cores busy with something else'),
      value: Math.max(0, (busyAfter - busy - ours - ownSeconds) / seconds),
      unit: '',
      detail: true,
    });
  }
  return { value, figures };
}

const perSuffix = ({ per = 'per run' }: MeasureOptions): string => (per === '' ? '' : ` ${per}`);

async function readUsages(pids: Record<string, number>): Promise<Map<string, ProcessUsage>> {
  const read = await Promise.all(
    Object.entries(pids).map(async ([name, pid]) => [name, await readProcessUsage(pid)] as const),
  );
  return new Map(read.flatMap(([name, usage]) => (usage === undefined ? [] : [[name, usage]])));
}

async function apiCounters(bench: Bench): Promise<ApiCounters | undefined> {
  try {
    return await readApiCounters(bench.system.kube);
  } catch (error) {
    bench.note(`API requests are not counted: ${errorMessage(error)}`);
    return undefined;
  }
}

/** A process that was restarted in between counts from its start. */
const cpuBetween = (before: ProcessUsage | undefined, after: ProcessUsage): number =>
  after.cpuSeconds - (before?.pid === after.pid ? before.cpuSeconds : 0);

/** The processes whose CPU time is shown in the table. */
const SHOWN = new Set(['bridge', 'worker', 'controller', 'temporal', 'apiserver', 'etcd']);
/** The processes whose memory is shown in the table. */
const MEMORY_SHOWN = new Set(['bridge', 'worker', 'controller']);

function cpuFigures(
  before: ReadonlyMap<string, ProcessUsage>,
  after: ReadonlyMap<string, ProcessUsage>,
  options: MeasureOptions,
  name: (text: string) => string,
  ownSeconds: number,
): Figure[] {
  const { runs } = options;
  const per = perSuffix(options);
  if (!canMeasureUsage || after.size === 0) return [];
  const each = [...after].map(
    ([process, usage]) => [process, cpuBetween(before.get(process), usage)] as const,
  );
  const figure = (text: string, value: number, shown: boolean): Figure => ({
    name: name(text),
    value: value / runs,
    unit: 'CPU s',
    better: 'lower',
    ...(!shown && { detail: true }),
  });
  return [
    figure(`CPU${per}`, sum(each.map(([, seconds]) => seconds)), true),
    ...each.map(([process, seconds]) => figure(`CPU${per}, ${process}`, seconds, SHOWN.has(process))),
    { ...figure(`CPU${per}, load generator`, ownSeconds, false), better: undefined },
  ];
}

function memoryFigures(
  after: ReadonlyMap<string, ProcessUsage>,
  { memory }: MeasureOptions,
  name: (text: string) => string,
): Figure[] {
  return [...after].flatMap(([process, usage]): Figure[] => {
    const hidden = memory === true && MEMORY_SHOWN.has(process) ? {} : { detail: true as const };
    return [
      { name: name(`memory, ${process}`), value: usage.rssMiB, unit: 'MiB', better: 'lower', ...hidden },
      {
        name: name(`memory peak, ${process}`),
        value: usage.peakMiB,
        unit: 'MiB',
        better: 'lower',
        ...hidden,
      },
    ];
  });
}

function requestFigures(
  before: ApiCounters,
  after: ApiCounters,
  options: MeasureOptions,
  name: (text: string) => string,
): Figure[] {
  const { runs, ownWrites } = options;
  const per = perSuffix(options);
  const counts = counterDeltas(after.requests, before.requests);
  const total = (wanted: ReturnType<typeof classifyRequest>): number =>
    sum([...counts].flatMap(([counter, count]) => (classifyRequest(counter) === wanted ? [count] : [])));
  const bytes = counterDeltas(after.bodyBytes, before.bodyBytes);
  const requestFigure = (text: string, count: number, shown: boolean): Figure => ({
    name: name(text),
    value: count / runs,
    unit: 'requests',
    better: 'lower',
    ...(!shown && { detail: true }),
  });
  return [
    requestFigure(`API writes${per}`, total('write') - ownWrites, true),
    requestFigure(`Events${per}`, total('event'), true),
    requestFigure(`API reviews${per}`, total('review'), false),
    requestFigure(`API reads${per}`, total('read'), false),
    ...[...counts].map(([counter, count]) => requestFigure(`API ${counter}${per}`, count, false)),
    ...[...bytes].map(([resource, size]): Figure => ({
      name: name(`${BODY_BYTES}${per}, ${resource}`),
      value: size / runs / 1024,
      unit: 'KiB',
      better: 'lower',
      detail: true,
    })),
  ];
}
