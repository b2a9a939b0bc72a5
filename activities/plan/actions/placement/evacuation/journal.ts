/**
 * Records the requests of an evacuation with the action's prior state, so that no name passes through Temporal (P28.6).
 *
 * | A crash after       | Leaves                     | The next attempt | The undo      |
 * | ------------------- | -------------------------- | ---------------- | ------------- |
 * | recording `sending` | an object without our key  | sends it         | leaves it     |
 * | the patch           | an object with our key     | records `sent`   | moves it back |
 * | recording `sent`    | proof that outlasts a key  | only watches it  | moves it back |
 */
import { canonicalJson } from '../../../../../api/core/json.js';
import { DRPC } from '../../../../../api/placement/names.js';
import type { ObjectKey } from '../../../../../kube/object.js';
import type { CaptureOutcome } from '../../../../../workflows/plan/contract/tasks.js';
import type { Attempt } from '../../../attempt/handler.js';
import type { PriorProblem, PriorState, RecordedMove } from '../../../objects/prior.js';
import { forwardOwner } from '../../objects/object-action.js';
import { recordPriorState } from '../../objects/prior-record.js';

export type JournalEntry = RecordedMove & { key: ObjectKey };
/** By `namespace/name`, because a restored hub has other UIDs. It has no refused requests. */
export type JournalEntries = ReadonlyMap<string, JournalEntry>;

export interface MoveJournal {
  ok: true;
  entries(): JournalEntries;
  /** Returns a problem unless the entries are stored. */
  write(entries: readonly JournalEntry[]): Promise<PriorProblem | undefined>;
}

const NOT_RECORDED: PriorProblem = {
  ok: false,
  reason: 'PriorStateTooLarge',
  message:
    'the list of moved applications could not be stored in one Secret; split the action with placement.selector',
};

const nameOf = ({ namespace, name }: ObjectKey): string => `${namespace}/${name}`;

/** The stand-in keeps a custom rollback with a selector from taking the record for its own empty selection. */
export function createMoveJournal(attempt: Attempt): Promise<CaptureOutcome> {
  const metadata = { name: '*' };
  return recordPriorState(
    [{ key: { ...DRPC, ...metadata }, operation: 'Patch', object: null, intent: { ...DRPC, metadata } }],
    attempt,
  );
}

const toEntries = (all: readonly JournalEntry[]): JournalEntries =>
  new Map(
    [...new Map(all.map((entry) => [nameOf(entry.key), entry]))].filter(
      ([, { state }]) => state !== 'refused',
    ),
  );

export const readJournalEntries = (state: PriorState | undefined): JournalEntries =>
  toEntries(state?.after.flatMap(({ key, move }) => (move ? { ...move, key } : [])) ?? []);

export async function openMoveJournal(attempt: Attempt): Promise<MoveJournal | PriorProblem> {
  const {
    task: { direction, prior },
    priors,
  } = attempt;
  if (direction === 'undo' || prior === undefined) return openMemoryJournal();
  const owner = forwardOwner(attempt);
  let entries: JournalEntries;
  const load = async (): Promise<PriorProblem | undefined> => {
    const found = await priors.find(owner, prior, { byDigest: false });
    if (!found.ok) return found;
    entries = readJournalEntries(found.state);
    return undefined;
  };
  const isStored = (entry: JournalEntry): boolean => {
    const stored = entries.get(nameOf(entry.key));
    return stored === undefined ? entry.state === 'refused' : canonicalJson(stored) === canonicalJson(entry);
  };
  const write: MoveJournal['write'] = async (changed) => {
    if (changed.every(isStored)) return undefined;
    await priors.addAfter(
      owner,
      prior,
      changed.map(({ key, ...move }) => ({ key, object: null, move })),
      { isIntent: changed.some(({ state }) => state === 'sending') },
    );
    // The store drops what does not fit, and does not report a deleted Secret.
    return (await load()) ?? (changed.every(isStored) ? undefined : NOT_RECORDED);
  };
  return (await load()) ?? { ok: true, entries: () => entries, write };
}

/** Nothing undoes a custom rollback, and the prior state of its task belongs to the forward action. */
function openMemoryJournal(): MoveJournal {
  let entries: JournalEntries = new Map();
  return {
    ok: true,
    entries: () => entries,
    write(changed) {
      entries = toEntries([...entries.values(), ...changed]);
      return Promise.resolve(undefined);
    },
  };
}
