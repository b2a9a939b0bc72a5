import type { Delays, Surroundings } from './agent.js';
import type { Usage } from './claims.js';
import { conditionOf, type Condition, type Vrg, type VrgStatus } from './kinds.js';

/** The result of reconciling a VRG: its conditions and the rest of its status. */
export interface Finding {
  conditions: Omit<Condition, 'lastTransitionTime' | 'observedGeneration'>[];
  status: Omit<VrgStatus, 'conditions' | 'observedGeneration' | 'lastUpdateTime'>;
  again: number;
}

export interface Looking {
  at: Surroundings;
  usage: Usage;
  delays: Delays;
}

/** Whether the VRG's current status has a True condition of this type and reason. */
export const saidBefore = (vrg: Vrg, type: string, reason: string): boolean => {
  const condition = conditionOf(vrg.status?.conditions, type);
  return condition?.status === 'True' && condition.reason === reason;
};
