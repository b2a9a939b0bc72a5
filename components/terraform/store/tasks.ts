/**
 * The results of run tasks (T10.3 to T10.6). A task's record is created before the task is called, and becomes final
 * once. Timeouts are applied lazily on the next read, and are dated to the moment the deadline passed.
 */
import type { StoreBackend } from './backend.js';
import type { ContentStore } from './contents.js';
import type { WorkspaceDocuments, Transact } from './documents.js';
import { StoreRefused } from './refused.js';
import type { StoredContent, TaskEnd, TaskRow } from './rows.js';

export interface TaskKey {
  run: string;
  id: string;
}

/** A task that must pass before the run proceeds. */
export interface TaskGate extends TaskKey {
  stage: string;
  task: string;
}

/** A task that is about to be called. */
export interface NewTask extends TaskGate {
  timeoutMs: number;
  maxRunMs: number;
}

/** The result that a task reports. */
export interface TaskCallback {
  status: 'running' | 'passed' | 'failed';
  message?: string;
  url?: string;
  outcomes?: StoredContent;
}

/** All methods are idempotent, and throw StoreRefused `UnknownRun` for an unknown run. */
export interface TaskStore {
  task(key: TaskKey): Promise<TaskRow | undefined>;
  /** Lists the tasks of a run. */
  ofRun(run: string): Promise<TaskRow[]>;
  /**
   * Records that a request is about to be sent, so that the record exists before the request does. No request is
   * allowed for a task that has already responded. A task that has used up its attempts ends instead.
   *
   * @returns `maySend`: whether the request may be sent
   */
  call(task: NewTask): Promise<{ row: TaskRow; maySend: boolean }>;
  /**
   * Records that the request was acknowledged, which counts as a heartbeat. Does nothing if the task has already called
   * back.
   */
  acknowledge(key: TaskKey): Promise<TaskRow>;
  /**
   * Records that the request was not acknowledged. `error` means that a retry would fail too. Does nothing if the task
   * has called back anyway.
   */
  notReached(key: TaskKey, how: { kind: 'again' | 'error'; message: string }): Promise<TaskRow>;
  /** Records a task's callback. @throws StoreRefused `NotStored`, `OtherResult`, `StageOver` */
  callback(key: TaskKey, reported: TaskCallback): Promise<TaskRow>;
  /** Cancels the tasks that have no result yet, including those that were not called. */
  cancel(run: string, tasks: readonly NewTask[], message: string): Promise<TaskRow[]>;
  /**
   * Records a user's override of a result. @throws StoreRefused `NotStored`, `BadRequest` if there is nothing to
   * override
   */
  override(key: TaskKey, override: { by: string; comment: string }): Promise<TaskRow>;
}

/** The maximum number of requests for one task, and the time window for sending them. */
const MAX_SENDS = 5;
const SEND_MS = 2 * 60_000;
/** The sender may crash, so a task that acknowledges no request still times out, but no sooner than this. */
const MIN_SILENCE_MS = SEND_MS + 30_000;

