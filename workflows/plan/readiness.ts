import { proxyActivities, workflowInfo } from '@temporalio/workflow';
import type { ReadinessActivities, ReadinessInput, ReadinessResult } from './contract/readiness.js';
import { preflightActivityOptions } from './preflight.js';

/** Runs the preflight of a plan for the bridge (O5.5). It does not read its input, which only the activity can verify. */
export function drReadiness(input: ReadinessInput): Promise<ReadinessResult> {
  const options = preflightActivityOptions(workflowInfo().taskQueue);
  return proxyActivities<ReadinessActivities>(options).checkReadiness(input);
}
