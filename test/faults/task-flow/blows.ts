/** The faults that are injected into a process. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Stand } from '../../../scripts/task-flow/stand.js';

export const VICTIMS = [
  'operatorWorker',
  'operatorBridge',
  'temporal',
  'oceanbase',
  'apiserver',
  'etcd',
] as const;

export interface Blow {
  signal: 'SIGKILL' | 'SIGSTOP';
  victim: (typeof VICTIMS)[number];
}

/** Longer than Temporal's heartbeat timeout. */
const FREEZE_MS = 10_000;

/** The sequence kills each component, then freezes each component, and repeats. */
export const blowNumber = (number: number): Blow => ({
  signal: Math.floor(number / VICTIMS.length) % 2 === 0 ? 'SIGKILL' : 'SIGSTOP',
  victim: VICTIMS[number % VICTIMS.length] ?? 'operatorWorker',
});

/**
 * Kills or freezes a process, then brings it back.
 *
 * @param meanwhile called as soon as the process is down
 */
export async function deal(stand: Stand, { signal, victim }: Blow, meanwhile: () => unknown): Promise<void> {
  const pid = await stand.pidOf(victim);
  if (signal === 'SIGKILL') await stand.kill(victim);
  else process.kill(pid, signal);
  await meanwhile();
  if (signal === 'SIGSTOP') {
    await sleep(FREEZE_MS);
    process.kill(pid, 'SIGCONT');
  }
  await stand.revive();
}
