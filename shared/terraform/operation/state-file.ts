/** Reads state files to check that they are complete and to extract their digest and metadata (T8.4). */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  createInstanceCollector,
  type KnownInstances,
} from '../../../api/terraform/engine/apply-progress.js';
import type { FoundState } from '../../../api/terraform/operation/result.js';
import type { Digest } from '../../../api/terraform/operation/terms.js';
import { createStateReader, type StateFacts } from '../../../api/terraform/state/state.js';

/** The result of reading a state file: missing, complete (`whole`) or incomplete (`torn`). */
export type StateFile =
  | { kind: 'none' }
  | { kind: 'whole'; digest: Digest; facts: StateFacts }
  | { kind: 'torn'; problem: string };

const CHUNK = 1 << 18;

/** These errors may be permanent, and one such file must not block the use of the other copies. */
const DAMAGE_CODES: ReadonlySet<unknown> = new Set(['EIO', 'EACCES', 'EISDIR', 'ENOTDIR', 'ELOOP']);
/** They may also pass, as on a network disk, and the other copies can be older. */
const READ_ATTEMPTS = 3;
const READ_PAUSE_MS = 500;

/** @throws Error if the file cannot be read */
export const readStateOnce = async (path: string): Promise<StateFile> => (await read(path, undefined)).file;

/** Reads a file from start to end. The caller must detect changes made during the read. */
export async function readStateFile(path: string): Promise<StateFile> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await readStateOnce(path);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (!DAMAGE_CODES.has(code)) throw error;
      if (attempt === READ_ATTEMPTS) return { kind: 'torn', problem: `the file cannot be read (${code})` };
      await sleep(READ_PAUSE_MS);
    }
  }
}

/**
 * Like {@link readStateFile}, and also collects the resource instances in the state. A missing state has none.
 *
 * @throws Error if the file cannot be read, which must not look like an empty state
 */
export async function readStateInstances(path: string): Promise<{ file: StateFile; known: KnownInstances }> {
  const known = createInstanceCollector();
  return { ...(await read(path, known)), known };
}

/** Returns the instances of the state that an apply leaves. Without a new complete state, the earlier one remains. */
export async function readInstancesAfterApply(
  before: { file: StateFile; known: KnownInstances },
  { state, path }: { state: FoundState; path: string },
): Promise<KnownInstances> {
  const last = lastCompleteState(state);
  const isUnchanged =
    last === undefined || (before.file.kind === 'whole' && before.file.digest === last.digest);
  return isUnchanged ? before.known : (await readStateInstances(path)).known;
}

/** Returns whether an apply has changed the state. In the engine's fallback file, the serial may not show that. */
export function hasStateChanged(
  before: StateFile,
  after: FoundState,
  { isFallback }: { isFallback: boolean },
): boolean {
  const first = before.kind === 'whole' ? before : undefined;
  const last = lastCompleteState(after);
  return isFallback ? last?.digest !== first?.digest : (last?.facts.serial ?? 0) > (first?.facts.serial ?? 0);
}

async function read(
  path: string,
  known: ReturnType<typeof createInstanceCollector> | undefined,
): Promise<{ file: StateFile }> {
  const hash = createHash('sha256');
  const reader = createStateReader(known?.add);
  try {
    for await (const chunk of createReadStream(path, { highWaterMark: CHUNK })) {
      hash.update(chunk as Buffer);
      if (!reader.push(chunk as Buffer)) break;
    }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return { file: { kind: 'none' } };
    throw error;
  }
  const reading = reader.end();
  return {
    file:
      reading.kind === 'whole'
        ? { kind: 'whole', digest: hash.digest('hex'), facts: reading.facts }
        : { kind: 'torn', problem: reading.problem },
  };
}

/** Returns the last complete version of the state that was found. */
export function lastCompleteState(state: FoundState): Extract<FoundState, { kind: 'whole' }> | undefined {
  switch (state.kind) {
    case 'whole':
      return state;
    case 'torn':
      return state.last === undefined ? undefined : { kind: 'whole', ...state.last };
    case 'none':
      return undefined;
  }
}
