/** Helpers shared by all demos. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { parseAllDocuments } from 'yaml';
import type { ObjectAddress } from '../api/core/console-path.js';
import { DR_KIND_NAMES } from '../api/plan/kind-names.js';
import { keyOf, type KubeClient } from '../kube/client.js';
import type { KubeObject } from '../kube/object.js';
import type { DataPaths } from '../local/data/paths.js';
import { packageRoot } from '../runtime/package-root.js';
import { pollUntil } from '../runtime/poll.js';
import { shippedPath } from '../runtime/shipped-path.js';
import type { Check } from './checks.js';

/** The clients and functions that a demo uses to run commands and report results. */
export interface DemoTools {
  kube: KubeClient;
  paths: DataPaths;
  /** Whether the environment stays up afterwards. */
  keep: boolean;
  /** Aborted by Ctrl-C and SIGTERM. */
  signal: AbortSignal;
  out: (line: string) => void;
  heading: (text: string) => void;
  report: (checks: Check[]) => void;
  /**
   * Runs a CLI command.
   * @throws Error if it exits with a different code
   */
  expectExit: (code: number, ...args: string[]) => Promise<void>;
}

/** Long enough for any demo step on a busy machine. */
const WAIT_TIMEOUT_MS = 120_000;

/** Applies the documents in a file under `examples/`, after passing its text through `edit`. */
export async function applyExample(
  { kube, out }: Pick<DemoTools, 'kube' | 'out'>,
  file: string,
  edit = (text: string): string => text,
): Promise<void> {
  const documents = parseAllDocuments(edit(await readFile(join(packageRoot(), 'examples', file), 'utf8')));
  for (const document of documents) {
    const object = document.toJS() as KubeObject;
    await kube.patch(keyOf(object), object, { kind: 'apply', force: true, fieldManager: 'demo' });
  }
  out(`  applied ${shippedPath(`examples/${file}`)} (${documents.length} objects)`);
}

/**
 * Polls until the value satisfies the predicate.
 * @throws Error on timeout, with the last value read
 */
export async function waitUntil<T>(
  what: string,
  read: () => Promise<T>,
  isDone: (value: T) => boolean,
): Promise<T> {
  const value = await pollUntil(read, isDone, { timeoutMs: WAIT_TIMEOUT_MS, everyMs: 200 });
  if (isDone(value)) return value;
  throw new Error(`timed out waiting for ${what}; last seen: ${JSON.stringify(value).slice(0, 500)}`);
}

/** Builds a check result. A failed check includes the value that was found. */
export const buildCheck = (what: string, passed: boolean, found: unknown): Check => ({
  what,
  ok: passed,
  ...(!passed && { problem: `found ${JSON.stringify(found) ?? 'nothing'}` }),
});

export const checkEqual = (what: string, found: unknown, wanted: unknown): Check =>
  buildCheck(what, isDeepStrictEqual(found, wanted), found);

/** Identifies an execution, for a link to its page in the console. */
export const executionAddress = (namespace: string, name: string): ObjectAddress => ({
  ...DR_KIND_NAMES.DRPlanExecution,
  namespace,
  name,
});
