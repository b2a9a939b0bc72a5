import { Context } from '@temporalio/activity';
import type { SlotExemptions } from '../../core/slots.js';

/**
 * Shows a run that a worker of its site is alive. With a heartbeat timeout, it sends heartbeats until it is cancelled.
 * Without one, it returns at once. It reads and changes nothing, so it needs no seal.
 */
export async function sendSiteHeartbeats(slots: SlotExemptions | undefined): Promise<void> {
  const context = Context.current();
  const { heartbeatTimeoutMs = 0 } = context.info;
  if (heartbeatTimeoutMs === 0) return;
  const endExemption = slots?.exempt('');
  const timer = setInterval(() => context.heartbeat(), heartbeatTimeoutMs / 4);
  await context.cancelled.catch(() => undefined);
  clearInterval(timer);
  endExemption?.();
}