export function createTaskStore(options: {
  backend: Pick<StoreBackend, 'workspaceOf'>;
  transact: Transact;
  contents: ContentStore;
  now: () => Date;
  /** Called after the tasks of a run may have changed. */
  onChange: (run: string) => void;
}): TaskStore {
  const { backend, transact, contents, now, onChange } = options;
  const at = (): string => now().toISOString();

  async function within<T>(run: string, work: (documents: WorkspaceDocuments) => Promise<T>): Promise<T> {
    const workspace = await backend.workspaceOf(run);
    if (workspace === undefined) throw new StoreRefused('UnknownRun', `run ${run} is not pinned`);
    return transact(workspace, work);
  }

  /** Like `within`, and notifies listeners afterward. */
  async function writing<T>(run: string, work: (documents: WorkspaceDocuments) => Promise<T>): Promise<T> {
    const done = await within(run, work);
    onChange(run);
    return done;
  }

  /** Updates an existing record. */
  const change = (key: TaskKey, next: (row: TaskRow) => TaskRow): Promise<TaskRow> =>
    writing(key.run, async (documents) => {
      const row = await currentRow(documents, key, now());
      if (row === undefined) throw new StoreRefused('NotStored', `task result ${key.id} not found`);
      const after = next(row);
      if (after !== row) await documents.put(keyOf(key), after);
      return after;
    });

  return {
    task: (key) => within(key.run, (documents) => currentRow(documents, key, now())),
    ofRun: (run) => within(run, (documents) => currentRows(documents, run, now())),
    call: (task) =>
      writing(task.run, async (documents) => {
        const before = (await currentRow(documents, task, now())) ?? newRow(task, at());
        const next = countSend(before, now());
        await documents.put(keyOf(task), next);
        return { row: next, maySend: next.sends > before.sends };
      }),
    acknowledge: (key) =>
      change(key, (row) => (row.status === 'pending' ? { ...row, status: 'running', heardAt: at() } : row)),
    notReached: (key, { kind, message }) =>
      change(key, (row) => {
        if (row.status !== 'pending') return row;
        if (kind === 'error') return ended(row, 'error', message, at());
        const failed = { ...row, message };
        return mayCallAgain(failed, now()) ? failed : unreachable(failed, at());
      }),
    async callback(key, reported) {
      try {
        return await writing(key.run, async (documents) => {
          const row = await currentRow(documents, key, now());
          if (row === undefined) throw new StoreRefused('NotStored', `task result ${key.id} not found`);
          const after = applyCallback(row, reported, at());
          if (after === row) return row;
          // A `running` callback may carry outcomes too. The latest ones win.
          if (row.outcomes !== undefined) documents.drop(row.outcomes.blob);
          await documents.put(keyOf(key), after);
          return after;
        });
      } finally {
        await discardUnreferenced(key, reported.outcomes);
      }
    },
    cancel: (run, tasks, message) =>
      writing(run, async (documents) => {
        const rows: TaskRow[] = [];
        for (const task of tasks) {
          const row = (await currentRow(documents, task, now())) ?? newRow(task, at());
          const after = isFinal(row) ? row : ended(row, 'cancelled', message, at());
          if (after !== row) await documents.put(keyOf(task), after);
          rows.push(after);
        }
        return rows;
      }),
    override: (key, { by, comment }) =>
      change(key, (row) => {
        if (row.override !== undefined) return row;
        if (!isFinal(row) || row.status === 'passed' || row.status === 'cancelled')
          throw new StoreRefused(
            'BadRequest',
            `task ${row.task} is ${row.status}: there is nothing to override`,
          );
        return { ...row, override: { by, at: at(), comment } };
      }),
  };

  /** Discards outcomes that no record refers to, because their callback was rejected or was a duplicate. */
  async function discardUnreferenced(key: TaskKey, outcomes: StoredContent | undefined): Promise<void> {
    if (outcomes === undefined) return;
    const workspace = await backend.workspaceOf(key.run);
    if (workspace === undefined) return;
    const row = await transact(workspace, (documents) => documents.get<TaskRow>(keyOf(key)));
    if (row?.outcomes?.blob !== outcomes.blob) await contents.discard(workspace, outcomes);
  }
}

const keyOf = ({ run, id }: TaskKey): string => `task/${run}/${id}`;

/** Whether a result is final. Only an override can still change it. */
const isFinal = ({ status }: Pick<TaskRow, 'status'>): boolean =>
  status !== 'pending' && status !== 'running';

const newRow = ({ id, run, stage, task, timeoutMs, maxRunMs }: NewTask, at: string): TaskRow => ({
  id,
  run,
  stage,
  task,
  at,
  timeoutMs,
  maxRunMs,
  sends: 0,
  status: 'pending',
});

async function currentRow(
  documents: WorkspaceDocuments,
  key: TaskKey,
  now: Date,
): Promise<TaskRow | undefined> {
  const row = await documents.get<TaskRow>(keyOf(key));
  return row === undefined ? undefined : applyTimeout(documents, row, now);
}

async function currentRows(documents: WorkspaceDocuments, run: string, now: Date): Promise<TaskRow[]> {
  const rows: TaskRow[] = [];
  for (const { row } of await documents.list<TaskRow>(`task/${run}`))
    rows.push(await applyTimeout(documents, row, now));
  return rows;
}

/** Ends the task and stores its record if it has timed out. */
async function applyTimeout(documents: WorkspaceDocuments, row: TaskRow, now: Date): Promise<TaskRow> {
  const after = timedOut(row, now.getTime());
  if (after !== row) await documents.put(keyOf(row), after);
  return after;
}

