/** What the demos of all systems work with. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseAllDocuments } from 'yaml';
import { keyOf, type KubeClient } from '../kube/client.js';
import type { KubeObject } from '../kube/object.js';
import type { DataPaths } from '../local/paths.js';
import { packageRoot } from '../runtime/package-root.js';
import { shippedPath } from '../runtime/shipped-path.js';
import type { Check } from './checks.js';

/** What a demo uses to act and to report. */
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
  /** Runs the command line. @throws Error unless it ends with the code */
  mustEnd: (code: number, ...args: string[]) => Promise<void>;
}

/** As long as anything of a demo takes on a busy machine. */
const PATIENCE_MS = 120_000;

/** Applies the documents of a file below `examples/`, after `edit` has had its text. */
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

/** Reads again and again. @throws Error with what was seen last */
export async function until<T>(
  what: string,
  read: () => Promise<T>,
  isThere: (value: T) => boolean,
): Promise<T> {
  const deadline = Date.now() + PATIENCE_MS;
  for (;;) {
    const value = await read();
    if (isThere(value)) return value;
    if (Date.now() > deadline)
      throw new Error(`waited for ${what} in vain; last seen: ${JSON.stringify(value).slice(0, 500)}`);
    await sleep(200);
  }
}

/** Something that is as it should be, or not. */
export const check = (what: string, isSo: boolean, found: unknown): Check => ({
  what,
  ok: isSo,
  ...(!isSo && { problem: `found ${JSON.stringify(found) ?? 'nothing'}` }),
});
