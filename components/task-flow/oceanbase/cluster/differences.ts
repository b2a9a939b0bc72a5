/** Pure functions that compare a cluster's children with its spec. */
import { isDeepStrictEqual } from 'node:util';
import { isTerminating } from 'drover/operator';
import type { ObjectOf, SpecOf } from 'drover/operator';
import { storageClassesOf } from '../relations.js';
import type { OBCluster, OBParameter, OBZone } from '../kinds/cluster.js';
import { quantityToNumber } from '../kinds/shared.js';
import { keepStorageClasses } from './defaults.js';

type Spec = SpecOf<typeof OBCluster>;
type Zone = ObjectOf<typeof OBZone>;
type ZoneSpec = Zone['spec'];
export type ZonePair = { zone: Zone; wanted: ZoneSpec };

export interface ZoneDifferences {
  missing: ZoneSpec[];
  surplus: Zone[];
  resized: ZonePair[];
  /** Zones whose storage classes have changed. */
  moved: ZonePair[];
  /** All zones that exist and are wanted. */
  pairs: ZonePair[];
  /** Paths of changed fields that no flow can apply (F7.8). */
  unsupported: string[];
}

const fixedFields = ({
  clusterName,
  clusterId,
  observerTemplate: { image, resource, storage },
  monitorTemplate,
  backupVolume,
}: ZoneSpec): Record<string, unknown> => ({
  'spec.clusterName': clusterName,
  'spec.clusterId': clusterId || 0,
  'spec.observer.image': image,
  'spec.observer.resource.cpu': quantityToNumber(resource.cpu),
  'spec.observer.resource.memory': quantityToNumber(resource.memory),
  ...Object.fromEntries(
    Object.entries(storage).map(([volume, { size }]) => [
      `spec.observer.storage.${volume}.size`,
      quantityToNumber(size),
    ]),
  ),
  'spec.monitor': monitorTemplate && [
    monitorTemplate.image,
    quantityToNumber(monitorTemplate.resource.cpu),
    quantityToNumber(monitorTemplate.resource.memory),
  ],
  'spec.backupVolume': backupVolume,
});

/** A storage class that is omitted asks for no change, even if the update passed without the webhook. */
function withKeptClasses(wanted: ZoneSpec, present: ZoneSpec): ZoneSpec {
  const { observerTemplate } = wanted;
  return { ...wanted, observerTemplate: keepStorageClasses(observerTemplate, present.observerTemplate) };
}

/** Matches zones by name, never by count. */
export function zoneDifferences(spec: Spec, zones: readonly Zone[]): ZoneDifferences {
  const { clusterName, clusterId, backupVolume, serviceAccount } = spec;
  const all = spec.topology.map((topology): ZoneSpec => ({
    clusterName,
    clusterId,
    backupVolume,
    serviceAccount,
    topology,
    observerTemplate: topology.observer ?? spec.observer,
    monitorTemplate: topology.monitor ?? spec.monitor,
  }));
  const pairs = all.flatMap((wanted) =>
    zones
      .filter((zone) => !isTerminating(zone) && zone.spec.topology.zone === wanted.topology.zone)
      .map((zone) => ({ zone, wanted: withKeptClasses(wanted, zone.spec) })),
  );
  const changed = pairs.flatMap(({ zone, wanted }) =>
    Object.entries(fixedFields(wanted)).flatMap(([path, value]) =>
      isDeepStrictEqual(value, fixedFields(zone.spec)[path]) ? [] : [path],
    ),
  );
  return {
    // A zone that a user has deleted is re-created only after its deletion completes.
    missing: all.filter(({ topology }) => !zones.some((zone) => zone.spec.topology.zone === topology.zone)),
    surplus: zones.filter((zone) => !pairs.some((pair) => pair.zone === zone)),
    resized: pairs.filter(({ zone, wanted }) => zone.spec.topology.replica !== wanted.topology.replica),
    moved: pairs.filter(
      ({ zone, wanted }) =>
        storageClassesOf(zone.spec.observerTemplate) !== storageClassesOf(wanted.observerTemplate),
    ),
    pairs,
    unsupported: [...new Set(changed)],
  };
}

type Parameter = ObjectOf<typeof OBParameter>;

/**
 * Returns the parameters for which no OBParameter has the desired value, and the OBParameters that the spec no longer has.
 * Those whose value is in effect are `kept`, as the record of it, and the others are `surplus`.
 */
export function parameterDifferences(
  { parameters = [] }: Spec,
  present: readonly Parameter[],
): { unset: { name: string; value: string }[]; surplus: Parameter[]; kept: Parameter[] } {
  const removed = present.filter(
    (one) => !isTerminating(one) && !parameters.some(({ name }) => name === one.spec.parameter.name),
  );
  const kept = removed.filter(({ status }) => status?.status === 'matched');
  return {
    unset: parameters.filter(
      (parameter) => !present.some(({ spec }) => isDeepStrictEqual(spec.parameter, parameter)),
    ),
    surplus: removed.filter((one) => !kept.includes(one)),
    kept,
  };
}
