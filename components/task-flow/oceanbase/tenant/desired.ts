/** Pure functions that translate a tenant's spec into database settings. */
import type { SpecOf } from 'drover/operator';
import type { TenantPlacement } from '../database/statements/tenant.js';
import type { UnitSize } from '../database/views/tenant.js';
import { quantityToNumber } from '../kinds/shared.js';
import type { OBTenant } from '../kinds/tenant.js';
import { formatLocality, normalizePrimaryZone, normalizeReplicaType } from './locality.js';

type Spec = SpecOf<typeof OBTenant>;

export interface DesiredPool {
  /** The pool's place in the spec. */
  path: string;
  name: string;
  zone: string;
  /** The name of its unit configuration. */
  unit: string;
  /** The database computes what is left out. */
  size: Partial<UnitSize>;
}

/** Whether a pool or a unit configuration has the name that this tenant gives it in some zone. */
export const isNamedAfter = ({ tenantName }: Spec, name: string): boolean =>
  /^(?:pool|unitconfig)_(.+)_[^_]+$/.exec(name)?.[1] === tenantName;

/** A pool gets a number such as `$2` while a dropped tenant in the recycle bin has its name. */
export const withoutPoolNumber = (name: string): string => name.replace(/\$\d+$/, '');

export const desiredPools = ({ pools, tenantName }: Spec): DesiredPool[] =>
  pools.map(({ zone, resource }, index) => ({
    path: `spec.pools[${index}]`,
    name: `pool_${tenantName}_${zone}`,
    zone,
    unit: `unitconfig_${tenantName}_${zone}`,
    size: {
      maxCpu: quantityToNumber(resource.maxCPU),
      minCpu: quantityToNumber(resource.minCPU) || quantityToNumber(resource.maxCPU),
      memory: Math.ceil(quantityToNumber(resource.memorySize)),
      logDisk: Math.ceil(quantityToNumber(resource.logDiskSize)) || undefined,
      maxIops: resource.maxIops || undefined,
      minIops: resource.minIops || undefined,
      iopsWeight: resource.iopsWeight || undefined,
    },
  }));

/** Compares only what the spec gives. */
export const hasDesiredSize = (present: UnitSize, { size }: DesiredPool): boolean =>
  Object.entries(present).every(([field, value]) => (size[field as keyof UnitSize] ?? value) === value);

export function desiredPlacement(spec: Spec): TenantPlacement {
  const active = spec.pools.filter(({ type }) => type?.isActive !== false);
  const locality = formatLocality(
    active.map(({ zone, type }) => ({
      zone,
      type: normalizeReplicaType(type?.name ?? 'FULL'),
      count: type?.replica || 1,
    })),
  );
  const primaryZone = [...new Set(active.map(({ priority }) => priority))]
    .toSorted((a, b) => b - a)
    .map((rank) => active.flatMap(({ zone, priority }) => (priority === rank ? [zone] : [])))
    .join(';');
  return {
    pools: desiredPools(spec)
      .map(({ name }) => name)
      .toSorted(),
    locality,
    primaryZone: normalizePrimaryZone({ primaryZone, locality }),
  };
}

/** Whether the spec asks for another character set than the tenant has. `utf8` is an alias. */
export const isOtherCharset = ({ charset }: Spec, present: string | undefined): boolean =>
  Boolean(present) && charset.toLowerCase().replace(/^utf8(mb3)?$/, 'utf8mb4') !== present;

/** The status whose flow creates the tenant. */
export function creationStatusOf(spec: Spec): 'restoring' | 'creating empty standby' | 'creating' {
  if (spec.source?.restore !== undefined) return 'restoring';
  return isStandby(spec) ? 'creating empty standby' : 'creating';
}

export const isStandby = ({ tenantRole }: Spec): boolean => tenantRole.toUpperCase() === 'STANDBY';

/** The name of the OBTenant that a standby is created from. The spec may prefix it with the namespace. */
export const sourceTenantName = ({ source }: Spec): string => source?.tenant?.split('/').at(-1) ?? '';
