/** Which OBTenants are copies of the same data, and which of them a failover has superseded (F8.10). Pure. */
import { getLockHolder, type ObjectOf } from 'drover/operator';
import { OBTenant } from '../kinds/tenant.js';
import { getOceanbaseAnnotation, oldestFirst } from '../relations.js';
import { isStandby, sourceTenantName } from './desired.js';

type Tenant = ObjectOf<typeof OBTenant>;

const timeOf = (text: string | undefined): number => Date.parse(text ?? '') || 0;

function findSource({ spec, status }: Tenant, all: readonly Tenant[]): Tenant | undefined {
  const source = isStandby(spec)
    ? all.find(({ metadata }) => metadata.name === sourceTenantName(spec))
    : undefined;
  // A tenant that was created after this one's promotion only has the name of its source.
  const isNamesake =
    status?.tenantRole === 'PRIMARY' &&
    timeOf(source?.metadata.creationTimestamp) > (timeOf(status.roleChangedAt) || Infinity);
  return isNamesake ? undefined : source;
}

/** The status keeps the result, because users edit `spec.source` and delete tenants after a failover. */
export function originOf(tenant: Tenant, all: readonly Tenant[], seen: readonly Tenant[] = []): string {
  const { metadata, status } = tenant;
  if (status?.origin) return status.origin;
  const repeated = seen.findIndex((one) => one.metadata.name === metadata.name);
  if (repeated >= 0) return seen.slice(repeated).toSorted(oldestThenByName)[0]?.metadata.uid ?? '';
  const source = findSource(tenant, all);
  return source === undefined ? (metadata.uid ?? '') : originOf(source, all, [...seen, tenant]);
}

const oldestThenByName = (a: Tenant, b: Tenant): number =>
  oldestFirst(a, b) || a.metadata.name.localeCompare(b.metadata.name);

export const listOtherCopies = (tenant: Tenant, all: readonly Tenant[]): Tenant[] =>
  all.filter(
    (other) => other.metadata.name !== tenant.metadata.name && originOf(other, all) === originOf(tenant, all),
  );

const primarySince = ({ status }: Tenant): number =>
  status?.tenantRole === 'PRIMARY' ? timeOf(status.roleChangedAt) : NaN;

/** Whether the operator has made a superseded primary read-only (F8.11). */
const isFenced = ({ status }: Tenant): boolean =>
  status?.tenantRole === 'STANDBY' && Boolean(status.fencedBy);

/** For comparisons with the primaries: a fenced tenant comes before all of them. */
const lastPrimarySince = (tenant: Tenant): number => (isFenced(tenant) ? 0 : primarySince(tenant));

/** A promoted tenant that is to stay beside its former primary gets an origin of its own, which its later standbys inherit. */
export function nextOriginOf(tenant: Tenant, all: readonly Tenant[]): string {
  const splits =
    getOceanbaseAnnotation(tenant, 'independent') === 'true' &&
    findSuccessor(tenant, all) === undefined &&
    listOtherCopies(tenant, all).some((other) => lastPrimarySince(other) < primarySince(tenant));
  return splits ? `${tenant.metadata.uid}-independent` : originOf(tenant, all);
}

const findPrimaryAfter = (time: number, copies: readonly Tenant[]): string | undefined =>
  copies.filter((copy) => primarySince(copy) > time).toSorted((a, b) => primarySince(b) - primarySince(a))[0]
    ?.metadata.name;

/** Returns the name of a copy that became a primary later than this primary did. */
export const findSuccessor = (tenant: Tenant, all: readonly Tenant[]): string | undefined =>
  findPrimaryAfter(lastPrimarySince(tenant), listOtherCopies(tenant, all));

/** Whether the tenant that fenced this one has become independent. Of several fenced copies, a user has to choose one. */
export function isFenceLifted(tenant: Tenant, all: readonly Tenant[]): boolean {
  const promoted = all.find(({ metadata }) => metadata.name === tenant.status?.fencedBy);
  return (
    isFenced(tenant) &&
    promoted !== undefined &&
    getOceanbaseAnnotation(promoted, 'independent') === 'true' &&
    originOf(promoted, all) !== originOf(tenant, all) &&
    !listOtherCopies(tenant, all).some((copy) => isFenced(copy) || copy.status?.tenantRole === 'PRIMARY')
  );
}

/** What a standby reads: no primary, or one with these OBTenants. */
export type Followed = 'nothing' | readonly Tenant[];

/** Returns the name of the primary that a failover has promoted, if this standby does not get its log. */
export function findSuccessorOfStandby(
  standby: Tenant,
  followed: Followed,
  all: readonly Tenant[],
): string | undefined {
  const copies = listOtherCopies(standby, all);
  // A switchover sets the log source last.
  if ([standby, ...copies].some((one) => getLockHolder(OBTenant, one) !== undefined)) return undefined;
  if (followed !== 'nothing') return followed.map((source) => findSuccessor(source, all)).find(Boolean);
  // A standby that was never a primary may read an archive.
  return standby.status?.roleChangedAt ? findPrimaryAfter(0, copies) : undefined;
}
