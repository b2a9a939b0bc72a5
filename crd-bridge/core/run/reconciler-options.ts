import type { Runs } from '../../../temporal/runs.js';
import type { Cacheable } from '../../../kube/informer.js';
import type { Tracing } from '../../../runtime/tracing/tracing.js';
import type { RunKind } from '../kind.js';
import type { Log } from '../log.js';
import type { StartLimiter } from './start-limiter.js';
import type { TemporalIdentity } from '../temporal-identity.js';

export interface RunReconcilerTimeouts {
  /** A run that has sent no update for this long is described (default 30 s). */
  silenceMs: number;
  /** A run that has sent no update since its start is first described after this long (default 30 s). */
  firstDescribeMs: number;
  /** How long a deleted object waits for its run after the run has accepted the cancel (default 2 min). */
  deleteWaitMs: number;
}

export interface RunReconcilerOptions<T extends Cacheable> {
  kind: RunKind<T>;
  runs: Pick<Runs, 'describe' | 'signalCancel' | 'terminate' | 'readIdentity'>;
  /** The connected Temporal. It can change, so read it on every use. */
  temporal: TemporalIdentity;
  times: RunReconcilerTimeouts;
  log: Log;
  /** Default: none. */
  tracing?: Tracing;
  onStart: () => void;
  /** Limits the runs that are started but not yet picked up. It enqueues a waiting object when a slot is free. */
  limiter: StartLimiter;
  /**
   * Whether new work may start. While it may not, objects without a Drover run are skipped, because they may belong to
   * another controller. A caller that returns false must enqueue the objects again later.
   */
  canStart?: () => boolean;
  /** Whether this replica handles the object first (default: always). */
  isFirst?: (uid: string) => boolean;
  now?: () => number;
}
