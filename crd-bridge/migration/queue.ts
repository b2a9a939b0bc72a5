/** Whose turn it is (M2.1). This only orders; the locks exclude. */
import { pairResource } from '../../api/migration/lease.js';

/** A migration that is live or waits. */
export interface Contender {
  /** `namespace/name` */
  key: string;
  /** creationTimestamp */
  created: string;
  from: string;
  to: string;
  isLive: boolean;
}

/** What a migration needs for itself: its pair of hubs, each hub in its role, or everything. */
export type Scope = 'pair' | 'roles' | 'global';

/** What a migration holds while it runs. Two migrations conflict when they share one of these. */
export function resourcesOf({ from, to }: Pick<Contender, 'from' | 'to'>, scope: Scope): string[] {
  // Always the pair too, so that a change of scope never lets two migrations of one pair run.
  const pair = pairResource({ from, to });
  switch (scope) {
    case 'pair':
      return [pair];
    case 'roles':
      return [pair, `source ${from}`, `target ${to}`];
    case 'global':
      return ['all', pair];
  }
}

const byAge = (a: Contender, b: Contender): number =>
  `${a.created} ${a.key}` < `${b.created} ${b.key}` ? -1 : 1;

/**
 * What a migration waits for; undefined when it may start.
 *
 * @param others all other migrations that are live or wait
 */
export function waitsFor(
  own: Contender,
  others: readonly Contender[],
  { scope, maxLive }: { scope: Scope; maxLive: number },
): string | undefined {
  const conflict = (a: Contender, b: Contender): boolean =>
    resourcesOf(a, scope).some((resource) => resourcesOf(b, scope).includes(resource));
  const live = others.filter(({ isLive }) => isLive);
  const older = others.filter((other) => !other.isLive && byAge(other, own) < 0).sort(byAge);
  const ahead = [...live, ...older];
  const blocker = ahead.findLast((other) => conflict(own, other));
  if (blocker !== undefined) return `migration ${blocker.key}`;
  // Older ones that could start keep their places, or a stream of new ones would starve them.
  const ready = older.filter((one) => ahead.find((other) => conflict(one, other)) === one);
  return live.length + ready.length >= maxLive
    ? `a free place: at most ${maxLive} migrations run at once`
    : undefined;
}
