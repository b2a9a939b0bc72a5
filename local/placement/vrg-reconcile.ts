import type { DelayTracker, SimAgentContext } from './agent.js';
import type { ClaimUsage } from './claims.js';
import { findSimCondition, type SimCondition, type SimVrg, type SimVrgStatus } from './kinds.js';

/** The result of reconciling a VRG: its conditions and the rest of its status. */
export interface VrgReconcileResult {
  conditions: Omit<SimCondition, 'lastTransitionTime' | 'observedGeneration'>[];
  status: Omit<SimVrgStatus, 'conditions' | 'observedGeneration' | 'lastUpdateTime'>;
  requeueMs: number;
}

export interface VrgReconcileContext {
  context: SimAgentContext;
  usage: ClaimUsage;
  delays: DelayTracker;
}

/** Whether the VRG's current status has a True condition of this type and reason. */
export const hasTrueCondition = (vrg: SimVrg, type: string, reason: string): boolean => {
  const condition = findSimCondition(vrg.status?.conditions, type);
  return condition?.status === 'True' && condition.reason === reason;
};
