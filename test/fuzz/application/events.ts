/** What can happen to an application. Events name sites by their role and workloads by position, so any list can be played. */
import fc from 'fast-check';

export const SITES = ['site-a', 'site-b'] as const;
export type Site = (typeof SITES)[number];
export const otherThan = (site: Site): Site => (site === 'site-a' ? 'site-b' : 'site-a');

export type Role = 'active' | 'standby';
export type Kind = 'Deployment' | 'StatefulSet' | 'CronJob' | 'Hpa' | 'Keda';
export type Mode = 'Planned' | 'Emergency';

/** The run is cancelled in a stage, its pods never become ready, or a site is lost at the run's nth write. */
export type Halt = 'check' | 'data' | 'traffic' | 'unready' | number;

export type Event =
  /** Without a count in Git, a new workload starts at both sites. */
  | { do: 'release'; kind: Kind; startsItself: boolean; count: number }
  | { do: 'remove'; pick: number }
  | { do: 'scale'; pick: number; count: number }
  | { do: 'demand'; count: number }
  | { do: 'upgrade' | 'stopAll' | 'stall' | 'sync' | 'return' | 'revert' }
  | { do: 'wipe'; site: Role; namespaces: number[] }
  | { do: 'lose'; site: Role }
  | { do: 'wait'; minutes: number }
  /** `isFresh` runs the plan, whereas `drover failover` continues a half-done move. */
  | { do: 'move'; to: Role; mode: Mode; isFresh?: boolean; halt?: Halt | undefined };

export interface History {
  /** It has an Approval for data and one for traffic. Without them, a move can be reverted. */
  hasData: boolean;
  /** Git has counts for each site, and Flux puts them back until the team has it ignore them after the events. */
  isContested?: boolean;
  events: Event[];
  /** A site that is lost after the events, until the application runs at the other. */
  lost?: Role | undefined;
  /** Where the application is moved once both sites are back. */
  end: Site;
}

const one = fc.constantFrom;
const named = <T extends string>(name: T) => fc.constant(name);
const optional = <T>(value: fc.Arbitrary<T>) => fc.option(value, { nil: undefined, freq: 2 });
const role = one<Role[]>('active', 'standby');
const pick = fc.nat(7);

const weighted: [number, fc.Arbitrary<Event>][] = [
  [
    5,
    fc.record({
      do: named('release'),
      kind: one<Kind[]>('Deployment', 'StatefulSet', 'CronJob', 'Hpa', 'Keda'),
      startsItself: fc.boolean(),
      count: one(2, 3),
    }),
  ],
  [3, fc.record({ do: named('remove'), pick })],
  [5, fc.record({ do: named('scale'), pick, count: one(0, 0, 2, 4) })],
  [1, fc.record({ do: named('demand'), count: one(0, 2) })],
  [5, fc.record({ do: one('upgrade', 'stopAll', 'stall', 'sync', 'return') })],
  [4, fc.record({ do: named('revert') })],
  [2, fc.record({ do: named('wipe'), site: role, namespaces: one([0], [1], [0, 1]) })],
  [2, fc.record({ do: named('lose'), site: role })],
  [5, fc.record({ do: named('wait'), minutes: one(5, 5, 5, 50, 75) })],
  [
    10,
    fc.record({
      do: named('move'),
      to: one<Role[]>('standby', 'standby', 'active'),
      mode: one<Mode[]>('Planned', 'Emergency'),
      isFresh: one(false, false, true),
      halt: optional(one<Halt[]>('check', 'data', 'data', 'traffic', 'traffic', 'unready', 1, 3, 7)),
    }),
  ],
];

export const generateHistory = (maxLength: number): fc.Arbitrary<History> =>
  fc.record({
    hasData: fc.boolean(),
    isContested: one(false, false, false, true),
    events: fc.array(fc.oneof(...weighted.map(([weight, arbitrary]) => ({ weight, arbitrary }))), {
      maxLength,
      size: 'max',
    }),
    lost: optional(role),
    end: one(...SITES),
  });
