/** Generates a session's fault schedule from a seed. */
import { boundaryNames, TARGET_PROCESSES } from './boundaries.js';
import type { Boundary, TargetProcess, BoundarySide } from './boundaries.js';
import type { FaultFilter } from './options.js';
import { EXTERNAL_OPERATIONS } from './external-operations.js';
import type { ExternalOperation } from './external-operations.js';
import type { Random } from './random.js';
import type { WatchFault } from './watch-faults.js';

/** What a fault does at its boundary. */
export type FaultAction =
  | { kind: 'kill'; role: TargetProcess }
  | { kind: 'term'; role: 'bridge' | 'worker' }
  | { kind: 'pause'; role: TargetProcess; ms: number }
  /** The sender gets an error response. */
  | { kind: 'answer'; status: number }
  /** The connection is cut or half closed before the response. */
  | { kind: 'cut' }
  | { kind: 'half-close' }
  /** The request is delayed. A delay longer than the sender's timeout has the effect of a lost request. */
  | { kind: 'delay'; ms: number }
  /** A bridge is frozen during a write, which arrives when it resumes, long after other writes. */
  | { kind: 'stale'; ms: number }
  /** The clock of bridges or workers jumps. */
  | { kind: 'clock'; role: 'bridge' | 'worker'; ms: number }
  /** The disk of etcd and Temporal is full. */
  | { kind: 'disk'; ms: number }
  | { kind: 'watch'; fault: WatchFault }
  /** An error burst: a fraction of all requests from bridges and workers fails for `ms` milliseconds. */
  | { kind: 'weather'; status: number | 'cut'; ms: number }
  /** Temporal is unreachable for `ms` milliseconds. */
  | { kind: 'unreachable'; ms: number }
  /** The run is terminated, reset or cancelled directly in Temporal. */
  | { kind: 'outside'; operation: ExternalOperation };

export interface ScheduledFault {
  boundary: Boundary;
  side: BoundarySide;
  action: FaultAction;
  /** The number of matching requests to let pass first. */
  skip: number;
}

/** The boundaries that are requests to the API server. */
const KUBE_BOUNDARIES: readonly Boundary[] = [
  'stamp',
  'snapshot',
  'lock',
  'start-recorded',
  'capture',
  'effect-job',
  'effect-object',
  'status-write',
  'plan-end',
  'run-end',
  'finalizer',
];
/** The boundaries at which a run and its stage are certain to be running. */
const MID_RUN_BOUNDARIES: readonly Boundary[] = ['activity-start', 'activity-completion', 'effect-http'];

const sidesOf = (boundary: Boundary): readonly BoundarySide[] =>
  boundary === 'activity-start' ? ['before'] : ['before', 'after'];

/** Every combination of boundary and process. */
export const listKillCombinations = (): { boundary: Boundary; role: TargetProcess }[] =>
  boundaryNames.flatMap((boundary) => TARGET_PROCESSES.map((role) => ({ boundary, role })));

/** Whether a session has enough faults that it must cover every combination. */
export const isLongSession = ({ count, only }: Pick<ScheduleOptions, 'count' | 'only'>): boolean =>
  only === undefined && count >= listKillCombinations().length * 1.3;

export function formatFaultAction(action: FaultAction): string {
  switch (action.kind) {
    case 'kill':
      return `kill -9 ${action.role}`;
    case 'term':
      return `SIGTERM ${action.role}`;
    case 'pause':
      return `SIGSTOP ${action.role}`;
    case 'answer':
      return `response ${action.status}`;
    case 'cut':
      return 'connection cut';
    case 'half-close':
      return 'connection half closed';
    case 'delay':
      return `delay ${action.ms / 1000} s`;
    case 'stale':
      return 'stale write of a bridge';
    case 'clock':
      return `clock of ${action.role} ${action.ms < 0 ? 'back' : 'forward'}`;
    case 'disk':
      return 'disk full';
    case 'watch':
      return `watch: ${action.fault.kind}`;
    case 'weather':
      return `burst of ${action.status === 'cut' ? 'cuts' : action.status}`;
    case 'unreachable':
      return 'Temporal unreachable';
    case 'outside':
      return `external: ${action.operation}`;
  }
}

export interface ScheduleOptions {
  random: Random;
  /** The number of faults. */
  count: number;
  only?: FaultFilter | undefined;
  /** How long a paused process stays paused, in milliseconds. */
  pauseMs: number;
  /** Whether the disk can be filled. */
  disk: boolean;
}

