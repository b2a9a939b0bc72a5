import { randomUUID } from 'node:crypto';
import { link, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ignoreEnoent } from './missing-file.js';
import { hasIdentity, processIdentity } from './process-identity.js';

const TAKEOVER_TIMEOUT_MS = 30_000;

export class LockHeld extends Error {}

/** How to wait for a lock that another process holds. */
export interface LockOptions {
  /** Timeout in milliseconds. The error names the holder's PID. */
  timeoutMs: number;
  /** Called once if another process holds the lock. */
  onWait?: (holderPid: number) => void;
}

/**
 * Runs `work` while holding the lock file `path`. Takes over the lock of a process that has exited. Works only on a
 * single machine, because it checks PIDs.
 *
 * @throws LockHeld if another live process still holds the lock after `timeoutMs`.
 */
export async function withLock<T>(path: string, options: LockOptions, work: () => Promise<T>): Promise<T> {
  await mkdir(dirname(path), { recursive: true });
  const own = JSON.stringify({
    pid: process.pid,
    identity: await processIdentity(process.pid),
    token: randomUUID(),
  });
  const deadline = Date.now() + options.timeoutMs;
  let notified = false;
  while (!(await tryAcquire(path, own))) {
    const held = await read(path);
    if (held === undefined) continue;
    const holder = parseHolder(held);
    if (holder === undefined || !(await hasIdentity(holder.pid, holder.identity))) {
      await removeStale(path, held);
      continue;
    }
    if (!notified) options.onWait?.(holder.pid);
    notified = true;
    if (Date.now() >= deadline) {
      throw new LockHeld(
        `${path} is held by process ${holder.pid}, still alive after ${Math.round(options.timeoutMs / 1000)} s; ` +
          `wait for it to finish or stop it, then try again`,
      );
    }
    await sleep(100);
  }
  try {
    return await work();
  } finally {
    // Release the lock even if it cannot be read, because other processes take over only from a dead holder.
    if ((await read(path).catch(() => own)) === own) await rm(path, { force: true });
  }
}

// Writes to a temporary name first, so that a lock file is never seen half-written.
async function tryAcquire(path: string, content: string): Promise<boolean> {
  const draft = `${path}.${randomUUID()}`;
  try {
    await writeFile(draft, content, { mode: 0o600 });
    await link(draft, path);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
  } finally {
    await rm(draft, { force: true });
  }
}

/** Takes a lock of its own, or a slow process could remove the lock that a faster one has just acquired. */
async function removeStale(path: string, seen: string): Promise<void> {
  await withLock(`${path}.takeover`, { timeoutMs: TAKEOVER_TIMEOUT_MS }, async () => {
    if ((await read(path)) === seen) await rm(path, { force: true });
  });
}

async function read(path: string): Promise<string | undefined> {
  return readFile(path, 'utf8').catch(ignoreEnoent);
}

function parseHolder(text: string): { pid: number; identity: string } | undefined {
  try {
    const value = JSON.parse(text) as { pid?: unknown; identity?: unknown };
    return typeof value.pid === 'number' && typeof value.identity === 'string'
      ? { pid: value.pid, identity: value.identity }
      : undefined;
  } catch {
    return undefined;
  }
}
