/**
 * Uploads each new complete version of the state while the engine runs (T8.4). The engine writes the file in place, so
 * a read may be torn or empty and is then retried. The file is copied before it is validated, so the validated bytes
 * are the ones that are stored.
 */
import { createReadStream, createWriteStream } from 'node:fs';
import { rename, rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { errorMessage } from '../../../api/core/errors.js';
import type { FoundState } from '../../../api/terraform/operation/result.js';
import type { Digest } from '../../../api/terraform/operation/terms.js';
import { validateStateUpdate, type StateFacts } from '../../../api/terraform/state/state.js';
import { sleepUnlessAborted } from '../../../runtime/poll.js';
import { syncFolder } from '../../../runtime/terraform/durable-files.js';
import { readStateFile, type StateFile } from './state-file.js';

/** A complete version of the state, and whether the server has it. */
interface StateVersion {
  digest: Digest;
  facts: StateFacts;
  isStored: boolean;
}

export interface StateMirrorOptions {
  /** The file that the engine writes. */
  file: string;
  /** The fallback file that the engine writes if it cannot write `file`. */
  erroredFile: string;
  /** The path at which the last complete version is kept. */
  kept: string;
  /** Set in every recovery: what the dead runner left at `kept`. It may be the only complete version on this host. */
  inherited?: StateFile;
  /** The state before the operation, or undefined if there was none. */
  before: { digest: Digest; facts: StateFacts } | undefined;
  /** Uploads a version of the state. Throws if the upload fails. */
  store: (path: string, digest: Digest) => Promise<unknown>;
  /** The poll interval, in milliseconds. */
  pollMs: number;
  /** Called when an error occurs, unless it repeats the previous one. */
  onProblem: (problem: string) => void;
}

export interface StateMirror {
  /** Stops mirroring. Two mirrors of one file must not overlap, because they share their copies. */
  stop(): Promise<void>;
  /**
   * Call this after the engine has exited. Reads both state files one last time. @returns the last state and its path
   */
  finish(): Promise<{ state: FoundState; path: string }>;
}

/** After uploading a state larger than this many bytes, the mirror pauses for as long as the upload took. */
const LARGE_STATE_BYTES = 1 << 20;

/** Starts mirroring a state file. */
export function mirrorState(options: StateMirrorOptions): StateMirror {
  const { file, erroredFile, kept, before, store, pollMs, onProblem } = options;
  let last = findInheritedVersion(options);
  let seen = '';
  const over = new AbortController();
  const pause = (ms: number): Promise<unknown> => sleepUnlessAborted(ms, over.signal);
  let lastProblem = '';

  /** Reads a state file. A state that is not allowed to replace the previous one is reported as torn. */
  async function readAndValidate(path: string): Promise<StateFile> {
    const found = await readStateFile(path);
    if (path !== erroredFile && isTiedInRecovery(found, options))
      return { kind: 'torn', problem: 'the server already has another state with its serial' };
    const refusal =
      found.kind === 'whole' ? validateStateUpdate(found.facts, last?.facts ?? before?.facts) : undefined;
    return refusal === undefined ? found : { kind: 'torn', problem: refusal.message };
  }

  /** Copies a file and reads the copy. A complete version replaces the kept file, unless it is unchanged. */
  async function copyAndRead(path: string): Promise<StateFile> {
    const copy = `${kept}.copy`;
    try {
      // Do not use copyFile: it loops forever on a pool thread if the engine truncates the file during the copy.
      await pipeline(createReadStream(path), createWriteStream(copy, { flush: true }));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return { kind: 'none' };
      throw error;
    }
    const found = await readAndValidate(copy);
    if (found.kind !== 'whole') return found;
    if (found.digest === (last ?? before)?.digest) return found;
    await rename(copy, kept);
    last = { digest: found.digest, facts: found.facts, isStored: false };
    return found;
  }

  async function poll(): Promise<void> {
    const now = await readFingerprint(file);
    if (now !== undefined && now !== seen) {
      const found = await copyAndRead(file);
      // A torn file is read again on the next poll.
      if (found.kind === 'whole') seen = now;
    }
    if (last === undefined || last.isStored) return;
    const started = Date.now();
    const content = last;
    // Until the upload succeeds, this may be the only complete copy, so it must survive a power loss.
    await syncFolder(dirname(kept));
    await store(kept, content.digest);
    content.isStored = true;
    if (content.facts.bytes > LARGE_STATE_BYTES) await pause(Date.now() - started);
  }

  const follow = (async () => {
    while (!over.signal.aborted) {
      await poll().catch((error: unknown) => {
        const problem = errorMessage(error);
        if (problem !== lastProblem) onProblem(problem);
        lastProblem = problem;
      });
      await pause(pollMs);
    }
  })();

  async function stop(): Promise<void> {
    over.abort();
    await follow;
  }

  return {
    stop,
    async finish() {
      await stop();
      await rm(`${kept}.copy`, { force: true }).catch((error: unknown) => onProblem(errorMessage(error)));
      // The files no longer change. Read them in place, because a full disk has no space for a copy.
      const found = await readAndValidate(file);
      const errored = await readAndValidate(erroredFile);
      // The fallback file wins a tie, because the engine writes it last and may not have raised the serial.
      if (errored.kind === 'whole' && (found.kind !== 'whole' || errored.facts.serial >= found.facts.serial))
        return { state: errored, path: erroredFile };
      if (found.kind === 'whole') return { state: found, path: file };
      if (found.kind === 'none' && last === undefined && before === undefined)
        return { state: found, path: file };
      const problem = found.kind === 'none' ? 'the file is missing' : found.problem;
      return {
        state: { kind: 'torn', problem, ...(last !== undefined && { last: factsOf(last) }) },
        path: kept,
      };
    },
  };
}

/** In a recovery, `before` may be this apply's own fallback file, which is newer than other states with its serial. */
function isTiedInRecovery(found: StateFile, { inherited, before }: StateMirrorOptions): boolean {
  if (inherited === undefined || found.kind !== 'whole') return false;
  return found.facts.serial === before?.facts.serial && found.digest !== before.digest;
}

function findInheritedVersion(options: StateMirrorOptions): StateVersion | undefined {
  const { inherited, before } = options;
  if (inherited?.kind !== 'whole' || inherited.digest === before?.digest) return undefined;
  const isSuperseded =
    validateStateUpdate(inherited.facts, before?.facts) !== undefined || isTiedInRecovery(inherited, options);
  return isSuperseded ? undefined : { ...factsOf(inherited), isStored: false };
}

type StateSummary = Pick<StateVersion, 'digest' | 'facts'>;
const factsOf = ({ digest, facts }: StateSummary): StateSummary => ({ digest, facts });

/** Returns a fingerprint that changes when the file is written, or undefined if the file does not exist. */
async function readFingerprint(path: string): Promise<string | undefined> {
  try {
    const { ino, size, mtimeNs, ctimeNs } = await stat(path, { bigint: true });
    return `${ino} ${size} ${mtimeNs} ${ctimeNs}`;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}