/** Generates the faults of a session, in order of priority. */
export function buildFaultSchedule({
  random,
  count,
  only,
  pauseMs,
  disk,
}: ScheduleOptions): ScheduledFault[] {
  const skip = (): number => random.int(3);
  const kill = (boundary: Boundary, role: TargetProcess, side?: BoundarySide): ScheduledFault => ({
    boundary,
    side: side ?? random.pick(sidesOf(boundary)),
    action: { kind: 'kill', role },
    skip: skip(),
  });
  const at = (boundary: Boundary, action: FaultAction): ScheduledFault => ({
    boundary,
    side: random.pick(sidesOf(boundary)),
    action,
    skip: skip(),
  });
  const external = (operation: ExternalOperation): ScheduledFault => ({
    ...at(random.pick(MID_RUN_BOUNDARIES), { kind: 'outside', operation }),
    // Its scenario exists only for this fault.
    skip: 0,
  });
  if (only !== undefined && 'act' in only) {
    return Array.from({ length: count }, () => external(only.act));
  }
  if (only !== undefined) {
    return Array.from({ length: count }, (_, index) =>
      kill(only.boundary, only.role, sidesOf(only.boundary)[index % sidesOf(only.boundary).length]),
    );
  }
  const otherFault = (): ScheduledFault => {
    const buildFault = random.pick<() => ScheduledFault>([
      () => anywhere({ kind: 'term', role: random.pick(['bridge', 'worker']) }),
      () => anywhere({ kind: 'pause', role: random.pick(TARGET_PROCESSES), ms: pauseMs }),
      () => at(random.pick(KUBE_BOUNDARIES), { kind: 'answer', status: random.pick([429, 500, 503, 504]) }),
      () => at(random.pick(KUBE_BOUNDARIES), { kind: 'cut' }),
      () => at(random.pick(TEMPORAL_BOUNDARIES), { kind: 'answer', status: 503 }),
      () => at(random.pick(TEMPORAL_BOUNDARIES), { kind: 'cut' }),
      () => at('effect-http', { kind: random.pick(['cut', 'half-close'] as const) }),
      () => at(random.pick([...KUBE_BOUNDARIES, ...TEMPORAL_BOUNDARIES]), { kind: 'half-close' }),
      () => anywhere({ kind: 'delay', ms: random.pick([2000, 35_000]) }),
      () => ({
        boundary: random.pick<Boundary>(['status-write', 'lock', 'plan-end', 'run-end', 'start-recorded']),
        side: 'before',
        action: { kind: 'stale', ms: pauseMs * 2 },
        skip: skip(),
      }),
      () =>
        anywhere({
          kind: 'clock',
          role: random.pick(['bridge', 'worker'] as const),
          ms: random.pick([-60_000, 60_000]),
        }),
      ...(disk ? [() => anywhere({ kind: 'disk', ms: 5000 })] : []),
      () =>
        anywhere({
          kind: 'watch',
          fault: random.pick<WatchFault>([
            { kind: 'drop' },
            { kind: 'lose' },
            { kind: 'swallow' },
            { kind: 'expire' },
            { kind: 'lag', ms: 2000 },
          ]),
        }),
      () => anywhere({ kind: 'weather', status: random.pick([429, 500, 503, 'cut']), ms: 3000 }),
      () => anywhere({ kind: 'unreachable', ms: 4000 }),
      () => external(random.pick(EXTERNAL_OPERATIONS)),
    ]);
    return buildFault();
  };
  const anywhere = (action: FaultAction): ScheduledFault => at(random.pick(boundaryNames), action);

  const kills = random.shuffle(listKillCombinations()).map(({ boundary, role }) => kill(boundary, role));
  if (isLongSession({ count, only })) {
    // A crash leaves the most to repair after a request took effect and before its sender knows.
    for (const fault of kills) fault.side = sidesOf(fault.boundary).at(-1) ?? fault.side;
    kills.push(...EXTERNAL_OPERATIONS.map(external));
  }
  const rest = Math.max(0, count - kills.length);
  // Every combination comes first. The remaining count goes to their other sides and to the other faults.
  const second = random
    .shuffle(kills)
    .slice(0, Math.floor(rest / 3))
    .map(({ boundary, side, action, skip: first }): ScheduledFault => ({
      boundary,
      side: sidesOf(boundary).find((other) => other !== side) ?? side,
      action,
      skip: action.kind === 'outside' ? first : skip(),
    }));
  if (!isLongSession({ count, only })) {
    // In a short session, half of the faults are kills and half are other faults.
    const killCount = Math.round(count * 0.5);
    return random.shuffle([
      ...kills.slice(0, killCount),
      ...Array.from({ length: count - killCount }, otherFault),
    ]);
  }
  return random.shuffle([...kills, ...second, ...Array.from({ length: rest - second.length }, otherFault)]);
}

const TEMPORAL_BOUNDARIES: readonly Boundary[] = [
  'start',
  'workflow-task',
  'activity-completion',
  'mirror-step',
  'cancel',
];