function timedOut(row: TaskRow, now: number): TaskRow {
  if (isFinal(row)) return row;
  const { at, heardAt, timeoutMs, maxRunMs, status, message } = row;
  const runDeadline = Date.parse(at) + maxRunMs;
  const silenceDeadline =
    status === 'pending'
      ? Date.parse(at) + Math.max(timeoutMs, MIN_SILENCE_MS)
      : Date.parse(heardAt ?? at) + timeoutMs;
  const deadline = Math.min(runDeadline, silenceDeadline);
  if (now < deadline) return row;
  const lastMessage = message === undefined ? '' : `; last: ${message}`;
  const why =
    runDeadline <= silenceDeadline
      ? `${row.task} did not report a result within ${seconds(maxRunMs)}`
      : `${row.task} sent no heartbeat for ${seconds(deadline - Date.parse(heardAt ?? at))}, since ${heardAt ?? at}`;
  return ended(row, 'timeout', `${why}${lastMessage}`, new Date(deadline).toISOString());
}

const seconds = (ms: number): string => `${Math.round(ms / 1000)} s`;

function mayCallAgain({ at, sends }: TaskRow, now: Date): boolean {
  return sends < MAX_SENDS && now.getTime() < Date.parse(at) + SEND_MS;
}

/** Counts one more request, or marks the task unreachable if no more are allowed. */
function countSend(row: TaskRow, now: Date): TaskRow {
  if (row.status !== 'pending') return row;
  return mayCallAgain(row, now) ? { ...row, sends: row.sends + 1 } : unreachable(row, now.toISOString());
}

const unreachable = (row: TaskRow, at: string): TaskRow =>
  ended(
    row,
    'unreachable',
    `${row.task} did not acknowledge ${row.sends} requests since ${row.at}${row.message === undefined ? '' : `; last: ${row.message}`}`,
    at,
  );

const ended = (row: TaskRow, status: TaskEnd, message: string, endedAt: string): TaskRow => ({
  ...row,
  status,
  message,
  endedAt,
});

/** Applies a callback. Returns the same record if the callback repeats the final result. */
function applyCallback(row: TaskRow, reported: TaskCallback, at: string): TaskRow {
  if (row.isVerdict === true) {
    if (isSame(row, reported)) return row;
    throw new StoreRefused(
      'OtherResult',
      `task result ${row.id} is already ${row.status} and cannot be changed`,
    );
  }
  if (isFinal(row))
    throw new StoreRefused('StageOver', `task result ${row.id} has ended: ${row.message ?? row.status}`);
  const { message: _before, url: _url, outcomes: _outcomes, ...kept } = row;
  const updated: TaskRow = { ...kept, ...reported, heardAt: at };
  return reported.status === 'running' ? updated : { ...updated, endedAt: at, isVerdict: true };
}

const isSame = (row: TaskRow, reported: TaskCallback): boolean =>
  row.status === reported.status &&
  row.message === reported.message &&
  row.url === reported.url &&
  row.outcomes?.digest === reported.outcomes?.digest;

/** Requires each of these tasks to have passed or been overridden. @throws StoreRefused `TasksNotPassed` */
export async function requireTasksPassed(
  documents: WorkspaceDocuments,
  gates: readonly TaskGate[],
): Promise<void> {
  for (const { task, stage, ...key } of gates) {
    const row = await documents.get<TaskRow>(keyOf(key));
    if (row?.status === 'passed' || row?.override !== undefined) continue;
    throw new StoreRefused(
      'TasksNotPassed',
      `mandatory task ${task} of ${stage} has not passed: it is ${row?.status ?? 'not called'}`,
    );
  }
}

/** Cancels the unfinished tasks of a run that has ended. */
export async function cancelOpenTasks(documents: WorkspaceDocuments, run: string, now: Date): Promise<void> {
  for (const row of await currentRows(documents, run, now))
    if (!isFinal(row))
      await documents.put(keyOf(row), ended(row, 'cancelled', 'the run has ended', now.toISOString()));
}

/** Removes the tasks of a run and their outcomes. */
export async function dropTasks(documents: WorkspaceDocuments, run: string): Promise<void> {
  for (const { key, row } of await documents.list<TaskRow>(`task/${run}`)) {
    await documents.delete(key);
    if (row.outcomes !== undefined) documents.drop(row.outcomes.blob);
  }
}
