/** The slot of a workspace: who may change it (T3.2 to T3.4, T8.8, T9.2). */
import type { Documents, Transact } from './documents.js';
import { StoreRefused } from './refused.js';
import { operationsOf } from './operation-rows.js';
import type { Holding, OperationRow, PinRow, RecoveryHolding, WorkspaceRow } from './rows.js';

/** Where a slot goes that a run gives back. */
export type SlotEnd =
  | { kind: 'free' }
  | { kind: 'recovery'; reason: string }
  /** It took the slot over from a recovery, which has it again. */
  | { kind: 'back'; to: RecoveryHolding }
  /** The run has it still. */
  | { kind: 'kept'; message: string };

/** Decides that by what is recorded of the run. */
export type JudgeSlot = (operations: readonly OperationRow[], over: RecoveryHolding | undefined) => SlotEnd;

/** What is done with slots. Each may be asked again, and has the same answer. */
export interface Slots {
  slot(workspace: string): Promise<WorkspaceRow>;
  /** Where its object is, if that is not known yet. Creates the row. */
  locate(workspace: string, object: { namespace: string; name: string }): Promise<WorkspaceRow>;
  /** Where its object is, and whether a person has locked it. Creates the row. */
  describe(
    workspace: string,
    what: { object: { namespace: string; name: string }; locked?: { reason: string } },
  ): Promise<WorkspaceRow>;
  /** Notes that it does without the state of a former workspace of its name. */
  startEmpty(workspace: string): Promise<WorkspaceRow>;
  /**
   * Gives the slot to a run: raises the turn by one.
   *
   * @param grant.turn that was read before: no other grant has come between
   * @throws StoreRefused `OtherTurn`, `Locked`, `Ended` for a run that is over, `NotHolder` where another has it
   */
  grant(workspace: string, grant: { run: string; turn: number; reconcile: boolean }): Promise<WorkspaceRow>;
  /**
   * The run gives it back. Of a run that has it no more: nothing.
   *
   * @param release.judge decides in the same transaction where it goes
   * @throws StoreRefused `OtherTurn`, `Begun` where the run has to keep it
   */
  release(workspace: string, release: { run: string; turn: number; judge: JudgeSlot }): Promise<WorkspaceRow>;
  /**
   * A person frees it from whoever has it in this turn. A run's goes where `judge` says, and a recovery is over.
   *
   * @throws StoreRefused `OtherTurn`, `Begun` where the run has to keep it
   */
  free(workspace: string, free: { turn: number; judge: JudgeSlot }): Promise<WorkspaceRow>;
  /**
   * A person's engine takes it.
   *
   * @param lock.mayMend takes over a recovery row too
   * @returns the holder where that is another
   */
  lock(
    workspace: string,
    lock: { id: string; info: string; user: string; mayMend: boolean },
  ): Promise<{ kind: 'locked' } | { kind: 'held'; row: WorkspaceRow }>;
  /**
   * Gives it back.
   *
   * @param id absent: whoever's it is, unless it is a run's
   * @throws StoreRefused `NotHolder`
   */
  unlock(workspace: string, id: string | undefined): Promise<void>;
}

