/** Pure functions that translate a tenant's spec into database settings and validate it. */
import type { Resource, SpecOf, Violation } from 'drover/operator';
import type { PoolRow, TenantSettings } from '../database/statements.js';
import { quantityToNumber } from '../kinds/shared.js';
import type { OBTenant } from '../kinds/tenant.js';
import { requireDistinct, violationUnless, rejectUnsupported } from '../rules.js';

type Spec = SpecOf<typeof OBTenant>;

export const poolName = ({ tenantName }: Spec, zone: string): string => `pool_${tenantName}_${zone}`;

export const desiredPools = (spec: Spec): PoolRow[] =>
  spec.pools.map(
    ({
      zone,
      resource: { maxCPU, minCPU, memorySize, logDiskSize, maxIops = 0, minIops = 0, iopsWeight = 0 },
    }) => ({
      name: poolName(spec, zone),
      zone,
      unitNum: spec.unitNum,
      unit: {
        maxCpu: quantityToNumber(maxCPU),
        minCpu: quantityToNumber(minCPU) || quantityToNumber(maxCPU),
        memory: quantityToNumber(memorySize),
        logDisk: quantityToNumber(logDiskSize),
        maxIops,
        minIops,
        iopsWeight,
      },
    }),
  );

export function desiredSettings(spec: Spec): TenantSettings {
  const active = spec.pools
    .filter(({ type }) => type?.isActive !== false)
    .toSorted((a, b) => (a.zone < b.zone ? -1 : 1));
  const priorities = [...new Set(active.map(({ priority }) => priority))].toSorted((a, b) => b - a);
  return {
    pools: spec.pools.map(({ zone }) => poolName(spec, zone)).toSorted(),
    locality: active
      .map(({ zone, type }) => `${type?.name.toUpperCase() ?? 'FULL'}{${type?.replica ?? 1}}@${zone}`)
      .join(),
    primaryZone: priorities
      .map((rank) => active.flatMap(({ zone, priority }) => (priority === rank ? [zone] : [])).join())
      .join(';'),
    whiteList: spec.connectWhiteList,
    charset: spec.charset,
  };
}

export const isStandby = ({ tenantRole }: Spec): boolean => tenantRole.toUpperCase() === 'STANDBY';

/** The name of the OBTenant that a standby is created from. The spec may prefix it with the namespace. */
export const sourceTenantName = ({ source }: Spec): string => source?.tenant?.split('/').at(-1) ?? '';

export function validate(spec: Spec, { name, namespace = '' }: Resource['metadata']): Violation[] {
  const source = spec.source?.tenant ?? '';
  return [
    ...rejectUnsupported(spec.source?.restore, 'spec.source.restore'),
    ...violationUnless(
      spec.tenantName.toLowerCase() !== 'sys',
      'spec.tenantName',
      'is "sys", which is reserved for the cluster; use another name',
    ),
    ...violationUnless(
      /^[a-z0-9][-.a-z0-9]*$/.test(spec.obcluster),
      'spec.obcluster',
      `is "${spec.obcluster}"; it must be the name of an OBCluster in the same namespace`,
    ),
    ...violationUnless(
      /^(primary|standby)$/i.test(spec.tenantRole),
      'spec.tenantRole',
      `is "${spec.tenantRole}"; allowed: PRIMARY, STANDBY`,
    ),
    ...requireDistinct(
      spec.pools.map(({ zone }) => zone),
      (index) => `spec.pools[${index}].zone`,
    ),
    ...spec.pools.flatMap(({ resource }, index) =>
      (['maxCPU', 'memorySize'] as const).flatMap((field) =>
        violationUnless(
          quantityToNumber(resource[field]) > 0,
          `spec.pools[${index}].resource.${field}`,
          `is ${resource[field]}; it must be greater than 0`,
        ),
      ),
    ),
    ...violationUnless(
      desiredSettings(spec).locality !== '',
      'spec.pools',
      'has no active pool; at least one is required',
    ),
    ...violationUnless(
      !isStandby(spec) || source !== '',
      'spec.source.tenant',
      'is missing; a standby must name the OBTenant of its primary',
    ),
    ...violationUnless(
      sourceTenantName(spec) !== name,
      'spec.source.tenant',
      `is "${source}"; a tenant cannot be its own standby`,
    ),
    ...violationUnless(
      [sourceTenantName(spec), `${namespace}/${sourceTenantName(spec)}`].includes(source),
      'spec.source.tenant',
      `is "${source}"; only tenants in the same namespace are allowed`,
    ),
  ];
}
