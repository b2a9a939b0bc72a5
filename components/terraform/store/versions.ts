/** The versions of a state (T8.4, T8.6, T9.2, T9.3). */
import type { ContentStore } from './contents.js';
import type { WorkspaceDocuments, Transact } from './documents.js';
import { StoreRefused } from './refused.js';
import type { StoredContent, OperationRow, StateFacts, VersionRow, WorkspaceRow } from './rows.js';
import { holdsSlot } from './slots.js';

/** The number of final versions kept for each workspace. */
const MAX_FINAL = 100;
/** The number of versions kept for each operation, in addition to its final one. */
const MAX_TEMP = 3;

/** A state that has been validated and stored, but that no record refers to yet. */
export interface NewState {
  content: StoredContent;
  facts: StateFacts;
  resourceCount: number;
}

export interface UserWrite {
  lock: string;
  user: string;
  rollbackOf?: number;
  /** Allows a state of another lineage. */
  replacesLineage?: boolean;
}

export interface VersionStore {
  /** Returns the latest final version. */
  newest(workspace: string): Promise<VersionRow | undefined>;
  /** Lists all versions, oldest first. */
  list(workspace: string): Promise<VersionRow[]>;
  version(workspace: string, n: number): Promise<VersionRow | undefined>;
  /** Streams the content of a version. */
  read(workspace: string, version: VersionRow): AsyncIterable<Buffer>;
  /**
   * Stores an intermediate state of a running apply. It is marked `late` if the run has moved on without the operation.
   *
   * @throws StoreRefused `UnknownOperation`, `Revoked`, `BadRequest` if the operation has not started, `StateRefused`
   */
  addTemp(workspace: string, operation: string, state: NewState): Promise<VersionRow>;
  /** Makes the version with this digest the final one. @throws StoreRefused `NotStored`, `StateRefused` */
  makeFinal(workspace: string, operation: string, digest: string): Promise<VersionRow>;
  /**
   * Stores a state from a user who holds the slot with a lock. Identical content changes nothing.
   *
   * @throws StoreRefused `NotHolder`, `StateRefused`
   */
  addByUser(workspace: string, by: UserWrite, state: NewState): Promise<VersionRow>;
}

export function createVersionStore(
  transact: Transact,
  contents: ContentStore,
  now: () => Date,
): VersionStore {
  /** Runs a transaction, and discards the state's content if no record ends up referring to it. */
  const orDiscard = async (
    workspace: string,
    state: NewState,
    work: (documents: WorkspaceDocuments) => Promise<VersionRow>,
  ): Promise<VersionRow> => {
    try {
      const row = await transact(workspace, work);
      if (row.content.blob !== state.content.blob) await contents.discard(workspace, state.content);
      return row;
    } catch (error) {
      // If it is unknown whether the transaction committed, leave the content to the sweep.
      if (error instanceof StoreRefused) await contents.discard(workspace, state.content);
      throw error;
    }
  };

  return {
    newest: (workspace) => transact(workspace, async (documents) => readLatestFinalVersion(documents)),
    list: (workspace) => transact(workspace, listStateVersions),
    version: (workspace, n) =>
      transact(workspace, async (documents) =>
        (await listStateVersions(documents)).find((version) => version.n === n),
      ),
    read: (workspace, { content }) => contents.read(workspace, content),
    addTemp: (workspace, operation, state) =>
      orDiscard(workspace, state, (documents) => addTemp(documents, operation, state, now)),
    makeFinal: (workspace, operation, digest) =>
      transact(workspace, (documents) => makeFinal(documents, operation, digest)),
    addByUser: (workspace, by, state) =>
      orDiscard(workspace, state, (documents) => addByUser(documents, by, state, now)),
  };
}

/** Final versions share one prefix. The others are stored under their operation. */
function keyOf({ n, kind, by }: Pick<VersionRow, 'n' | 'kind' | 'by'>): string {
  const number = String(n).padStart(10, '0');
  if (kind === 'final' || !('operation' in by)) return `version/${number}`;
  return `aside/${by.operation}/${number}`;
}

/** Lists all versions of a workspace, oldest first. */
export async function listStateVersions(documents: WorkspaceDocuments): Promise<VersionRow[]> {
  const rows = [
    ...(await documents.list<VersionRow>('version')),
    ...(await documents.list<VersionRow>('aside')),
  ].map(({ row }) => row);
  return rows.sort((a, b) => a.n - b.n);
}

