/** The faults that are injected into a process. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { OperatorTestEnvironment } from '../../../scripts/task-flow/test-environment.js';

export const FLOW_VICTIMS = [
  'operatorWorker',
  'operatorBridge',
  'temporal',
  'oceanbase',
  'apiserver',
  'etcd',
] as const;

export interface ProcessFault {
  signal: 'SIGKILL' | 'SIGSTOP';
  victim: (typeof FLOW_VICTIMS)[number];
}

/** Longer than Temporal's heartbeat timeout. */
const FREEZE_MS = 10_000;

/** The sequence kills each component, then freezes each component, and repeats. */
export const nthProcessFault = (number: number): ProcessFault => ({
  signal: Math.floor(number / FLOW_VICTIMS.length) % 2 === 0 ? 'SIGKILL' : 'SIGSTOP',
  victim: FLOW_VICTIMS[number % FLOW_VICTIMS.length] ?? 'operatorWorker',
});

/**
 * Kills or freezes a process, then brings it back.
 *
 * @param meanwhile called as soon as the process is down
 */
export async function injectProcessFault(
  environment: OperatorTestEnvironment,
  { signal, victim }: ProcessFault,
  meanwhile: () => unknown,
): Promise<void> {
  const pid = await environment.pidOf(victim);
  if (signal === 'SIGKILL') await environment.kill(victim);
  else process.kill(pid, signal);
  await meanwhile();
  if (signal === 'SIGSTOP') {
    await sleep(FREEZE_MS);
    process.kill(pid, 'SIGCONT');
  }
  await environment.restartDead();
}
