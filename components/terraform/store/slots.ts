/** A workspace's slot, which is the exclusive right to change the workspace (T3.2 to T3.4, T8.8, T9.2). */
import type { WorkspaceDocuments, Transact } from './documents.js';
import { StoreRefused } from './refused.js';
import { listRunOperations } from './operation-rows.js';
import type { SlotHolding, OperationRow, PinRow, RecoveryHolding, WorkspaceRow } from './rows.js';

/** What happens to a slot that a run releases. */
export type SlotEnd =
  | { kind: 'free' }
  | { kind: 'recovery'; reason: string }
  /** The slot returns to the recovery from which the run took it over. */
  | { kind: 'back'; to: RecoveryHolding }
  /** The run keeps the slot. */
  | { kind: 'kept'; message: string };

/** Decides a {@link SlotEnd} from the run's recorded operations. */
export type DecideSlotEnd = (
  operations: readonly OperationRow[],
  over: RecoveryHolding | undefined,
) => SlotEnd;

/** All methods are idempotent. */
export interface SlotStore {
  slot(workspace: string): Promise<WorkspaceRow>;
  /** Records the Workspace's namespace and name if they are not known yet. Creates the record if needed. */
  locate(workspace: string, object: { namespace: string; name: string }): Promise<WorkspaceRow>;
  /** Records the Workspace's namespace and name, and whether a user has locked it. Creates the record if needed. */
  describe(
    workspace: string,
    what: {
      object: { namespace: string; name: string };
      locked?: { reason: string };
      hasSecrets?: boolean | undefined;
      namespaceCreated?: string | undefined;
    },
  ): Promise<WorkspaceRow>;
  /** Records that the workspace declines the state of a former workspace of the same name. */
  startEmpty(workspace: string): Promise<WorkspaceRow>;
  /**
   * Grants the slot to a run and increments the turn.
   *
   * @param grant.turn the turn that the caller last read, which proves that no other grant came in between
   * @throws StoreRefused `OtherTurn`, `Locked`, `Ended` if the run has ended, `NotHolder` if the slot has another
   *   holder
   */
  grant(workspace: string, grant: { run: string; turn: number; reconcile: boolean }): Promise<WorkspaceRow>;
  /**
   * Releases a run's slot. Does nothing if the run no longer holds it.
   *
   * @param release.decide decides the next holder, in the same transaction
   * @throws StoreRefused `OtherTurn`, `Begun` if the run must keep the slot
   */
  release(
    workspace: string,
    release: { run: string; turn: number; decide: DecideSlotEnd },
  ): Promise<WorkspaceRow>;
  /**
   * Frees the slot from its holder in this turn, at a user's request. If a run holds it, `decide` picks the next
   * holder. If a recovery holds it, the recovery ends.
   *
   * @throws StoreRefused `OtherTurn`, `Begun` if the run must keep the slot
   */
  free(workspace: string, free: { turn: number; decide: DecideSlotEnd }): Promise<WorkspaceRow>;
  /**
   * Takes the slot for a user's engine.
   *
   * @param lock.mayRepair allows taking the slot over from a recovery
   * @returns the workspace's record if the slot has another holder
   */
  lock(
    workspace: string,
    lock: { id: string; info: string; user: string; mayRepair: boolean },
  ): Promise<{ kind: 'locked' } | { kind: 'held'; row: WorkspaceRow }>;
  /**
   * Releases a user's lock.
   *
   * @param id if undefined, releases any user's lock, but never a run's slot
   * @throws StoreRefused `NotHolder`
   */
  unlock(workspace: string, id: string | undefined): Promise<void>;
}

