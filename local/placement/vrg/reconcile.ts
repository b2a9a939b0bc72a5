import type { DelayTracker, SimAgentContext } from '../agent.js';
import type { ClaimUsage } from '../claims.js';
import { findSimCondition, type SimCondition, type SimVrg, type SimVrgStatus } from '../kinds.js';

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
  /** By storage class: whether it uses VolSync, and until when that is assumed. */
  classes: Map<string, { isVolSync: boolean; until: number }>;
}

const UNIT_MS: Record<string, number> = { m: 60_000, h: 3_600_000, d: 86_400_000 };

/** Converts an interval such as `5m` to milliseconds. */
export const parseInterval = (text = '5m'): number =>
  Number.parseInt(text, 10) * (UNIT_MS[text.at(-1) ?? 'm'] ?? 60_000);

/** Whether the VRG's current status has a True condition of this type and reason. */
export const hasTrueCondition = (vrg: SimVrg, type: string, reason: string): boolean => {
  const condition = findSimCondition(vrg.status?.conditions, type);
  return condition?.status === 'True' && condition.reason === reason;
};

/** Ramen retries a VRG after a second, and doubles that up to a minute (volumereplicationgroup_controller.go). */
export function retryDelayOf({ context, delays }: VrgReconcileContext, { metadata }: SimVrg): number {
  const firstMs = Math.max(1000 * context.settings.now.timeScale, 50);
  const maxMs = 60 * firstMs;
  return Math.max(firstMs, maxMs - delays.remainingMs(`retry/${metadata.uid}/${metadata.generation}`, maxMs));
}
