import { setTimeout as sleep } from 'node:timers/promises';
import { hasStartTime } from '../../../runtime/process-identity.js';
import { listSessionProcesses, signalAll } from './process-session.js';
import type { Interruption } from './interruption.js';

/** How often to check whether the engine is still running. */
const POLL_MS = 200;

/** An engine whose runner is dead. */
export interface OrphanedEngine {
  /**
   * The engine's process. Undefined if the runner died before recording it, in which case every process in the runner's
   * session counts.
   */
  engine: { pid: number; startTime: string } | undefined;
  /** The session leader, which is the dead runner's PID. */
  leader: number;
  interruption: Interruption;
  /** The runner has already sent its one SIGINT, or was about to. */
  wasInterrupted: boolean;
  /** Records the interrupt before SIGINT is sent. @returns false if another process has already recorded one */
  noteInterrupt: () => Promise<boolean>;
  /** The delay from the interrupt to the kill if the kill order has none, in milliseconds. */
  killAfterMs: number;
}

/** Waits for an orphaned engine to exit. Forwards an interrupt once, and a kill order (T7.7). */
export async function waitForOrphanedEngine(options: OrphanedEngine): Promise<void> {
  const { engine, leader, interruption, wasInterrupted, noteInterrupt, killAfterMs } = options;
  let interruptedAt: number | undefined;
  for (;;) {
    const processes = await findLiveProcesses(engine, leader);
    if (processes.length === 0) return;
    if (interruption.cause() !== undefined && interruptedAt === undefined) {
      interruptedAt = Date.now();
      // On a full disk, an engine that goes on would create resources that nothing records.
      if (!wasInterrupted && (await noteInterrupt().catch(() => true))) signalAll(processes, 'SIGINT');
    }
    const order = interruption.killOrder();
    const isDue =
      interruptedAt !== undefined && Date.now() >= interruptedAt + (order?.afterMs ?? killAfterMs);
    if (isDue && order !== undefined) signalAll(processes, 'SIGKILL');
    await sleep(POLL_MS);
  }
}

async function findLiveProcesses(engine: OrphanedEngine['engine'], leader: number): Promise<number[]> {
  if (engine === undefined) return listSessionProcesses(leader);
  return (await hasStartTime(engine.pid, engine.startTime)) ? [engine.pid] : [];
}
