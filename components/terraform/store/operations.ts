/**
 * The lifecycle of operation records: prepared, started and ended; or revoked before starting; or lost (T7.1). Each
 * transition is a compare-and-set and is idempotent.
 */
import { isDeepStrictEqual } from 'node:util';
import type { StoreBackend } from './backend.js';
import type { WorkspaceDocuments, Transact } from './documents.js';
import { appendLog, readLog, type LogPart } from './logs.js';
import { StoreRefused } from './refused.js';
import type {
  HeartbeatRow,
  ControlRow,
  OperationRow,
  PinRow,
  OperationRecordRow,
  VersionRow,
} from './rows.js';
import { listRunOperations } from './operation-rows.js';
import { describeSlotHolder, holdsSlot } from './slots.js';
import { requireTasksPassed, type TaskGate } from './tasks.js';
import { makeNewestFinal, readLatestFinalVersion } from './versions.js';

/** An operation with its latest heartbeat. */
export interface OperationState {
  operation: OperationRow;
  beat?: HeartbeatRow;
  /** Increases with every change, but not with a heartbeat that reports nothing new. */
  revision: number;
}

/** The arguments of `begin` (T8.2). */
export interface BeginArguments {
  nonce: string;
  runner: unknown;
  lineage: string;
  serial: number;
  /** For an apply, the digest of its plan. The permit must name this digest. */
  planDigest?: string;
  /** The run tasks that must have passed or been overridden. */
  gates?: readonly TaskGate[];
}

/** A runner's heartbeat. */
export interface OperationHeartbeat {
  runner: { hostId: string };
  step: string;
  waiting?: HeartbeatRow['waiting'];
  moves: HeartbeatRow['moves'];
  interrupted?: unknown;
  log: Record<string, LogPart | undefined>;
}

export interface OperationStore {
  /**
   * Creates an operation if it does not exist.
   *
   * @throws StoreRefused `UnknownOperation` if its run is not pinned, `Ended` if the run has ended
   */
  prepare(operation: Pick<OperationRow, 'id' | 'run' | 'kind' | 'spec' | 'hostId'>): Promise<OperationState>;
  /**
   * Before an operation is created, checks the permit and the run tasks that its `begin` will require. A run has only
   * one apply, and a premature start would use it up.
   *
   * @throws StoreRefused `NoPermit`, `TasksNotPassed`
   */
  checkPreconditions(
    operation: Pick<OperationRow, 'id' | 'run' | 'kind'>,
    gates: readonly TaskGate[],
  ): Promise<void>;
  /** @throws StoreRefused `UnknownOperation` */
  operation(id: string): Promise<OperationState>;
  /** Lists the operations of a run. */
  ofRun(run: string): Promise<OperationRow[]>;
  /** The fence: only one nonce is ever accepted (T8.2). @throws StoreRefused */
  begin(id: string, begin: BeginArguments): Promise<OperationState>;
  /** Records a heartbeat. @returns the stored length of each log stream, and the orders for the runner */
  sync(id: string, sync: OperationHeartbeat): Promise<{ log: Record<string, number>; control: ControlRow }>;
  /** Records the result. @throws StoreRefused `Ended`, `OtherRunner`, `BadRequest` */
  end(id: string, end: { runner: unknown; result: unknown; hasBegun: boolean }): Promise<OperationState>;
  /** Ensures that an operation that has not started never will. @throws StoreRefused `Begun` */
  revoke(id: string, reason: string): Promise<OperationState>;
  /**
   * Marks a started operation whose runner is dead as lost. As with `end`, its latest state becomes the final one.
   * @throws StoreRefused `BadRequest` if it has not started
   */
  lose(
    id: string,
    lost: { proof: unknown; found?: unknown; release?: { reason: string } },
  ): Promise<OperationState>;
  /**
   * Records an interrupt or kill order for the runner. The first of each is final. @throws StoreRefused `BadRequest`
   */
  control(id: string, control: ControlRow): Promise<OperationState>;
  /** Streams a log from an offset. */
  log(id: string, stream: string, offset: number): AsyncIterable<Buffer>;
}

/** The maximum number of resource moves in a heartbeat record. */
const MAX_MOVES = 200;

