/** The mode decides whether a server keeps its address, and so its volumes, when it loses its Pod (F7.31). */
import type { ObjectOf, ReadContext } from 'drover/operator';
import type { OBCluster, OBZone } from '../kinds/cluster.js';
import { API } from '../kinds/shared.js';
import { getOceanbaseAnnotation, inheritedAnnotations } from '../relations.js';

const MIN_VERSIONS: Record<string, string> = { standalone: '4.2.0.0', service: '4.2.1.4' };

/** Returns the versions if the image's tag shows that it is too old for a mode. */
export function findVersionGap(image: string, mode: string): { version: string; needed: string } | undefined {
  const needed = MIN_VERSIONS[mode];
  const version = /:(\d+(?:\.\d+){3})/.exec(image)?.[1];
  if (needed === undefined || version === undefined) return undefined;
  return version.localeCompare(needed, 'en', { numeric: true }) < 0 ? { version, needed } : undefined;
}

/** Without a mode, a new cluster uses Services, and one that has zones keeps their mode. */
export function buildZoneAnnotations(
  { object, spec }: ReadContext<typeof OBCluster>,
  zones: readonly ObjectOf<typeof OBZone>[],
): Record<string, string> {
  const usesServices =
    zones.length === 0
      ? findVersionGap(spec.observer.image, 'service') === undefined
      : zones.some((zone) => getOceanbaseAnnotation(zone, 'mode') === 'service');
  return { ...(usesServices && { [`${API.group}/mode`]: 'service' }), ...inheritedAnnotations(object) };
}
