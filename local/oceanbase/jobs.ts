/**
 * Asynchronous jobs. There are no timers: the database finishes the jobs that are due before it serves a request.
 * Jobs are not stored either, because replaying a statement schedules its job again under the same id.
 */

const JOB_MS = 1000;

export interface JobOutcome {
  now: number;
  isStorageDown: boolean;
}

interface JobOptions {
  tenant?: string;
  usesStorage?: boolean;
  dueAt?: number;
}

interface Job extends JobOptions {
  id: number;
  cluster: string;
  dueAt: number;
  finish: (outcome: JobOutcome) => void;
}

export class JobQueue {
  readonly #pending = new Map<number, Job>();
  #lastId = 0;

  add(job: Omit<Job, 'id'>): void {
    this.#lastId += 1;
    this.#pending.set(this.#lastId, { ...job, id: this.#lastId });
  }

  /** Yields each due job once, earliest first, including the jobs that are added during the iteration. */
  *due(now: number): Generator<Job> {
    const seen = new Set<Job>();
    for (;;) {
      const [next] = [...this.#pending.values()]
        .filter((job) => job.dueAt <= now && !seen.has(job))
        .toSorted((a, b) => a.dueAt - b.dueAt);
      if (next === undefined) return;
      seen.add(next);
      yield next;
    }
  }

  finish(id: number, outcome: JobOutcome): void {
    this.#pending.get(id)?.finish(outcome);
    this.#pending.delete(id);
  }
}

export function scheduleJob(
  { jobs, cluster, now }: { jobs: JobQueue; cluster: { id: string }; now: number },
  options: JobOptions,
  finish: Job['finish'],
): void {
  jobs.add({ cluster: cluster.id, dueAt: now + JOB_MS, ...options, finish });
}