export function createOperationStore(options: {
  backend: Pick<StoreBackend, 'workspaceOf'>;
  transact: Transact;
  streams: readonly string[];
  /** The size limit of each log stream. */
  maxLogBytes: number;
  now: () => Date;
  /** Called after an operation has changed. */
  onChange: (id: string) => void;
}): OperationStore {
  const { backend, transact, streams, maxLogBytes, now, onChange } = options;
  const at = (): string => now().toISOString();

  async function within<T>(
    id: string,
    work: (documents: WorkspaceDocuments, row: OperationRow) => Promise<T>,
    how?: { soft?: boolean },
  ): Promise<T> {
    const workspace = await backend.workspaceOf(runOf(id));
    if (workspace === undefined) throw unknownOperation(id);
    return transact(
      workspace,
      async (documents) => {
        const row = await documents.get<OperationRow>(`operation/${id}`);
        if (row === undefined) throw unknownOperation(id);
        return work(documents, row);
      },
      how,
    );
  }

  /** Applies a transition to an operation's record. `next` returns the same object if nothing changes. */
  async function change(
    id: string,
    next: (row: OperationRow, documents: WorkspaceDocuments) => Promise<OperationRow> | OperationRow,
  ): Promise<OperationState> {
    const state = await within(id, async (documents, row) => {
      const after = await next(row, documents);
      if (after === row) return readState(documents, row);
      const changed = { ...after, revision: row.revision + 1 };
      await documents.put(`operation/${id}`, changed);
      return readState(documents, changed);
    });
    onChange(id);
    return state;
  }

  return {
    async prepare({ id, run, kind, spec, hostId }) {
      const workspace = await backend.workspaceOf(run);
      if (workspace === undefined) throw unknownOperation(id);
      const state = await transact(workspace, async (documents) => {
        const before = await documents.get<OperationRow>(`operation/${id}`);
        await checkRunActive(documents, run);
        if (before === undefined) {
          const turn = await turnOf(documents, run, kind);
          const record: OperationRecordRow = { state: 'prepared', at: at() };
          const row: OperationRow = { id, run, kind, spec, record, hostId, control: {}, revision: 1 };
          const made = turn === undefined ? row : { ...row, turn };
          await documents.put(`operation/${id}`, made);
          return readState(documents, made);
        }
        // The operation moves to another host. The first host's heartbeats do not apply to the new one.
        const isMoved = before.record.state === 'prepared' && before.hostId !== hostId;
        if (!isMoved) return readState(documents, before);
        const moved = { ...before, hostId, revision: before.revision + 1 };
        await documents.put(`operation/${id}`, moved);
        return readState(documents, moved);
      });
      onChange(id);
      return state;
    },
    async checkPreconditions({ id, run, kind }, gates) {
      const workspace = await backend.workspaceOf(run);
      if (workspace === undefined) throw unknownOperation(id);
      await transact(workspace, async (documents) => {
        if (kind === 'apply') await requirePermit(documents, run);
        await requireTasksPassed(documents, gates);
      });
    },
    operation: (id) => within(id, readState),
    async ofRun(run) {
      const workspace = await backend.workspaceOf(run);
      if (workspace === undefined) return [];
      return transact(workspace, (documents) => listRunOperations(documents, run));
    },
    begin: (id, begin) => change(id, (row, documents) => transitionToStarted(documents, row, begin, at())),
    async sync(id, sync) {
      let hasChanged = false;
      const answer = await within(
        id,
        async (documents, row) => {
          const before = await documents.get<HeartbeatRow>(`beat/${id}`);
          checkSameRunner(row, before, sync.runner);
          const log = { ...before?.log };
          for (const stream of streams) {
            const stored = log[stream] ?? 0;
            log[stream] = await appendLog(documents, `${id}/${stream}`, sync.log[stream], {
              stored,
              maxBytes: maxLogBytes,
            });
          }
          const beat = mergeHeartbeat(before, sync, { at: at(), log });
          hasChanged = beat.revision !== before?.revision;
          await documents.put(`beat/${id}`, beat);
          return { log, control: row.control };
        },
        { soft: true },
      );
      if (hasChanged) onChange(id);
      return answer;
    },
    end: (id, end) =>
      change(id, async (row, documents) => {
        const ended = transitionToEnded(row, end, at());
        return row.record.state === 'started' ? makeNewestFinal(documents, ended) : ended;
      }),
    revoke: (id, reason) =>
      change(id, (row) => {
        const { record } = row;
        if (record.state === 'revoked') return row;
        if (record.state !== 'prepared')
          throw new StoreRefused('Begun', `operation ${id} is already ${record.state}`);
        const control: ControlRow = { interrupt: { by: 'revoked', reason }, ...row.control };
        return { ...row, control, record: { state: 'revoked', at: at(), reason } };
      }),
    lose: (id, { proof, found, release }) =>
      change(id, async (row, documents) => {
        const { record } = row;
        if (record.state === 'lost' || record.state === 'ended') return row;
        if (record.state !== 'started')
          throw new StoreRefused('BadRequest', `operation ${id} is ${record.state}: it has not started`);
        const control: ControlRow =
          release === undefined
            ? row.control
            : { interrupt: { by: 'released', reason: release.reason }, ...row.control };
        const lost: OperationRecordRow = {
          state: 'lost',
          at: at(),
          proof,
          ...(found !== undefined && { found }),
        };
        return { ...(await makeNewestFinal(documents, row)), control, record: lost };
      }),
    control: (id, { interrupt, kill }) =>
      change(id, (row) => {
        const { control } = row;
        const next: ControlRow = {
          ...((control.interrupt ?? interrupt) && { interrupt: control.interrupt ?? interrupt }),
          ...((control.kill ?? kill) && { kill: control.kill ?? kill }),
        };
        if (next.kill !== undefined && next.interrupt === undefined)
          throw new StoreRefused('BadRequest', 'a kill requires a previous interrupt');
        return isDeepStrictEqual(next, control) ? row : { ...row, control: next };
      }),
    log: (id, stream, offset) =>
      readLog((work) => within(id, (documents) => work(documents)), `${id}/${stream}`, offset),
  };
}

