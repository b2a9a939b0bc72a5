/** How far an apply is, and what is not known of it afterwards (T4.4, T8.9). */
import { REDACTED, type Redactor } from '../core/redact.js';
import { MAX_DIAGNOSTICS } from './bounds.js';
import type { Diagnostic, InDoubt, ResourceMove } from './operation-result.js';
import type { StateInstance } from './state.js';
import { shortAddress } from './plan-facts.js';
import { readStreamLine } from './stream.js';

/** What a state knows, by the keys of resources. */
export interface KnownInstances {
  /** Each with its id, where it has one. */
  current: ReadonlyMap<string, string | undefined>;
  deposed: ReadonlySet<string>;
}

/** Gathers what a reader of a state tells. */
export function gatherInstances(): KnownInstances & { add: (instance: StateInstance) => void } {
  const current = new Map<string, string | undefined>();
  const deposed = new Set<string>();
  return {
    current,
    deposed,
    add: ({ key, isDeposed, id }) => void (isDeposed ? deposed.add(key) : current.set(key, id)),
  };
}

/** Follows the lines of an engine. */
export interface EngineProgress {
  /** Takes a line in. @returns what moved by it */
  line(text: string): ResourceMove | undefined;
  /** How far each action is that was begun, in the order in which they were. */
  moves(): ResourceMove[];
  /** Errors first. */
  diagnostics(): Diagnostic[];
  /** For a step that is tried again. */
  forgetDiagnostics(): void;
  /**
   * What may have been done, by the end of an apply: begun without an end; created, but not in the state; deleted, but
   * still in it.
   *
   * @param after the last whole state
   * @param end.hasExited the engine was seen to exit, so it had the chance to write all that it knew
   */
  inDoubt(before: KnownInstances, after: KnownInstances, end: { hasExited: boolean }): InDoubt[];
}

/** Follows one run of an engine. @param redact for the keys in addresses */
export function followEngine(redact: Redactor): EngineProgress {
  const moves = new Map<string, { move: ResourceMove; key: string }>();
  const errors: Diagnostic[] = [];
  const warnings: Diagnostic[] = [];
  return {
    line(text) {
      const event = readStreamLine(text, redact);
      if (event === undefined) return undefined;
      if (event.type === 'diagnostic') {
        const list = event.diagnostic.severity === 'error' ? errors : warnings;
        if (list.length < MAX_DIAGNOSTICS) list.push(event.diagnostic);
        return undefined;
      }
      const { move, key } = event;
      const name = `${move.action} ${move.address} ${key}`;
      const id = move.id ?? moves.get(name)?.move.id;
      const kept = { ...move, ...(id !== undefined && { id }) };
      moves.set(name, { move: kept, key });
      return kept;
    },
    moves: () => [...moves.values()].map(({ move }) => move),
    diagnostics: () => [...errors, ...warnings].slice(0, MAX_DIAGNOSTICS),
    forgetDiagnostics() {
      errors.length = 0;
      warnings.length = 0;
    },
    inDoubt: (before, after, end) => doubts([...moves.values()], { before, after, ...end }),
  };
}

function doubts(
  moves: readonly { move: ResourceMove; key: string }[],
  { before, after, hasExited }: { before: KnownInstances; after: KnownInstances; hasExited: boolean },
): InDoubt[] {
  const created = new Set(
    moves.filter(({ move }) => move.action === 'create' && move.status !== 'failed').map(({ key }) => key),
  );
  const doubtOf = ({ move, key }: { move: ResourceMove; key: string }): InDoubt['why'] | undefined => {
    if (move.status === 'applying') return 'noEnd';
    if (move.status === 'failed') return undefined;
    if (move.action === 'create') {
      const isThere = after.current.has(key) && (hasExited || !isOther(after.current.get(key), move.id));
      return isThere ? undefined : 'notInState';
    }
    // A replacement stands in the state after its deletion; and what was deposed has the key of what took its place.
    const mayBeThere = created.has(key) || before.deposed.has(key);
    return move.action === 'delete' && after.current.has(key) && !mayBeThere ? 'stillInState' : undefined;
  };
  return moves.flatMap((each) => {
    const why = doubtOf(each);
    const { address, action, id } = each.move;
    return why === undefined ? [] : [{ address, action, ...(id !== undefined && { id }), why }];
  });
}

/**
 * What may have been done by an apply of which only its moves are known, as its runner last told them, and the last state that
 * was stored. An address that is not found in the state as the engine writes it is in doubt.
 */
export function doubtsAfterLoss(moves: readonly ResourceMove[], after: KnownInstances): InDoubt[] {
  const there = new Map([...after.current].map(([key, id]) => [addressOf(key), id]));
  const created = new Set(moves.flatMap(({ action, address }) => (action === 'create' ? [address] : [])));
  const doubtOf = ({ address, action, status, id }: ResourceMove): InDoubt['why'] | undefined => {
    if (status === 'applying') return 'noEnd';
    if (action === 'update' || (status === 'failed' && action === 'delete')) return undefined;
    // One that has failed may be there all the same: the state that would say so was lost.
    if (action === 'create')
      return there.has(address) && !isOther(there.get(address), id) ? undefined : 'notInState';
    const mayBeThere = there.has(address) || address.includes(REDACTED);
    return mayBeThere && !created.has(address) ? 'stillInState' : undefined;
  };
  return moves.flatMap((move) => {
    const why = doubtOf(move);
    const { address, action, id } = move;
    return why === undefined ? [] : [{ address, action, ...(id !== undefined && { id }), why }];
  });
}

/** A state that was cut short may still have the object that was replaced, under the address of the new one. */
const isOther = (stored: string | undefined, created: string | undefined): boolean =>
  stored !== undefined && created !== undefined && stored !== created;

/** The address of what a state knows by a key. */
function addressOf(key: string): string {
  const [module, type, name, index] = JSON.parse(key) as [string, string, string, string | number | null];
  const of = index === null ? '' : `[${JSON.stringify(index)}]`;
  return shortAddress(`${module === '' ? '' : `${module}.`}${type}.${name}${of}`);
}
