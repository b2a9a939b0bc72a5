/** Validation for OBTenant (F7.2). */
import type { AdmissionContext, ObjectOf, Resource, SpecOf, Violation } from 'drover/operator';
import { OBCluster } from '../kinds/cluster.js';
import { quantityToNumber } from '../kinds/shared.js';
import type { OBTenant } from '../kinds/tenant.js';
import { validateRestoreSource, warnAboutRestoreSource } from '../restore/source.js';
import { requireDistinct, requireRoleName, violationUnless, warnIfMissing } from '../rules.js';
import { desiredPlacement, isOtherCharset, isStandby, sourceTenantName } from './desired.js';
import { endsWithTwoToOne, normalizeReplicaType, REPLICA_TYPES, TWO_TO_ONE } from './locality.js';
import type { Warning } from '../warnings.js';

type Spec = SpecOf<typeof OBTenant>;

const MIN_IOPS = 1024;

const validatePool = ({ resource, type }: Spec['pools'][number], index: number): Violation[] => [
  ...(['maxCPU', 'memorySize'] as const).flatMap((field) =>
    violationUnless(
      quantityToNumber(resource[field]) > 0,
      `spec.pools[${index}].resource.${field}`,
      `is ${resource[field]}; it must be greater than 0`,
    ),
  ),
  ...(['maxIops', 'minIops'] as const).flatMap((field) =>
    violationUnless(
      (resource[field] || MIN_IOPS) >= MIN_IOPS,
      `spec.pools[${index}].resource.${field}`,
      `is ${resource[field]}; set at least ${MIN_IOPS}, or omit it`,
    ),
  ),
  ...violationUnless(
    type === undefined || REPLICA_TYPES.includes(normalizeReplicaType(type.name)),
    `spec.pools[${index}].type.name`,
    `is "${type?.name}"; allowed: ${REPLICA_TYPES.join(', ')}`,
  ),
];

export function validate(spec: Spec, { name, namespace = '' }: Resource['metadata']): Violation[] {
  const { tenant: source = '', restore } = spec.source ?? {};
  return [
    ...(restore ? validateRestoreSource(restore, 'spec.source.restore') : []),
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
    ...requireRoleName(spec.tenantRole, 'spec.tenantRole'),
    ...requireDistinct(
      spec.pools.map(({ zone }) => zone),
      (index) => `spec.pools[${index}].zone`,
    ),
    ...spec.pools.flatMap(validatePool),
    ...violationUnless(
      desiredPlacement(spec).primaryZone !== '',
      'spec.pools',
      'has no active pool with a full replica; at least one is required',
    ),
    ...violationUnless(
      !isStandby(spec) || source !== '' || restore !== undefined,
      'spec.source.tenant',
      'is missing; a standby must name the OBTenant of its primary, or have spec.source.restore',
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

/** While a tenant is not Ready, another Secret may be the fix. */
function isNewRootPassword(spec: Spec, old: Spec, status: ObjectOf<typeof OBTenant>['status']): boolean {
  const [wanted, before, accepted] = [spec, old, status].map((one) => one?.credentials?.root);
  const isReady = status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True') === true;
  return (
    isReady &&
    status?.tenantRole === 'PRIMARY' &&
    Boolean(wanted && before) &&
    wanted !== before &&
    wanted !== accepted
  );
}

export function validateChange(
  spec: Spec,
  old: Spec,
  status: ObjectOf<typeof OBTenant>['status'],
): Violation[] {
  const { charset, locality = '' } = status?.tenantRecordInfo ?? {};
  return [
    ...violationUnless(
      !isNewRootPassword(spec, old, status),
      'spec.credentials.root',
      `is "${spec.credentials?.root}", but an edit does not change a password; first request an OBTenantOperation of the type CHANGE_PASSWORD with that secretRef`,
    ),
    ...violationUnless(
      !endsWithTwoToOne(locality, desiredPlacement(spec).locality),
      'spec.pools',
      `has one full replica in place of ${locality}, but ${TWO_TO_ONE}`,
    ),
    ...violationUnless(
      spec.charset === old.charset || !isOtherCharset(spec, charset),
      'spec.charset',
      `is "${spec.charset}"; OceanBase cannot change it from "${charset}"`,
    ),
  ];
}

export async function warn(c: AdmissionContext<typeof OBTenant>): Promise<Warning[]> {
  const { obcluster, source, tenantRole } = c.spec;
  return [
    ...(await warnIfMissing(c, OBCluster, 'spec.obcluster', obcluster)),
    ...(source?.restore ? warnAboutRestoreSource(source.restore, tenantRole, 'spec.source.restore') : []),
  ];
}