const unknownOperation = (id: string): StoreRefused =>
  new StoreRefused(
    'UnknownOperation',
    `operation ${id} not found: it has not been prepared, or its run is not pinned`,
  );

/** Rejects work for a run that has ended, because no workflow would supervise it. */
async function checkRunActive(documents: WorkspaceDocuments, run: string): Promise<void> {
  if ((await documents.get<PinRow>(`pin/${run}`))?.endedAt !== undefined)
    throw new StoreRefused('Ended', `run ${run} has ended`);
}

/** An operation ID starts with the UID of its run. */
const runOf = (id: string): string => id.slice(0, 36);

async function readState(documents: WorkspaceDocuments, operation: OperationRow): Promise<OperationState> {
  const beat = await documents.get<HeartbeatRow>(`beat/${operation.id}`);
  const revision = operation.revision + (beat?.revision ?? 0);
  return { operation, revision, ...(beat !== undefined && { beat }) };
}

/**
 * Returns the turn that an operation is bound to. A plan takes the slot's turn when it is prepared, and an apply takes
 * its plan's.
 */
async function turnOf(
  documents: WorkspaceDocuments,
  run: string,
  kind: OperationRow['kind'],
): Promise<number | undefined> {
  if (kind === 'plan') {
    const { held, turn } = await documents.workspaceRow();
    return held?.kind === 'run' && held.holder === run ? turn : undefined;
  }
  const plans = (await listRunOperations(documents, run)).filter((each) => each.kind === 'plan');
  return plans.sort((a, b) => a.id.localeCompare(b.id, 'en', { numeric: true })).at(-1)?.turn;
}

async function transitionToStarted(
  documents: WorkspaceDocuments,
  row: OperationRow,
  begin: BeginArguments,
  at: string,
): Promise<OperationRow> {
  const { id, record, nonce } = row;
  if (record.state === 'revoked') throw new StoreRefused('Revoked', record.reason);
  if (nonce !== undefined && nonce !== begin.nonce)
    throw new StoreRefused('OtherNonce', `operation ${id} was started with a different nonce`);
  if (nonce !== undefined) return row;
  if (record.state !== 'prepared') throw new StoreRefused('Ended', `operation ${id} has already ended`);
  await checkRunActive(documents, row.run);
  if (row.kind === 'apply') await authorizeApply(documents, row, begin);
  else await requireTasksPassed(documents, begin.gates ?? []);
  return {
    ...row,
    nonce: begin.nonce,
    runner: begin.runner,
    record: { state: 'started', at, runner: begin.runner },
  };
}

async function requirePermit(documents: WorkspaceDocuments, run: string): Promise<{ planDigest: string }> {
  const permit = await documents.get<{ planDigest: string }>(`permit/${run}`);
  if (permit === undefined) throw new StoreRefused('NoPermit', `run ${run} has no permit to apply its plan`);
  return permit;
}

