import { Context } from '@temporalio/activity';
import type { AttemptDeps } from './prepare.js';
import { createRetryFailure } from './series.js';

const RETRY_MS = 500;

/**
 * Shows a run that a worker is alive and reaches the management cluster, without which it can end no action. With a
 * heartbeat timeout, it sends heartbeats until that ends or it is cancelled. Without one, it returns at once. It changes
 * nothing, so it needs no seal.
 */
export async function sendSiteHeartbeats({
  slots,
  probeManagement,
}: Pick<AttemptDeps, 'slots' | 'probeManagement'>): Promise<{ attempts: number }> {
  const context = Context.current();
  const { heartbeatTimeoutMs = 0, attempt: attempts } = context.info;
  const isCutOff = async (): Promise<boolean> => (await probeManagement?.()) === true;
  if (heartbeatTimeoutMs === 0) {
    if (await isCutOff())
      throw createRetryFailure('ManagementUnreachable', 'the management cluster does not answer', RETRY_MS);
    return { attempts };
  }
  const endExemption = slots?.exempt('');
  const timer = setInterval(() => context.heartbeat(), heartbeatTimeoutMs / 4);
  do await context.sleep(heartbeatTimeoutMs / 2).catch(() => undefined);
  while (!context.cancellationSignal.aborted && !(await isCutOff()));
  clearInterval(timer);
  endExemption?.();
  return { attempts };
}
