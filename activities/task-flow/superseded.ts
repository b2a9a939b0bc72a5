/** Ends a run whose lock another run has taken (F8.9). */
import { getSupersedingRun } from '../../api/task-flow/annotations.js';
import type { ReadContext, Step } from '../../api/task-flow/context.js';
import { isFinalRunStatus, type Definition } from '../../api/task-flow/definition.js';
import { transient } from '../../api/task-flow/outcomes.js';
import type { FlowReply, WorkerRequest } from '../../workflows/task-flow/contract.js';
import { truncateFlowMessage } from './errors.js';

/** Reads the run again, because an attempt can take minutes to reach its side effect. */
export async function assertNotSuperseded({ kind }: Definition, { get, name }: ReadContext): Promise<void> {
  const run = await get(kind, name);
  if (run !== undefined && getSupersedingRun(kind, run) !== undefined)
    throw transient('another run has superseded this one');
}

/** Returns the reply that ends a superseded run, in place of any request that would advance it. */
export function findSupersededReply(
  definition: Definition,
  step: Step,
  { op }: WorkerRequest,
): FlowReply | undefined {
  const { kind, run } = definition;
  const by = getSupersedingRun(kind, step.object);
  if (run === undefined || by === undefined || isFinalRunStatus(definition, step.status)) return undefined;
  if (op === 'open' || op === 'observe' || op === 'settle') return undefined;
  const parts = [`${by.kind} "${by.name}" has taken over`, run.onSuperseded?.(step)];
  const message = truncateFlowMessage(parts.filter(Boolean).join('; '));
  // The workflow accepts this outcome from every call that advances a run.
  return { kind: 'goTo', status: run.failed, why: { reason: 'Superseded', message } };
}