export async function readLatestFinalVersion(
  documents: WorkspaceDocuments,
  row?: WorkspaceRow,
): Promise<VersionRow | undefined> {
  const { final } = row ?? (await documents.workspaceRow());
  if (final === undefined) return undefined;
  return documents.get<VersionRow>(`version/${String(final).padStart(10, '0')}`);
}

async function addTemp(
  documents: WorkspaceDocuments,
  id: string,
  state: NewState,
  now: () => Date,
): Promise<VersionRow> {
  const operation = await readStartedApply(documents, id);
  const row = await documents.workspaceRow();
  const own = (await documents.list<VersionRow>(`aside/${id}`)).map(({ row: each }) => each);
  const same = own.find(({ content }) => content.digest === state.content.digest);
  if (same !== undefined) return same;
  const isLate = !holdsSlot(row, operation);
  if (!isLate) checkNoConflict(state.facts, (await readLatestFinalVersion(documents, row))?.facts);
  const version = await add(documents, row, {
    ...state,
    kind: isLate ? 'late' : 'temp',
    by: { operation: id },
    at: now().toISOString(),
  });
  for (const old of own.filter(({ kind }) => kind === version.kind).slice(0, -(MAX_TEMP - 1)))
    await removeStateVersion(documents, old);
  return version;
}

async function makeFinal(documents: WorkspaceDocuments, id: string, digest: string): Promise<VersionRow> {
  const operation = await readStartedApply(documents, id);
  const row = await documents.workspaceRow();
  const newest = await readLatestFinalVersion(documents, row);
  // This is either a retry or an apply that did not change the state.
  if (newest?.content.digest === digest) return newest;
  if (operation.final?.content.digest === digest) return operation.final;
  const findUnder = async (prefix: string): Promise<{ key: string; row: VersionRow } | undefined> =>
    (await documents.list<VersionRow>(prefix)).find((each) => each.row.content.digest === digest);
  // A released apply that changed nothing delivers an earlier final state, which must not be reported as late.
  const earlier = holdsSlot(row, operation) ? undefined : await findUnder('version');
  if (earlier !== undefined) return earlier.row;
  const found = await findUnder(`aside/${id}`);
  if (found === undefined)
    throw new StoreRefused('NotStored', `operation ${id} has stored no state with this digest`);
  if (!holdsSlot(row, operation)) {
    const late: VersionRow = { ...found.row, kind: 'late' };
    await documents.put(found.key, late);
    return late;
  }
  checkNoConflict(found.row.facts, newest?.facts);
  const final = await finalizeVersion(documents, row, found);
  await documents.put(`operation/${id}`, { ...operation, final });
  return final;
}

/**
 * Makes the latest intermediate state of an apply the final one, if its host has delivered none or an older one,
 * because later plans must see the resources that it created (T8.6).
 *
 * @returns the operation, with its final version if there is one
 */
export async function makeNewestFinal(
  documents: WorkspaceDocuments,
  operation: OperationRow,
): Promise<OperationRow> {
  const row = await documents.workspaceRow();
  if (operation.kind !== 'apply' || !holdsSlot(row, operation)) return operation;
  const stored = await readLatestFinalVersion(documents, row);
  const found = (await documents.list<VersionRow>(`aside/${operation.id}`))
    .filter(
      ({ row: { kind, facts } }) => kind === 'temp' && describeConflict(facts, stored?.facts) === undefined,
    )
    .sort((a, b) => a.row.facts.serial - b.row.facts.serial || a.row.n - b.row.n)
    .at(-1);
  if (found === undefined || found.row.facts.serial <= (operation.final?.facts.serial ?? -1))
    return operation;
  return { ...operation, final: await finalizeVersion(documents, row, found) };
}

/** Makes a version the latest final one. */
async function finalizeVersion(
  documents: WorkspaceDocuments,
  workspace: WorkspaceRow,
  { key, row }: { key: string; row: VersionRow },
): Promise<VersionRow> {
  const final: VersionRow = { ...row, kind: 'final' };
  await documents.delete(key);
  await documents.put(keyOf(final), final);
  await documents.putWorkspace({ ...workspace, final: final.n });
  await trim(documents);
  return final;
}

