/**
 * An exclusive lock on a folder. Locks are numbered files, and the highest number wins. A process that finds the holder
 * dead creates the next file, which only one process can do. A holder on this machine is dead if its process does not
 * exist. Any other holder counts as alive as long as it sends a heartbeat every second.
 */
import { readFile, readdir, readlink, rm, stat, utimes } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ignoreEnoent } from '../../../../runtime/missing-file.js';
import { writeOnce } from '../../../../runtime/terraform/durable-files.js';
import { bootId, hasStartTime, processStart } from '../../../../runtime/process-identity.js';

/** Another process holds the folder's lock. */
export class FolderTaken extends Error {
  override readonly name = 'FolderTaken';
}

/** A folder lock that this process holds. */
export interface FolderLock {
  /** Rejects when another process takes over the folder. Nothing may be written after that. */
  lost: Promise<never>;
  isLost(): boolean;
  release(): Promise<void>;
}

/** Times in milliseconds. */
export interface FolderLockTimes {
  /** The heartbeat interval. */
  beat: number;
  /** A holder whose process is not visible counts as dead after this long without a heartbeat. */
  silence: number;
}

const LOCK_TIMES: FolderLockTimes = { beat: 1000, silence: 15_000 };

interface Holder {
  host: string;
  bootId: string;
  /** The PID namespace. Containers on one machine each have their own. */
  pids: string;
  pid: number;
  startTime: string;
}

const NAME = /^hold-(\d+)$/;
const lockFileName = (n: number): string => `hold-${n}`;

/**
 * Locks an existing folder.
 *
 * @throws FolderTaken, which names the holder
 */
export async function lockFolder(folder: string, times: FolderLockTimes = LOCK_TIMES): Promise<FolderLock> {
  const own: Holder = {
    host: hostname(),
    bootId: await bootId(),
    pids: await pidNamespace(),
    pid: process.pid,
    startTime: (await processStart(process.pid)) ?? '',
  };
  for (;;) {
    const last = await highestLockNumber(folder);
    if (last > 0) {
      const holder = await readHolder(join(folder, lockFileName(last)));
      if (holder !== undefined && (await isAlive(join(folder, lockFileName(last)), holder, { own, times })))
        throw new FolderTaken(
          `${folder} is in use by process ${holder.pid} on ${holder.host}; only one server at a time can use a store directory`,
        );
    }
    const mine = last + 1;
    if (!(await writeOnce(join(folder, lockFileName(mine)), JSON.stringify(own)))) continue;
    // Another process may have created a higher number in the meantime, in which case this lock is void.
    if ((await highestLockNumber(folder)) !== mine) continue;
    for (let old = last; old > 0 && old > last - 3; old -= 1)
      await rm(join(folder, lockFileName(old)), { force: true });
    return maintainLock(folder, mine, times);
  }
}

function maintainLock(folder: string, mine: number, { beat }: FolderLockTimes): FolderLock {
  const path = join(folder, lockFileName(mine));
  let isLost = false;
  let reject: (error: Error) => void = () => undefined;
  const lost = new Promise<never>((_, fail) => {
    reject = fail;
  });
  lost.catch(() => undefined);
  const timer = setInterval(() => {
    const now = new Date();
    Promise.all([utimes(path, now, now), highestLockNumber(folder)])
      .then(([, last]) => last === mine)
      // A temporary disk error does not mean that another process has the lock.
      .catch((error: NodeJS.ErrnoException) => error.code !== 'ENOENT')
      .then((isMine) => {
        if (isMine || isLost) return;
        isLost = true;
        clearInterval(timer);
        reject(
          new FolderTaken(
            `${folder} was taken over by another process, because this one appeared to be dead`,
          ),
        );
      }, reject);
  }, beat);
  timer.unref();
  return {
    lost,
    isLost: () => isLost,
    async release() {
      clearInterval(timer);
      if (!isLost) await rm(path, { force: true });
    },
  };
}

async function highestLockNumber(folder: string): Promise<number> {
  const numbers = (await readdir(folder)).map((name) => Number(NAME.exec(name)?.[1] ?? 0));
  return Math.max(0, ...numbers);
}

async function readHolder(path: string): Promise<Holder | undefined> {
  // The file is missing if the lock was just released or taken over.
  const text = await readFile(path, 'utf8').catch(ignoreEnoent);
  return text === undefined ? undefined : (JSON.parse(text) as Holder);
}

async function isAlive(
  path: string,
  holder: Holder,
  { own, times }: { own: Holder; times: FolderLockTimes },
): Promise<boolean> {
  const isVisible = holder.bootId === own.bootId && holder.pids === own.pids;
  if (isVisible) return hasStartTime(holder.pid, holder.startTime);
  // Use only this machine's clock, because the holder's may be wrong.
  const began = Date.now();
  const first = await readHeartbeat(path);
  while (Date.now() - began < times.silence) {
    await sleep(times.beat / 2);
    const now = await readHeartbeat(path);
    if (now === undefined) return false;
    if (now !== first) return true;
  }
  return false;
}

const readHeartbeat = (path: string): Promise<number | undefined> =>
  stat(path).then(
    ({ mtimeMs }) => mtimeMs,
    () => undefined,
  );

const pidNamespace = (): Promise<string> => readlink('/proc/self/ns/pid').catch(() => '');