/** Checks all preconditions of an apply, in the transaction that starts it (T8.2). */
async function authorizeApply(
  documents: WorkspaceDocuments,
  row: OperationRow,
  begin: BeginArguments,
): Promise<void> {
  const { run } = row;
  const permit = await requirePermit(documents, run);
  if (begin.planDigest === undefined || permit.planDigest !== begin.planDigest)
    throw new StoreRefused('NoPermit', `the permit of run ${run} is for another plan`);
  await requireTasksPassed(documents, begin.gates ?? []);
  const workspace = await documents.workspaceRow();
  const { held, locked, turn } = workspace;
  if (locked !== undefined) throw new StoreRefused('Locked', `the workspace is locked: ${locked.reason}`);
  if (held?.kind !== 'run' || held.holder !== run)
    throw new StoreRefused(
      'NotHolder',
      `run ${run} does not hold the slot${held === undefined ? '' : `: it is held ${describeSlotHolder(held)}`}`,
    );
  if (!holdsSlot(workspace, row))
    throw new StoreRefused(
      'OtherTurn',
      `the plan belongs to turn ${row.turn ?? 'none'}, but the slot is in turn ${turn}`,
    );
  checkStateUnchanged(await readLatestFinalVersion(documents, workspace), begin);
  await documents.putWorkspace({ ...workspace, lastApply: run });
}

function checkStateUnchanged(newest: VersionRow | undefined, { lineage, serial }: BeginArguments): void {
  const stored = newest?.facts ?? { lineage: '', serial: 0 };
  if (stored.lineage === lineage && stored.serial === serial) return;
  throw new StoreRefused(
    'StaleState',
    `the plan was created from lineage "${lineage}", serial ${serial}, but the state now has lineage "${stored.lineage}", serial ${stored.serial}`,
  );
}

/** After `begin`, only the runner that called it is accepted. Before that, the host decides. */
function checkSameRunner(
  row: OperationRow,
  beat: HeartbeatRow | undefined,
  runner: OperationHeartbeat['runner'],
): void {
  const isOther =
    row.runner !== undefined
      ? !isDeepStrictEqual(row.runner, runner)
      : row.hostId !== runner.hostId ||
        // On the same host, the first runner owns the folder.
        (beat !== undefined &&
          (beat.runner as OperationHeartbeat['runner']).hostId === row.hostId &&
          !isDeepStrictEqual(beat.runner, runner));
  if (isOther) throw new StoreRefused('OtherRunner', `another runner owns operation ${row.id}`);
}

function mergeHeartbeat(
  before: HeartbeatRow | undefined,
  { runner, step, waiting, moves, interrupted = before?.interrupted }: OperationHeartbeat,
  { at, log }: Pick<HeartbeatRow, 'at' | 'log'>,
): HeartbeatRow {
  const known = new Map((before?.moves ?? []).map((move) => [`${move.action} ${move.address}`, move]));
  for (const move of moves) {
    const name = `${move.action} ${move.address}`;
    if (known.has(name) || known.size < MAX_MOVES) known.set(name, move);
  }
  const reported = {
    step,
    moves: [...known.values()],
    ...(waiting !== undefined && { waiting }),
    ...(interrupted !== undefined && { interrupted }),
  };
  const hasChanged =
    before === undefined ||
    before.step !== step ||
    !isDeepStrictEqual(
      [before.moves, before.interrupted, before.waiting],
      [reported.moves, interrupted, waiting],
    );
  return { at, runner, log, ...reported, revision: (before?.revision ?? 0) + (hasChanged ? 1 : 0) };
}

function transitionToEnded(
  row: OperationRow,
  { runner, result, hasBegun }: { runner: unknown; result: unknown; hasBegun: boolean },
  at: string,
): OperationRow {
  const { id, record } = row;
  switch (record.state) {
    case 'revoked':
      // The runner has learned of the revocation, so there is nothing to record.
      return row;
    case 'ended':
      if (isDeepStrictEqual(record.result, result)) return row;
      throw new StoreRefused('Ended', `operation ${id} has already ended with a different result`);
    case 'lost':
      if (isDeepStrictEqual(record.found, result)) return row;
      throw new StoreRefused('Ended', `operation ${id} was abandoned because its runner was presumed dead`);
    case 'prepared':
      if (hasBegun)
        throw new StoreRefused(
          'BadRequest',
          `operation ${id} has not started, but the result is of a started operation`,
        );
      return { ...row, record: { state: 'ended', at, result } };
    case 'started':
      if (!isDeepStrictEqual(row.runner, runner))
        throw new StoreRefused('OtherRunner', `another runner owns operation ${id}`);
      return { ...row, record: { state: 'ended', at, result } };
  }
}
