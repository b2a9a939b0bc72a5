/** Validation for OBCluster (F7.2). */
import type { AdmissionContext, ObjectOf, Resource, SpecOf, Violation } from 'drover/operator';
import { getOceanbaseAnnotation } from '../relations.js';
import { OBCluster, VOLUMES } from '../kinds/cluster.js';
import { GIB, quantityToNumber } from '../kinds/shared.js';
import { requireDistinct, violationUnless, rejectUnsupported } from '../rules.js';
import { findUnknownVariables } from '../server/pod-fields.js';
import { TWO_TO_ONE } from '../tenant/locality.js';
import { asWarnings, warnUnless, type Warning } from '../warnings.js';

type Spec = SpecOf<typeof OBCluster>;
type Metadata = Resource['metadata'];

/** A Pod's volume is named `<zone name>-<6 characters>-data-file`, which must fit in 63 characters. */
const MAX_ZONE_NAME = 46;
/** Leaves space for the `-standalone-svc` suffix and for the names of the check Jobs. */
const MAX_NAME = 48;

export function validate(spec: Spec, metadata: Metadata): Violation[] {
  const { topology, observer, parameters = [] } = spec;
  const servers = topology.reduce((sum, { replica }) => sum + replica, 0);
  const classes = new Set(VOLUMES.map((volume) => observer.storage[volume].storageClass));
  return [
    ...violationUnless(
      metadata.name.length <= MAX_NAME,
      'metadata.name',
      `has ${metadata.name.length} characters; at most ${MAX_NAME} are allowed`,
    ),
    ...violationUnless(
      spec.userSecrets.root !== '',
      'spec.userSecrets.root',
      'is empty; it must name a Secret',
    ),
    ...requireDistinct(
      topology.map(({ zone }) => zone),
      (index) => `spec.topology[${index}].zone`,
    ),
    ...topology.flatMap(({ zone, k8sCluster }, index) => {
      const name = `${spec.clusterName}-${spec.clusterId}-${zone}`;
      return [
        ...violationUnless(
          name.length <= MAX_ZONE_NAME && /^[a-z][-a-z0-9]*[a-z0-9]$/.test(name),
          `spec.topology[${index}].zone`,
          `results in the name "${name}"; at most ${MAX_ZONE_NAME} lowercase letters, digits and "-" are allowed`,
        ),
        ...rejectUnsupported(k8sCluster, `spec.topology[${index}].k8sCluster`),
      ];
    }),
    ...parameters.flatMap(({ name }, index) =>
      violationUnless(
        /^[_a-z0-9]*[a-z0-9]$/.test(name),
        `spec.parameters[${index}].name`,
        `is "${name}"; only lowercase letters, digits and "_" are allowed`,
      ),
    ),
    ...violationUnless(
      getOceanbaseAnnotation({ metadata }, 'mode') !== 'standalone' || servers === 1,
      'spec.topology',
      `has ${servers} servers; standalone mode allows only one`,
    ),
    ...violationUnless(
      getOceanbaseAnnotation({ metadata }, 'single-pvc') !== 'true' || classes.size === 1,
      'spec.observer.storage',
      `has ${classes.size} storage classes; single-pvc allows only one`,
    ),
    ...rejectUnsupported(
      getOceanbaseAnnotation({ metadata }, 'source-cluster-address'),
      'metadata.annotations.source-cluster-address',
    ),
    ...checkSizes(spec),
  ];
}

function checkSizes({ observer: { resource, storage }, parameters }: Spec): Violation[] {
  const valueOf = (parameter: string): string =>
    parameters?.find(({ name }) => name === parameter)?.value ?? '0';
  // OceanBase uses binary units but writes them without the "i".
  const bytesOf = (parameter: string): number =>
    quantityToNumber(
      valueOf(parameter)
        .toUpperCase()
        .replace(/([KMGTP])I?B?$/, '$1i'),
    );
  const atLeast = (path: string, value: number | string, bytes: number): Violation[] =>
    violationUnless(
      quantityToNumber(value) >= bytes,
      `spec.observer.${path}`,
      `is ${value}; at least ${Math.ceil(bytes / GIB)}Gi is required`,
    );
  const within = (parameter: string, value: number | string): Violation[] =>
    violationUnless(
      bytesOf(parameter) <= quantityToNumber(value),
      'spec.parameters',
      `${parameter} is "${valueOf(parameter)}"; it must be a size of at most ${value}`,
    );
  const disk = Math.max(30 * GIB, 3 * bytesOf('memory_limit') || 0);
  return [
    ...atLeast('resource.memory', resource.memory, 8 * GIB),
    ...VOLUMES.flatMap((volume) =>
      atLeast(`storage.${volume}.size`, storage[volume].size, volume === 'logStorage' ? 10 * GIB : disk),
    ),
    ...within('memory_limit', resource.memory),
    ...within('datafile_maxsize', storage.dataStorage.size),
  ];
}

export const validateChange = (
  spec: Spec,
  _old: Spec,
  status: ObjectOf<typeof OBCluster>['status'],
): Violation[] => [
  // A second zone that is still being added can be withdrawn.
  ...violationUnless(
    spec.topology.length > 1 || status?.status !== 'running' || (status.obzones ?? []).length < 2,
    'spec.topology',
    `has one zone, but ${TWO_TO_ONE}`,
  ),
];

/** A parameter's earlier value is not recorded, so it cannot be put back. */
async function warnOfRemovedParameters({
  spec,
  name,
  get,
}: AdmissionContext<typeof OBCluster>): Promise<Warning[]> {
  const before = (await get(OBCluster, name))?.spec.parameters ?? [];
  return before.flatMap((old) =>
    warnUnless(
      'ParameterRemoved',
      spec.parameters?.some((one) => one.name === old.name) === true,
      'spec.parameters',
      `no longer has ${old.name}, which keeps the value "${old.value}" in the database; the cluster is not Ready until you list it with the value that you want, or delete its OBParameter`,
    ),
  );
}

export const warn = async (c: AdmissionContext<typeof OBCluster>): Promise<Warning[]> => [
  ...warnAboutSpec(c.spec),
  ...(await warnOfRemovedParameters(c)),
];

const warnAboutSpec = (spec: Spec): Warning[] => [
  ...warnUnless(
    'ClusterIdZero',
    spec.clusterId > 0,
    'spec.clusterId',
    'is 0; OceanBase needs an ID of at least 1, which should differ between a primary and its standby',
  ),
  ...asWarnings('UnknownPodVariable', [
    ...findUnknownVariables(spec.observer, 'spec.observer'),
    ...spec.topology.flatMap(({ observer }, index) =>
      findUnknownVariables(observer, `spec.topology[${index}].observer`),
    ),
  ]),
];
