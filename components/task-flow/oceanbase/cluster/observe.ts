import { pending, TaskError } from 'drover/operator';
import type { ObjectOf, Pending, ReadContext, Resource, ShownOf } from 'drover/operator';
import { checkPasswords } from '../database/password-checks.js';
import { connectToCluster } from '../database/session.js';
import { OBParameter, OBZone, type OBCluster } from '../kinds/cluster.js';
import {
  findUnreadyChild,
  getOceanbaseAnnotation,
  INHERITED,
  isStandalone,
  listZonePools,
  zoneInUse,
} from '../relations.js';
import { userSecretsOf } from './defaults.js';
import { parameterDifferences, zoneDifferences } from './differences.js';
import type { EditFacts } from './edits.js';
import { buildZoneAnnotations } from './mode.js';
import { findHeldScaleIn } from './tasks.js';

type Context = ReadContext<typeof OBCluster>;

export interface ClusterFacts extends EditFacts {
  parameters: ReturnType<typeof parameterDifferences>;
  /** Why a zone cannot be deleted yet. */
  heldDeletion: Pending | undefined;
  /** Why every pending change of a zone's size has to wait. */
  heldResize: Pending | undefined;
  problem: Pending | undefined;
}

export async function observe(
  c: Context,
): Promise<{ facts: ClusterFacts; status: ShownOf<typeof OBCluster> }> {
  const [children, parameters] = await Promise.all([c.children(OBZone), c.children(OBParameter)]);
  const zones = zoneDifferences(c.spec, children);
  // No second server can join a standalone database to take over its data.
  if (isStandalone(c.object) && zones.moved.length > 0)
    zones.unsupported.push('a storage class in standalone mode');
  const pools = zones.surplus.length === 0 ? [] : await listZonePools(await connectToCluster(c, c.name));
  const blockingPool = pools.find(({ zone }) =>
    zones.surplus.some(({ spec }) => spec.topology.zone === zone),
  );
  const held = await Promise.all(zones.resized.map((pair) => findHeldScaleIn(c, pair)));
  const differences = parameterDifferences(c.spec, parameters);
  const { outage, logins } = c.status === 'running' ? await observeDatabase(c) : { logins: {} };
  return {
    facts: {
      zones,
      logins,
      otherAnnotations: listOtherAnnotations(c, children),
      parameters: differences,
      heldDeletion: blockingPool && zoneInUse(blockingPool),
      heldResize: held.includes(undefined) ? undefined : held[0],
      problem:
        outage ??
        findUnreadyChild(OBZone, children, 'running') ??
        findUnreadyChild(OBParameter, parameters, 'matched') ??
        differences.kept.map(describeKeptParameter)[0],
    },
    status: {
      image: children[0]?.spec.observerTemplate.image ?? c.spec.observer.image,
      obzones: children.map(({ metadata, status }) => ({
        zone: metadata.name,
        status: status?.status ?? '',
      })),
      parameters: parameters.map(({ spec }) => spec.parameter),
    },
  };
}

const describeKeptParameter = ({ metadata, spec: { parameter } }: ObjectOf<typeof OBParameter>): Pending =>
  pending(
    `spec.parameters no longer has ${parameter.name}, but the database keeps the value "${parameter.value}"; list it with the value that you want, or delete OBParameter "${metadata.name}" to accept this one`,
    { reason: 'UnsupportedChange' },
  );

function listOtherAnnotations(c: Context, zones: readonly ObjectOf<typeof OBZone>[]): string[] {
  const wanted = { metadata: { name: c.name, annotations: buildZoneAnnotations(c, zones) } };
  // Zones that an earlier release created in the mode `normal` have no annotation.
  const read = (object: Resource, name: (typeof INHERITED)[number]): string =>
    getOceanbaseAnnotation(object, name) || (name === 'mode' ? 'normal' : '');
  return INHERITED.filter((name) => zones.some((zone) => read(zone, name) !== read(wanted, name)));
}

/** An outage is a fact and not an error, because it must not hold up the changes that need no database. */
async function observeDatabase(c: Context): Promise<{ outage?: Pending; logins: EditFacts['logins'] }> {
  const logins: EditFacts['logins'] = {};
  try {
    const db = await connectToCluster(c, c.name);
    await db.read('zones');
    let outage: Pending | undefined;
    for (const user of ['root', 'monitor', 'proxyro'] as const) {
      const secret = userSecretsOf(c.spec)[user];
      const { kind } = await checkPasswords(c, { db, user, tenant: 'sys' }, [secret]);
      if (kind === 'accepted' || kind === 'denied') logins[user] = kind === 'accepted';
      if (kind === 'noSecret')
        outage ??= pending(
          `Secret "${secret}" is missing; create it with the current password of ${user}@sys`,
          {
            reason: 'SecretNotFound',
          },
        );
    }
    return { outage, logins };
  } catch (error) {
    if (!(error instanceof TaskError)) throw error;
    return { outage: pending(error.message, { reason: error.reason }), logins };
  }
}
