/** The console's pages import this file. */

interface LastRun {
  operationType?: string | undefined;
  phase?: string | undefined;
  /** The status of the condition, if it is known. */
  fullyReverted?: string | undefined;
}

/** Names the state in which an execution has left its plan, unless it has succeeded in full or is still running. */
export function describeLastRun({
  operationType,
  phase,
  fullyReverted,
}: LastRun): { headline: string; tone: 'warning' | 'failure' } | undefined {
  const hasStopped = phase === 'Failed' || phase === 'Cancelled';
  if (operationType === 'Revert') {
    if (hasStopped) return { headline: 'Half reverted', tone: 'failure' };
    return phase === 'Succeeded' && fullyReverted === 'False'
      ? { headline: 'Partly reverted', tone: 'warning' }
      : undefined;
  }
  if (!hasStopped) return undefined;
  return { headline: phase === 'Failed' ? 'Last run failed' : 'Last run cancelled', tone: 'warning' };
}
