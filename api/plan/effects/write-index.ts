/** An index of real runs by what they have written, so that a question about one target does not read all runs. */
import { isOpenRun } from '../runs/links.js';
import type { DRPlanExecution } from '../types.js';
import { isRealRun, summarizeWrites, type WriteSummary } from './recorded.js';

/** A finished run comes with its summary, because the cache has dropped its stages. */
export type SummarizedRun = DRPlanExecution & { stub?: { writes?: WriteSummary } };

export interface WriteIndex<Run> {
  /**
   * The real runs with one of these keys that are open or have ended since a time, newest first. It leaves out a run
   * whose writes a later successful one has all repeated.
   */
  listWriters(keys: Iterable<string>, since?: number): Run[];
  /** The real runs that have a snapshot and have not ended. */
  listOpen(): Run[];
  /** The same for all other executions: drills, previews and reverts. */
  listOtherOpen(): Run[];
  /** All finished runs with a key, newest first. The caller must not wait before it has finished the walk. */
  walk(key: string): Iterable<Run>;
}

export interface WritableWriteIndex<Run> extends WriteIndex<Run> {
  /** Replaces the execution of the same name. */
  set(run: Run): void;
  delete(run: Run): void;
}

interface Entry<Run> {
  run: Run;
  endedAt: number;
}

const nameOf = ({ metadata }: DRPlanExecution): string => `${metadata.namespace}/${metadata.name}`;

export const endedAt = ({ status }: DRPlanExecution): number => Date.parse(status?.completionTime ?? '') || 0;

export function createWriteIndex<Run extends SummarizedRun>(
  runs: Iterable<Run> = [],
): WritableWriteIndex<Run> {
  const finished = new Map<string, Entry<Run>>();
  /** Each list is ordered by the end of its runs. */
  const byKey = new Map<string, Entry<Run>[]>();
  // An open run changes with every step, so its keys are computed only when a question needs them.
  const open = new Map<string, { run: Run; keys?: ReadonlySet<string> }>();
  const otherOpen = new Map<string, Run>();
  const index: WritableWriteIndex<Run> = {
    listOpen: () => [...open.values()].map(({ run }) => run),
    listOtherOpen: () => [...otherOpen.values()],
    *walk(key) {
      const list = byKey.get(key) ?? [];
      for (let at = list.length - 1, entry = list[at]; entry !== undefined; entry = list[(at -= 1)])
        yield entry.run;
    },
    listWriters(wanted, since = 0) {
      const keys = [...new Set(wanted)];
      const running = [...open.values()].filter((entry) => {
        const own = (entry.keys ??= new Set(summarizeWrites(entry.run)?.keys));
        return own.size > 0 && keys.some((key) => own.has(key));
      });
      const ended = keys
        .map((key) => byKey.get(key) ?? [])
        .flatMap((list) => list.slice(findFirst(list, since)));
      const newestFirst = [...new Set(ended)].sort((a, b) => b.endedAt - a.endedAt);
      return withoutRepeatedRuns([...running, ...newestFirst].map(({ run }) => run));
    },
    set(run) {
      index.delete(run);
      if (isOpenRun(run) && run.status?.snapshotRef !== undefined) {
        if (isRealRun(run)) open.set(nameOf(run), { run });
        else otherOpen.set(nameOf(run), run);
      }
      if (run.stub?.writes === undefined) return;
      const entry = { run, endedAt: endedAt(run) };
      finished.set(nameOf(run), entry);
      for (const key of run.stub.writes.keys) {
        const list = byKey.get(key) ?? [];
        list.splice(findFirst(list, entry.endedAt + 1), 0, entry);
        byKey.set(key, list);
      }
    },
    delete(run) {
      const entry = finished.get(nameOf(run));
      open.delete(nameOf(run));
      otherOpen.delete(nameOf(run));
      if (entry === undefined) return;
      finished.delete(nameOf(run));
      for (const key of entry.run.stub?.writes?.keys ?? []) {
        const list = byKey.get(key) ?? [];
        list.splice(list.indexOf(entry, findFirst(list, entry.endedAt)), 1);
        if (list.length === 0) byKey.delete(key);
      }
    },
  };
  for (const run of runs) index.set(run);
  return index;
}

/** The position of the first entry that has ended at or after a time. */
function findFirst(list: readonly { endedAt: number }[], time: number): number {
  let [low, high] = [0, list.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((list[middle]?.endedAt ?? 0) < time) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Leaves out each run that a later successful run has repeated. A plan that runs every hour then costs one read. */
export function withoutRepeatedRuns<Run extends SummarizedRun>(newestFirst: readonly Run[]): Run[] {
  const repeated = new Set<string>();
  return newestFirst.filter(({ stub, status }) => {
    const signature = stub?.writes?.signature;
    if (signature === undefined) return true;
    if (repeated.has(signature)) return false;
    if (status?.phase === 'Succeeded') repeated.add(signature);
    return true;
  });
}