export function createSlotStore(transact: Transact, now: () => Date): SlotStore {
  const since = (): string => now().toISOString();
  /** Updates the workspace's record in one transaction. */
  const change = (
    workspace: string,
    next: (row: WorkspaceRow, documents: WorkspaceDocuments) => WorkspaceRow | Promise<WorkspaceRow>,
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
    describe: (workspace, { object, locked, hasSecrets, namespaceCreated }) =>
      change(workspace, ({ locked: before, ...row }) => ({
        ...row,
        object,
        hasSecrets,
        ...(namespaceCreated !== undefined && { namespaceCreated }),
        ...(locked !== undefined && { locked: { reason: locked.reason, since: before?.since ?? since() } }),
      })),
    startEmpty: (workspace) => change(workspace, (row) => ({ ...row, startsEmpty: true })),
    grant: (workspace, { run, turn, reconcile }) =>
      change(workspace, async (row, documents) => {
        const { held, locked } = row;
        if (held?.kind === 'run' && held.holder === run) return row;
        // A run that has ended would never release the slot.
        if ((await documents.get<PinRow>(`pin/${run}`))?.endedAt !== undefined)
          throw new StoreRefused('Ended', `run ${run} has ended`);
        if (row.turn !== turn) throw otherTurn(row, turn);
        if (locked !== undefined)
          throw new StoreRefused('Locked', `the workspace is locked: ${locked.reason}`);
        if (held !== undefined && !(held.kind === 'recovery' && reconcile)) throw notFree(held);
        const over = held?.kind === 'recovery' ? { over: held } : {};
        return { ...row, turn: turn + 1, held: { kind: 'run', holder: run, since: since(), ...over } };
      }),
    release: (workspace, { run, turn, decide }) =>
      change(workspace, (row, documents) => {
        const { held } = row;
        if (held?.kind !== 'run' || held.holder !== run) return row;
        if (row.turn !== turn) throw otherTurn(row, turn);
        return releaseRunSlot(documents, row, decide, since());
      }),
    free: (workspace, { turn, decide }) =>
      change(workspace, (row, documents) => {
        if (row.turn !== turn) throw otherTurn(row, turn);
        if (row.held?.kind === 'run') return releaseRunSlot(documents, row, decide, since());
        const { held: _, ...rest } = row;
        return rest;
      }),
    async lock(workspace, { id, info, user, mayRepair }) {
      let isHeld = false;
      const row = await change(workspace, (before) => {
        const { held } = before;
        isHeld = false;
        if (held?.kind === 'user' && held.holder === id && held.user === user) return before;
        isHeld =
          before.locked !== undefined || (held !== undefined && !(held.kind === 'recovery' && mayRepair));
        if (isHeld) return before;
        const over: { over?: RecoveryHolding } = held?.kind === 'recovery' ? { over: held } : {};
        const taken: SlotHolding = { kind: 'user', holder: id, since: since(), user, info, ...over };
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

/** Returns the workspace's record after a run releases the slot. @throws StoreRefused `Begun` */
async function releaseRunSlot(
  documents: WorkspaceDocuments,
  { held, ...rest }: WorkspaceRow,
  decide: DecideSlotEnd,
  since: string,
): Promise<WorkspaceRow> {
  if (held?.kind !== 'run') return { ...rest, ...(held !== undefined && { held }) };
  const run = held.holder;
  const end = decide(await listRunOperations(documents, run), held.over);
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

const otherTurn = ({ turn }: WorkspaceRow, expected: number): StoreRefused =>
  new StoreRefused('OtherTurn', `the slot is in turn ${turn}, not ${expected}; read it again`);

function notFree(held: SlotHolding): StoreRefused {
  return new StoreRefused('NotHolder', `the slot is held ${describeSlotHolder(held)}`);
}

/** Describes a slot's holder, completing the phrase "held …". */
export function describeSlotHolder(held: SlotHolding): string {
  switch (held.kind) {
    case 'run':
      return `by run ${held.holder} since ${held.since}`;
    case 'recovery':
      return `for the recovery of run ${held.holder} since ${held.since}: ${held.reason}`;
    case 'user':
      return `by ${held.user} with lock ${held.holder} since ${held.since}`;
  }
}

/** Whether an operation's run still holds the slot, in the operation's turn. */
export const holdsSlot = ({ held, turn }: WorkspaceRow, operation: { run: string; turn?: number }): boolean =>
  held?.kind === 'run' && held.holder === operation.run && operation.turn === turn;