/** Slots of a store. */
export function createSlots(transact: Transact, now: () => Date): Slots {
  const since = (): string => now().toISOString();
  /** Reads the row, and writes what comes of it. */
  const change = (
    workspace: string,
    next: (row: WorkspaceRow, documents: Documents) => WorkspaceRow | Promise<WorkspaceRow>,
  ): Promise<WorkspaceRow> =>
    transact(workspace, async (documents) => {
      const row = await documents.workspaceRow();
      const after = await next(row, documents);
      if (after !== row) await documents.putWorkspace(after);
      return after;
    });

  return {
    slot: (workspace) => transact(workspace, (documents) => documents.workspaceRow()),
    locate: (workspace, object) =>
      change(workspace, (row) => (row.object === undefined ? { ...row, object } : row)),
    describe: (workspace, { object, locked }) =>
      change(workspace, ({ locked: before, ...row }) => ({
        ...row,
        object,
        ...(locked !== undefined && { locked: { reason: locked.reason, since: before?.since ?? since() } }),
      })),
    startEmpty: (workspace) => change(workspace, (row) => ({ ...row, startsEmpty: true })),
    grant: (workspace, { run, turn, reconcile }) =>
      change(workspace, async (row, documents) => {
        const { held, locked } = row;
        if (held?.kind === 'run' && held.holder === run) return row;
        // Nobody would give it back for it.
        if ((await documents.get<PinRow>(`pin/${run}`))?.endedAt !== undefined)
          throw new StoreRefused('Ended', `run ${run} is over`);
        if (row.turn !== turn) throw otherTurn(row, turn);
        if (locked !== undefined)
          throw new StoreRefused('Locked', `the workspace is locked: ${locked.reason}`);
        if (held !== undefined && !(held.kind === 'recovery' && reconcile)) throw notFree(held);
        const over = held?.kind === 'recovery' ? { over: held } : {};
        return { ...row, turn: turn + 1, held: { kind: 'run', holder: run, since: since(), ...over } };
      }),
    release: (workspace, { run, turn, judge }) =>
      change(workspace, (row, documents) => {
        const { held } = row;
        if (held?.kind !== 'run' || held.holder !== run) return row;
        if (row.turn !== turn) throw otherTurn(row, turn);
        return givenBack(documents, row, judge, since());
      }),
    free: (workspace, { turn, judge }) =>
      change(workspace, (row, documents) => {
        if (row.turn !== turn) throw otherTurn(row, turn);
        if (row.held?.kind === 'run') return givenBack(documents, row, judge, since());
        const { held: _, ...rest } = row;
        return rest;
      }),
    async lock(workspace, { id, info, user, mayMend }) {
      let isHeld = false;
      const row = await change(workspace, (before) => {
        const { held } = before;
        isHeld = false;
        if (held?.kind === 'user' && held.holder === id && held.user === user) return before;
        isHeld =
          before.locked !== undefined || (held !== undefined && !(held.kind === 'recovery' && mayMend));
        if (isHeld) return before;
        const over: { over?: RecoveryHolding } = held?.kind === 'recovery' ? { over: held } : {};
        const taken: Holding = { kind: 'user', holder: id, since: since(), user, info, ...over };
        return { ...before, turn: before.turn + 1, held: taken };
      });
      return isHeld ? { kind: 'held', row } : { kind: 'locked' };
    },
    async unlock(workspace, id) {
      await change(workspace, (row) => {
        const { held, ...rest } = row;
        if (held === undefined) return row;
        if (held.kind !== 'user') throw notFree(held);
        if (id !== undefined && id !== held.holder) throw notFree(held);
        return held.over === undefined ? rest : { ...rest, held: held.over };
      });
    },
  };
}

/** The row once a run does not have the slot any more. @throws StoreRefused `Begun` */
async function givenBack(
  documents: Documents,
  { held, ...rest }: WorkspaceRow,
  judge: JudgeSlot,
  since: string,
): Promise<WorkspaceRow> {
  if (held?.kind !== 'run') return { ...rest, ...(held !== undefined && { held }) };
  const run = held.holder;
  const end = judge(await operationsOf(documents, run), held.over);
  switch (end.kind) {
    case 'free':
      return rest;
    case 'recovery':
      return { ...rest, held: { kind: 'recovery', holder: run, since, reason: end.reason } };
    case 'back':
      return { ...rest, held: end.to };
    case 'kept':
      throw new StoreRefused('Begun', end.message);
  }
}

const otherTurn = ({ turn }: WorkspaceRow, asked: number): StoreRefused =>
  new StoreRefused('OtherTurn', `the slot is in turn ${turn}, not ${asked}: read it again`);

function notFree(held: Holding): StoreRefused {
  return new StoreRefused('NotHolder', `the slot is held ${heldBy(held)}`);
}

/** Who has a slot, for a person. */
export function heldBy(held: Holding): string {
  switch (held.kind) {
    case 'run':
      return `by run ${held.holder} since ${held.since}`;
    case 'recovery':
      return `for the recovery of run ${held.holder} since ${held.since}: ${held.reason}`;
    case 'user':
      return `by ${held.user} with lock ${held.holder} since ${held.since}`;
  }
}

/** Whether an operation's run still has the slot in its turn. */
export const holdsSlot = ({ held, turn }: WorkspaceRow, operation: { run: string; turn?: number }): boolean =>
  held?.kind === 'run' && held.holder === operation.run && operation.turn === turn;
