/** Pure functions that parse and compare the placement of a tenant's replicas, and plan its changes (F7.15). */
import type { TenantPlacement } from '../database/statements/tenant.js';

type Replicas = Pick<TenantPlacement, 'locality' | 'primaryZone'>;

export interface Replica {
  zone: string;
  type: string;
  count: number;
}

export const REPLICA_TYPES = ['FULL', 'READONLY', 'COLUMNSTORE'];

/** The database accepts any case and the first letter, and reports the whole name. */
export const normalizeReplicaType = (name: string): string =>
  REPLICA_TYPES.find((type) => type[0] === name.toUpperCase()) ?? name.toUpperCase();

export const parseLocality = (locality: string): Replica[] =>
  [...locality.matchAll(/(\w+)(?:\{(\w+)[^}]*\})?@([^,\s]+)/g)].map(([, type = '', count, zone = '']) => ({
    zone,
    type: normalizeReplicaType(type),
    count: Number(count) || 1,
  }));

export const formatLocality = (replicas: readonly Replica[]): string =>
  replicas
    .toSorted((a, b) => (a.zone < b.zone ? -1 : 1))
    .map(({ zone, type, count }) => `${type}{${count}}@${zone}`)
    .join();

export const normalizeLocality = (locality: string): string => formatLocality(parseLocality(locality));

export const listFullZones = (locality: string): string[] =>
  parseLocality(locality).flatMap(({ zone, type }) => (type === 'FULL' ? [zone] : []));

export const TWO_TO_ONE = 'OceanBase cannot go from two full replicas to one; keep at least two zones';

/** Whether the last step of a change would be refused, after its earlier steps have already removed replicas. */
export function endsWithTwoToOne(current: string, wanted: string): boolean {
  const [only, ...others] = listFullZones(wanted);
  return others.length === 0 && listFullZones(current).some((zone) => zone !== only);
}

/** The zones of each priority, highest first. */
const parseTiers = (primaryZone: string): string[][] =>
  primaryZone.split(';').map((tier) => tier.split(',').map((zone) => zone.trim()));

/** Keeps the zones that can have a leader, in a fixed order within each priority. */
export function normalizePrimaryZone({ primaryZone, locality }: Replicas): string {
  const candidates = listFullZones(locality);
  const tiers = parseTiers(primaryZone);
  // The zones that are not named come last. For RANDOM, that is all of them.
  return [...tiers, candidates.filter((zone) => !tiers.flat().includes(zone))]
    .map((tier) => tier.filter((zone) => candidates.includes(zone)).toSorted())
    .filter((tier) => tier.length > 0)
    .join(';');
}

/**
 * Returns the next change, or undefined if there is none. The database changes one zone at a time. Replicas are added
 * before any is removed, and the leaders move in between, because a zone in the primary zone cannot lose its replica.
 */
export function nextReplicaChange(current: Replicas, wanted: Replicas): Partial<Replicas> | undefined {
  const [present, desired] = [parseLocality(current.locality), parseLocality(wanted.locality)];
  const inZone = (replicas: Replica[], zone: string): Replica[] =>
    replicas.filter((one) => one.zone === zone);
  const changed = [...desired, ...present]
    .map(({ zone }) => zone)
    .filter((zone) => formatLocality(inZone(present, zone)) !== formatLocality(inZone(desired, zone)));
  const change = (zone: string): Partial<Replicas> => ({
    locality: formatLocality([...present.filter((one) => one.zone !== zone), ...inZone(desired, zone)]),
  });
  const growing = changed.find((zone) => inZone(desired, zone)[0]?.type === 'FULL');
  if (growing !== undefined) return change(growing);
  const { primaryZone } = wanted;
  const [first = [], ...lower] = parseTiers(current.primaryZone);
  const leadersMove =
    changed.some((zone) => first.includes(zone)) ||
    normalizePrimaryZone({ ...current, locality: wanted.locality }) !== normalizePrimaryZone(wanted);
  if (leadersMove) return { primaryZone };
  const [shrinking] = changed;
  if (shrinking === undefined) return undefined;
  // The database may append every zone with a replica to the primary zone, so the zone leaves both at once.
  return { ...change(shrinking), ...(lower.flat().includes(shrinking) && { primaryZone }) };
}