async function addByUser(
  documents: WorkspaceDocuments,
  { lock, user, rollbackOf, replacesLineage = false }: UserWrite,
  state: NewState,
  now: () => Date,
): Promise<VersionRow> {
  const row = await documents.workspaceRow();
  if (row.held?.kind !== 'user' || row.held.holder !== lock)
    throw new StoreRefused('NotHolder', `lock ${lock} does not hold the slot of the workspace`);
  // The lock ID alone proves nothing, because anyone who requests a held lock receives its ID.
  if (row.held.user !== user) throw new StoreRefused('NotHolder', `lock ${lock} belongs to ${row.held.user}`);
  const newest = await readLatestFinalVersion(documents, row);
  if (newest?.content.digest === state.content.digest) return newest;
  const isOtherLineage = newest !== undefined && newest.facts.lineage !== state.facts.lineage;
  if (isOtherLineage && !replacesLineage)
    throw new StoreRefused(
      'StateRefused',
      `${describeConflict(state.facts, newest.facts)}; to replace it, use "drover tf state ${rollbackOf === undefined ? 'push' : 'rollback'}" with --replace-lineage`,
    );
  const predecessor = isOtherLineage ? undefined : newest?.facts;
  checkNoConflict(state.facts, predecessor);
  if (predecessor?.serial === state.facts.serial)
    throw new StoreRefused(
      'StateRefused',
      `the state has the same serial ${state.facts.serial} as the stored one, but different content`,
    );
  const version = await add(documents, row, {
    ...state,
    kind: 'final',
    by: { user },
    at: now().toISOString(),
    ...(rollbackOf !== undefined && { rollbackOf }),
  });
  await trim(documents);
  return version;
}

/** Reads an operation and checks that it may store states. */
async function readStartedApply(documents: WorkspaceDocuments, id: string): Promise<OperationRow> {
  const operation = await documents.get<OperationRow>(`operation/${id}`);
  if (operation === undefined) throw new StoreRefused('UnknownOperation', `operation ${id} not found`);
  if (operation.kind !== 'apply')
    throw new StoreRefused('BadRequest', `operation ${id} is a plan, which cannot change the state`);
  const { record } = operation;
  if (record.state === 'revoked') throw new StoreRefused('Revoked', record.reason);
  if (operation.nonce === undefined)
    throw new StoreRefused('BadRequest', `operation ${id} has not started, so it cannot store a state`);
  return operation;
}

async function add(
  documents: WorkspaceDocuments,
  row: WorkspaceRow,
  version: Omit<VersionRow, 'n' | 'turn'>,
): Promise<VersionRow> {
  const n = row.lastVersion + 1;
  const added: VersionRow = { ...version, n, turn: row.turn };
  await documents.put(keyOf(added), added);
  await documents.putWorkspace({
    ...row,
    lastVersion: n,
    ...(version.kind === 'late' && { late: n }),
    ...(version.kind === 'final' && { final: n }),
  });
  return added;
}

/** Removes a version and its content. */
export async function removeStateVersion(documents: WorkspaceDocuments, version: VersionRow): Promise<void> {
  await documents.delete(keyOf(version));
  documents.drop(version.content.blob);
}

async function trim(documents: WorkspaceDocuments): Promise<void> {
  const keys = await documents.keys('version');
  for (const key of keys.slice(0, -MAX_FINAL)) {
    const old = await documents.get<VersionRow>(key);
    if (old !== undefined) await removeStateVersion(documents, old);
  }
}

/** Returns the reason why a state cannot follow the stored one, if any. */
function describeConflict(facts: StateFacts, stored: StateFacts | undefined): string | undefined {
  if (stored === undefined) return undefined;
  if (facts.lineage !== stored.lineage)
    return `the state has lineage ${facts.lineage}; the stored one has ${stored.lineage}`;
  return facts.serial < stored.serial
    ? `the state has serial ${facts.serial}; the stored one already has ${stored.serial}`
    : undefined;
}

function checkNoConflict(facts: StateFacts, stored: StateFacts | undefined): void {
  const why = describeConflict(facts, stored);
  if (why !== undefined) throw new StoreRefused('StateRefused', why);
}
