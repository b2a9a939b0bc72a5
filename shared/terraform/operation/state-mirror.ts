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
import type { StateFacts } from '../../../api/terraform/state/state.js';
import { ignoreEnoent } from '../../../runtime/missing-file.js';
import { sleepUnlessAborted } from '../../../runtime/poll.js';
import { syncFolder } from '../../../runtime/terraform/durable-files.js';
import { readStateFile, type StateFile } from './state-file.js';
import { chooseState, type KnownState } from './choose-state.js';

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
  const { file, erroredFile, kept, inherited, store, pollMs, onProblem } = options;
  const before: KnownState | undefined = options.before && {
    ...options.before,
    mayBeFallback: inherited !== undefined,
  };
  let last: StateVersion | undefined;
  const findNewVersion = (path: string, found: StateFile): StateVersion | undefined => {
    const chosen = chooseState(last ?? before, [{ role: 'copy', path, file: found }]);
    const isNew = chosen.kind === 'chosen' && chosen.file.digest !== (last ?? before)?.digest;
    return isNew ? { ...factsOf(chosen.file), isStored: false } : undefined;
  };
  last = inherited && findNewVersion(kept, inherited);
  let seen = '';
  const over = new AbortController();
  const pause = (ms: number): Promise<unknown> => sleepUnlessAborted(ms, over.signal);
  let lastProblem = '';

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
    const found = await readStateFile(copy);
    const version = findNewVersion(copy, found);
    if (version === undefined) return found;
    await rename(copy, kept);
    last = version;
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
      const chosen = chooseState(last ?? before, [
        { role: 'main', path: file, file: await readStateFile(file) },
        { role: 'fallback', path: erroredFile, file: await readStateFile(erroredFile) },
      ]);
      if (chosen.kind === 'chosen') return { state: chosen.file, path: chosen.path };
      if (chosen.problem === undefined && (last ?? before) === undefined)
        return { state: { kind: 'none' }, path: file };
      const { problem = 'the file is missing' } = chosen;
      return {
        state: { kind: 'torn', problem, ...(last !== undefined && { last: factsOf(last) }) },
        path: kept,
      };
    },
  };
}

type StateSummary = Pick<StateVersion, 'digest' | 'facts'>;
const factsOf = ({ digest, facts }: StateSummary): StateSummary => ({ digest, facts });

/** Returns a fingerprint that changes when the file is written, or undefined if the file does not exist. */
async function readFingerprint(path: string): Promise<string | undefined> {
  const found = await stat(path, { bigint: true }).catch(ignoreEnoent);
  return found && `${found.ino} ${found.size} ${found.mtimeNs} ${found.ctimeNs}`;
}
