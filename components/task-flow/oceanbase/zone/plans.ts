/** Plans which servers to create and delete. Each plan is computed once per flow, from the existing objects (F7.4). */
import { randomInt } from 'node:crypto';
import { failed, refOf } from 'drover/operator';
import type { ReadContext, ObjectOf, Ref, SpecOf } from 'drover/operator';
import { getOceanbaseAnnotation, isViableServer, storageClassesOf } from '../relations.js';
import { OBServer } from '../kinds/cluster.js';
import type { OBZone } from '../kinds/cluster.js';

type Context = ReadContext<typeof OBZone>;
type Server = ObjectOf<typeof OBServer>;

export interface ScaleUpPlan {
  create: string[];
}
export interface ScaleDownPlan {
  delete: Ref[];
}
export interface ReplacementPlan {
  /** `by` is absent if the replacement server already exists. */
  replace: (Ref & { by?: string })[];
}

const LETTERS = 'bcdfghjklmnpqrstvwxz2456789';

const generateServerName = ({ spec }: Context): string =>
  `${spec.clusterName}-${spec.clusterId}-${spec.topology.zone}-${Array.from({ length: 6 }, () => LETTERS.charAt(randomInt(LETTERS.length))).join('')}`;

export const isOutdated = (server: Server, zone: SpecOf<typeof OBZone>): boolean =>
  storageClassesOf(server.spec.observerTemplate) !== storageClassesOf(zone.observerTemplate);

export const isStarting = ({ status }: Server): boolean => (status?.status || 'new') === 'new';

const isDown = ({ status }: Server): boolean =>
  status?.status === 'recover observer' || status?.obStatus === 'INACTIVE';

export async function planScaleUp(c: Context): Promise<ScaleUpPlan> {
  const stray = (await c.list(OBServer, { 'ref-obzone': c.name })).find(
    (server) => isViableServer(server) && server.metadata.labels?.['ref-uid'] !== c.object.metadata.uid,
  );
  if (stray !== undefined)
    throw failed(
      'RestoredCopy',
      `OBServer ${stray.metadata.name} belongs to an earlier OBZone with this name; refusing to create empty servers next to it`,
    );
  const length = c.spec.topology.replica - (await c.children(OBServer)).filter(isViableServer).length;
  return { create: Array.from({ length }, () => generateServerName(c)) };
}

/**
 * Deletes all terminating or broken servers first, then those that never started, those that are down, and those with the
 * highest `deletion-priority`, newest first among equals.
 */
export async function planScaleDown(c: Context): Promise<ScaleDownPlan> {
  const servers = await c.children(OBServer);
  const priority = (server: Server): number =>
    Number(getOceanbaseAnnotation(server, 'deletion-priority')) || 0;
  const age = ({ metadata }: Server): number => Date.parse(metadata.creationTimestamp ?? '');
  const remaining = servers
    .filter(isViableServer)
    .toSorted(
      (a, b) =>
        Number(isStarting(a)) - Number(isStarting(b)) ||
        Number(isDown(a)) - Number(isDown(b)) ||
        priority(a) - priority(b) ||
        age(a) - age(b),
    )
    .slice(0, c.spec.topology.replica);
  return { delete: servers.filter((server) => !remaining.includes(server)).map(refOf) };
}

export async function planReplacement(c: Context): Promise<ReplacementPlan> {
  const servers = (await c.children(OBServer)).filter(isViableServer);
  const spares = servers.length - c.spec.topology.replica;
  return {
    replace: servers
      .filter((server) => isOutdated(server, c.spec))
      .map((server, index) => ({ ...refOf(server), by: index < spares ? undefined : generateServerName(c) })),
  };
}
