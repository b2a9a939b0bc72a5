import type { Delays, Surroundings } from './agent.js';
import type { Usage } from './claims.js';
import { conditionOf, type Condition, type Vrg, type VrgStatus } from './kinds.js';

/** What a look at a VRG found: its conditions and the rest of its status. */
export interface Finding {
  conditions: Omit<Condition, 'lastTransitionTime' | 'observedGeneration'>[];
  status: Omit<VrgStatus, 'conditions' | 'observedGeneration' | 'lastUpdateTime'>;
  /** Milliseconds until the next look. */
  again: number;
}

/** What looks need beside the VRG. */
export interface Looking {
  at: Surroundings;
  usage: Usage;
  delays: Delays;
}

/** Whether a VRG said something of a type and reason before. */
export const saidBefore = (vrg: Vrg, type: string, reason: string): boolean => {
  const condition = conditionOf(vrg.status?.conditions, type);
  return condition?.status === 'True' && condition.reason === reason;
};
