/** Generates a session's fault schedule from a seed. */
import { boundaryNames, ROLES } from './boundaries.js';
import type { Boundary, Role, Side } from './boundaries.js';
import type { Only } from './options.js';
import { OUTSIDE_ACTS } from './outside.js';
import type { OutsideAct } from './outside.js';
import type { Random } from './random.js';
import type { WatchFault } from './watch-faults.js';

/** What a fault does at its boundary. */
export type Strike =
  | { kind: 'kill'; role: Role }
  | { kind: 'term'; role: 'bridge' | 'worker' }
  | { kind: 'pause'; role: Role; ms: number }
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
  | { kind: 'outside'; act: OutsideAct };

export interface Fault {
  boundary: Boundary;
  side: Side;
  strike: Strike;
  /** The number of matching requests to let pass first. */
  skip: number;
}

/** The boundaries that are requests to the API server. */
const KUBE: readonly Boundary[] = [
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
const INSIDE: readonly Boundary[] = ['activity-start', 'activity-completion', 'effect-http'];

const sidesOf = (boundary: Boundary): readonly Side[] =>
  boundary === 'activity-start' ? ['before'] : ['before', 'after'];

/** Every combination of boundary and process. */
export const cells = (): { boundary: Boundary; role: Role }[] =>
  boundaryNames.flatMap((boundary) => ROLES.map((role) => ({ boundary, role })));

/** Whether a session has enough faults that it must cover every combination. */
export const isLong = ({ count, only }: Pick<ScheduleOptions, 'count' | 'only'>): boolean =>
  only === undefined && count >= cells().length * 1.3;

export function nameOf(strike: Strike): string {
  switch (strike.kind) {
    case 'kill':
      return `kill -9 ${strike.role}`;
    case 'term':
      return `SIGTERM ${strike.role}`;
    case 'pause':
      return `SIGSTOP ${strike.role}`;
    case 'answer':
      return `response ${strike.status}`;
    case 'cut':
      return 'connection cut';
    case 'half-close':
      return 'connection half closed';
    case 'delay':
      return `delay ${strike.ms / 1000} s`;
    case 'stale':
      return 'stale write of a bridge';
    case 'clock':
      return `clock of ${strike.role} ${strike.ms < 0 ? 'back' : 'forward'}`;
    case 'disk':
      return 'disk full';
    case 'watch':
      return `watch: ${strike.fault.kind}`;
    case 'weather':
      return `burst of ${strike.status === 'cut' ? 'cuts' : strike.status}`;
    case 'unreachable':
      return 'Temporal unreachable';
    case 'outside':
      return `external: ${strike.act}`;
  }
}

export interface ScheduleOptions {
  random: Random;
  /** The number of faults. */
  count: number;
  only?: Only | undefined;
  /** How long a paused process stays paused, in milliseconds. */
  pauseMs: number;
  /** Whether the disk can be filled. */
  disk: boolean;
}

/** Generates the faults of a session, in order of priority. */
export function schedule({ random, count, only, pauseMs, disk }: ScheduleOptions): Fault[] {
  const skip = (): number => random.int(3);
  const kill = (boundary: Boundary, role: Role, side?: Side): Fault => ({
    boundary,
    side: side ?? random.pick(sidesOf(boundary)),
    strike: { kind: 'kill', role },
    skip: skip(),
  });
  const at = (boundary: Boundary, strike: Strike): Fault => ({
    boundary,
    side: random.pick(sidesOf(boundary)),
    strike,
    skip: skip(),
  });
  const outside = (act: OutsideAct): Fault => ({
    ...at(random.pick(INSIDE), { kind: 'outside', act }),
    // Its scenario exists only for this fault.
    skip: 0,
  });
  if (only !== undefined && 'act' in only) {
    return Array.from({ length: count }, () => outside(only.act));
  }
  if (only !== undefined) {
    return Array.from({ length: count }, (_, index) =>
      kill(only.boundary, only.role, sidesOf(only.boundary)[index % sidesOf(only.boundary).length]),
    );
  }
  const others = (): Fault => {
    const strike = random.pick<() => Fault>([
      () => anywhere({ kind: 'term', role: random.pick(['bridge', 'worker']) }),
      () => anywhere({ kind: 'pause', role: random.pick(ROLES), ms: pauseMs }),
      () => at(random.pick(KUBE), { kind: 'answer', status: random.pick([429, 500, 503, 504]) }),
      () => at(random.pick(KUBE), { kind: 'cut' }),
      () => at(random.pick(TEMPORAL), { kind: 'answer', status: 503 }),
      () => at(random.pick(TEMPORAL), { kind: 'cut' }),
      () => at('effect-http', { kind: random.pick(['cut', 'half-close'] as const) }),
      () => at(random.pick([...KUBE, ...TEMPORAL]), { kind: 'half-close' }),
      () => anywhere({ kind: 'delay', ms: random.pick([2000, 35_000]) }),
      () => ({
        boundary: random.pick<Boundary>(['status-write', 'lock', 'plan-end', 'run-end', 'start-recorded']),
        side: 'before',
        strike: { kind: 'stale', ms: pauseMs * 2 },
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
      () => outside(random.pick(OUTSIDE_ACTS)),
    ]);
    return strike();
  };
  const anywhere = (strike: Strike): Fault => at(random.pick(boundaryNames), strike);

  const kills = random.shuffle(cells()).map(({ boundary, role }) => kill(boundary, role));
  if (isLong({ count, only })) {
    // A crash leaves the most to repair after a request took effect and before its sender knows.
    for (const fault of kills) fault.side = sidesOf(fault.boundary).at(-1) ?? fault.side;
    kills.push(...OUTSIDE_ACTS.map(outside));
  }
  const rest = Math.max(0, count - kills.length);
  // Every combination comes first. The remaining count goes to their other sides and to the other faults.
  const second = random
    .shuffle(kills)
    .slice(0, Math.floor(rest / 3))
    .map(({ boundary, side, strike, skip: first }): Fault => ({
      boundary,
      side: sidesOf(boundary).find((other) => other !== side) ?? side,
      strike,
      skip: strike.kind === 'outside' ? first : skip(),
    }));
  if (!isLong({ count, only })) {
    // In a short session, half of the faults are kills and half are other faults.
    const share = Math.round(count * 0.5);
    return random.shuffle([...kills.slice(0, share), ...Array.from({ length: count - share }, others)]);
  }
  return random.shuffle([...kills, ...second, ...Array.from({ length: rest - second.length }, others)]);
}

const TEMPORAL: readonly Boundary[] = [
  'start',
  'workflow-task',
  'activity-completion',
  'mirror-step',
  'cancel',
];
