/** Tracks the progress of an apply, and finds the resources that are in doubt afterward (T4.4, T8.9). */
import { REDACTED, type Redactor } from '../../core/redact.js';
import { MAX_DIAGNOSTICS, MAX_RESOURCE_ROWS } from '../bounds.js';
import {
  changeKeyOf,
  type Diagnostic,
  type InDoubt,
  type OperationResult,
  type ResourceMove,
} from '../operation/result.js';
import type { StateInstance } from '../state/state.js';
import { shortenAddress } from '../plans/facts.js';
import { readStreamLine } from '../json/stream.js';

/** The resource instances in a state, by resource key. */
export interface KnownInstances {
  /** Maps each key to the instance's ID, if it has one. */
  current: ReadonlyMap<string, string | undefined>;
  deposed: ReadonlySet<string>;
}

/** Collects the instances that a state reader reports. */
export function createInstanceCollector(): KnownInstances & { add: (instance: StateInstance) => void } {
  const current = new Map<string, string | undefined>();
  const deposed = new Set<string>();
  return {
    current,
    deposed,
    add: ({ key, isDeposed, id }) => void (isDeposed ? deposed.add(key) : current.set(key, id)),
  };
}

/** Tracks an engine's progress from its output lines. */
export interface EngineProgress {
  /**
   * Processes one line.
   *
   * @returns the resource change that the line reports, if any
   */
  line(text: string): ResourceMove | undefined;
  /** Returns the status of every started action, in the order in which they started. */
  moves(): ResourceMove[];
  /** Errors first. */
  diagnostics(): Diagnostic[];
  /** Call before retrying a step. */
  forgetDiagnostics(): void;
  /**
   * Returns the changes whose outcome is uncertain after an apply: started but not finished, created but missing from
   * the state, or deleted but still in the state.
   *
   * @param after the last complete state
   * @param end.isStateFull the engine was seen to end in an orderly way, and `after` is the last state that it wrote
   */
  inDoubt(before: KnownInstances, after: KnownInstances, end: { isStateFull: boolean }): InDoubt[];
}

/**
 * Tracks one invocation of an engine.
 *
 * @param redact applied to the instance keys in addresses
 */
export function trackEngineProgress(redact: Redactor): EngineProgress {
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
    inDoubt: (before, after, end) => findInDoubt([...moves.values()], { before, after, ...end }),
  };
}

function findInDoubt(
  moves: readonly { move: ResourceMove; key: string }[],
  { before, after, isStateFull }: { before: KnownInstances; after: KnownInstances; isStateFull: boolean },
): InDoubt[] {
  const creates = new Map(moves.flatMap(({ move, key }) => (move.action === 'create' ? [[key, move]] : [])));
  /** A create that fails or is interrupted can leave a tainted object, which only a final state is sure to show. */
  const hasSuccessor = ({ move, key }: { move: ResourceMove; key: string }): boolean =>
    creates.has(key) &&
    (creates.get(key)?.status !== 'failed' || isStateFull || idsDiffer(after.current.get(key), move.id));
  const hasNewObject = (key: string): boolean =>
    after.current.has(key) &&
    (!before.current.has(key) || idsDiffer(before.current.get(key), after.current.get(key)));
  const doubtOf = ({ move, key }: { move: ResourceMove; key: string }): InDoubt['why'] | undefined => {
    if (move.status === 'applying') return 'noEnd';
    if (move.status === 'failed')
      return move.action !== 'create' || isStateFull || hasNewObject(key) ? undefined : 'notInState';
    if (move.action === 'create') {
      const isInState =
        after.current.has(key) && (isStateFull || !idsDiffer(after.current.get(key), move.id));
      return isInState ? undefined : 'notInState';
    }
    // After a replacement, the key is still in the state despite the deletion. Likewise, a deposed object shares the
    // key of its replacement.
    const mayBeInState = hasSuccessor({ move, key }) || (isStateFull && before.deposed.has(key));
    return move.action === 'delete' && after.current.has(key) && !mayBeInState ? 'stillInState' : undefined;
  };
  return moves.flatMap((each) => {
    const why = doubtOf(each);
    const { address, action, id } = each.move;
    return why === undefined ? [] : [{ address, action, ...(id !== undefined && { id }), why }];
  });
}

/**
 * Returns the in-doubt changes of an apply whose runner was lost, based on the last reported moves and the last stored
 * state. An address that is not found in the state, in the form that the engine writes, is in doubt.
 */
export function findInDoubtAfterLoss(moves: readonly ResourceMove[], after: KnownInstances): InDoubt[] {
  const idsByAddress = new Map([...after.current].map(([key, id]) => [addressOf(key), id]));
  const created = new Set(moves.flatMap(({ action, address }) => (action === 'create' ? [address] : [])));
  const doubtOf = ({ address, action, status, id }: ResourceMove): InDoubt['why'] | undefined => {
    if (status === 'applying') return 'noEnd';
    if (action === 'update' || (status === 'failed' && action === 'delete')) return undefined;
    // A failed create may still have created the resource, and an object in the state may be its predecessor.
    if (action === 'create')
      return status !== 'failed' && idsByAddress.has(address) && !idsDiffer(idsByAddress.get(address), id)
        ? undefined
        : 'notInState';
    const mayBeInState = idsByAddress.has(address) || address.includes(REDACTED);
    return mayBeInState && !created.has(address) ? 'stillInState' : undefined;
  };
  return moves.flatMap((move) => {
    const why = doubtOf(move);
    const { address, action, id } = move;
    return why === undefined ? [] : [{ address, action, ...(id !== undefined && { id }), why }];
  });
}

type Doubts = Pick<OperationResult, 'inDoubt' | 'inDoubtCount'>;

/** Adds what a second source knows about the same apply. */
export function addDoubts({ inDoubt, inDoubtCount }: Doubts, more: readonly InDoubt[]): Doubts {
  const listed = new Set(inDoubt.map(changeKeyOf));
  const added = more.filter((doubt) => !listed.has(changeKeyOf(doubt)));
  return {
    inDoubt: [...inDoubt, ...added].slice(0, MAX_RESOURCE_ROWS),
    inDoubtCount: inDoubtCount + added.length,
  };
}

/** An incomplete state may still hold the replaced object under the address of the new one. */
const idsDiffer = (stored: string | undefined, created: string | undefined): boolean =>
  stored !== undefined && created !== undefined && stored !== created;

/** Converts a resource key to a resource address. */
function addressOf(key: string): string {
  const [module, type, name, index] = JSON.parse(key) as [string, string, string, string | number | null];
  const indexSuffix = index === null ? '' : `[${JSON.stringify(index)}]`;
  return shortenAddress(`${module === '' ? '' : `${module}.`}${type}.${name}${indexSuffix}`);
}
