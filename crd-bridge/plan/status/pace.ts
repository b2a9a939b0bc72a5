import { isTerminalExecution } from '../../../api/core/phase.js';
import type { Informer } from '../../../kube/informer.js';
import type { MirrorPace } from '../../../workflows/core/contract.js';
import type { CachedExecution } from '../types.js';

/** Maximum delay before a run's progress is written, regardless of the number of active runs. */
const MAX_DELAY_MS = 5_000;
/** Below this number of active runs, every change is mirrored immediately. */
const UNTHROTTLED_RUNS = 20;
/**
 * Up to this number of active runs, a run reports its first change almost immediately, because a user may be watching.
 */
const FEW_RUNS = 10;
/** A run that ends within this time needs no extra mirror step, and the delay is too short to notice. */
const FEW_RUNS_BEGIN_MS = 400;
/** With more runs, the minimum time before a workflow's first update. */
const BEGIN_MS = 1000;

/** Settings for throttling status updates. */
export interface PaceSettings {
  /** Target number of mirror steps per second across all runs. */
  stepsPerSecond: number;
}

/**
 * Computes how often runs may report progress, based on the number of active runs. One mirror step costs Temporal, the
 * bridge and the API server about 40 ms of CPU in total, which a burst of runs needs for its own work.
 */
export function createMirrorPace(
  executions: Pick<Informer<CachedExecution>, 'onChange'>,
  settings: PaceSettings,
): () => MirrorPace {
  const live = new Set<string>();
  executions.onChange(({ kind, object }) => {
    const uid = object.metadata.uid ?? '';
    // The first runs of a burst must know of those that queue behind them. A proposal may wait for hours.
    const isProposal = object.status?.approval !== undefined && object.status.temporal === undefined;
    const isLive = kind === 'set' && !isProposal && !isTerminalExecution(object.status?.phase);
    if (isLive) live.add(uid);
    else live.delete(uid);
  });
  return () => {
    const share = Math.max(0, live.size - UNTHROTTLED_RUNS) / settings.stepsPerSecond;
    const intervalMs = Math.min(Math.round(share * 1000), MAX_DELAY_MS);
    if (live.size <= FEW_RUNS) return { beginMs: FEW_RUNS_BEGIN_MS, intervalMs: 0 };
    return { beginMs: Math.min(BEGIN_MS + intervalMs, MAX_DELAY_MS), intervalMs };
  };
}
