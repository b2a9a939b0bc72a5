/** Validates a DRPlacementControl against the objects on the hub (P2). */
import { DRPC, RAMEN_API } from '../../../api/placement/names.js';
import { validateDrpcSpec, findDrpcNeighbors, type DrpcNeighbor } from '../../../api/placement/validate.js';
import type {
  DRPlacementControl,
  DRPolicy,
  ManifestWork,
  PlacementDecision,
} from '../../../api/placement/types.js';
import type { ObserveTask } from '../../../workflows/placement/contract/activities.js';
import type {
  ClusterAnswer,
  PlacementValidation,
} from '../../../workflows/placement/contract/observation.js';
import { lastVrgOf } from '../../../workflows/placement/contract/observation.js';
import { HUB_OBJECT_KEYS, type PlacementHubClient } from '../hub.js';
import { readApplicationDestination, type DrpcContext } from '../drpc-context.js';
import { readRamenSettings } from '../settings.js';
import { isPlacementRule, type UserPlacement } from '../../../api/placement/placement-rule.js';
import { vrgInWork } from '../../../api/placement/managed-objects.js';
import { findUnsupportedFeature } from '../../../api/placement/unsupported.js';

/** The hub objects that have already been read. */
export interface DrpcValidationInput {
  scene: DrpcContext;
  placement: UserPlacement | undefined;
  decisions: readonly PlacementDecision[];
  works: readonly (ManifestWork | undefined)[];
  answers: Record<string, ClusterAnswer>;
}

/** Rejection reasons that forbid touching the objects that exist under this name on the clusters. */
const FOREIGN_REASONS: ReadonlySet<string> = new Set([
  'VrgConflict',
  'UnsupportedField',
  'LeftBehind',
  'ForeignNamespace',
]);

/**
 * Returns undefined if the DRPlacementControl no longer exists. If there are several problems, reports the first in the
 * order of P2.
 */
export async function validateDrpcOnHub(
  hub: PlacementHubClient,
  { deployed, home }: NonNullable<ObserveTask['judge']>,
  { scene, placement, decisions, works, answers }: DrpcValidationInput,
): Promise<PlacementValidation | undefined> {
  const { drpc, policy, drClusters, names, isMetro, untrustedDestination } = scene;
  if (drpc === undefined) return undefined;
  const [isPlacementAmbiguous, neighbors, opsNamespace, destination] = await Promise.all([
    !deployed && placement !== undefined && hasNamesake(hub, placement),
    // Once the VRG is ours, its name can no longer conflict.
    deployed && drpc.spec.protectedNamespaces === undefined
      ? []
      : readNeighbors(hub, drpc, names.vrgNamespace),
    readOpsNamespace(hub),
    readApplicationDestination(hub, drpc, deployed && hub.viewBudget.isCrowded(scene.clusters)),
  ]);
  const findings = validateDrpcSpec(drpc, {
    isDeployed: deployed,
    vrgNamespace: names.vrgNamespace,
    isMetro,
    drClusters,
    untrustedDestination,
    destination,
    ...(home !== undefined && { home }),
    ...(policy !== undefined && { policy }),
    ...(placement !== undefined && { placement }),
    isPlacementAmbiguous,
    decisions,
    neighbors,
    opsNamespace,
    works: works.filter((work) => work !== undefined),
    unsupported: findUnsupportedFeatures({ scene, works, answers }),
  });
  const { generation = 0 } = drpc.metadata;
  const foreign = findings.find((one) => one.kind === 'refused' && FOREIGN_REASONS.has(one.reason));
  const refused = foreign ?? findings.find(({ kind }) => kind === 'refused');
  if (refused?.kind === 'refused')
    return {
      kind: 'Refused',
      generation,
      reason: refused.reason,
      message: refused.message,
      ...(foreign !== undefined && { isForeign: true }),
      ...(refused.reason === 'NamespaceMismatch' && { isPolled: true }),
    };
  const awaited = findings.find(({ kind }) => kind === 'awaited');
  if (awaited !== undefined) return { kind: 'Awaited', generation, message: awaited.message };
  return {
    kind: 'Accepted',
    generation,
    warnings: findings
      .filter((finding) => finding.kind === 'warning')
      .map(({ reason, message }) => ({ reason, message })),
  };
}

/** Whether a Placement has a PlacementRule of the same name, or the reverse. */
async function hasNamesake(hub: PlacementHubClient, placement: UserPlacement): Promise<boolean> {
  const { namespace = '', name } = placement.metadata;
  const other = isPlacementRule(placement) ? 'Placement' : 'PlacementRule';
  return (await hub.get(HUB_OBJECT_KEYS.placement({ namespace, name }, other))) !== undefined;
}

/** By cluster, the unsupported feature of its last known VRG or its manifest (P2.8). */
const findUnsupportedFeatures = ({
  scene,
  works,
  answers,
}: Pick<DrpcValidationInput, 'scene' | 'works' | 'answers'>): Record<string, string> =>
  Object.fromEntries(
    scene.clusters.flatMap((cluster, index) => {
      const [answer, manifest] = [answers[cluster], vrgInWork(works[index])];
      const feature =
        (answer && lastVrgOf(answer)?.unsupported) ?? (manifest && findUnsupportedFeature(manifest));
      return feature === undefined ? [] : [[cluster, feature]];
    }),
  );

async function readOpsNamespace(
  hub: PlacementHubClient,
): Promise<{ kind: 'read'; name?: string } | { kind: 'unread'; message: string }> {
  const read = await readRamenSettings(hub);
  if (read.kind === 'bad') return { kind: 'unread', message: read.message };
  const { opsNamespace } = read.settings;
  return { kind: 'read', ...(opsNamespace !== undefined && { name: opsNamespace }) };
}

/**
 * Lists the DRPlacementControls that may conflict with this one. Any user can annotate a new one with any namespace, so
 * the annotation is trusted only where an ApplicationSet would be.
 */
async function readNeighbors(
  hub: PlacementHubClient,
  self: DRPlacementControl,
  vrgNamespace: string,
): Promise<DrpcNeighbor[]> {
  // A hub can have many. Only one whose name is a prefix of our ManifestWork's name can produce the same ManifestWork
  // name.
  const parts = `${self.metadata.name}-${vrgNamespace}`.split('-');
  const selections =
    self.spec.protectedNamespaces === undefined
      ? parts
          .slice(1)
          .map((_, index) => ({ fieldSelector: `metadata.name=${parts.slice(0, index + 1).join('-')}` }))
      : [{}];
  const [controls, policies] = await Promise.all([
    Promise.all(selections.map((selection) => hub.list<DRPlacementControl>(DRPC, selection))),
    hub.list<DRPolicy>({ apiVersion: RAMEN_API, kind: 'DRPolicy' }),
  ]);
  return findDrpcNeighbors(self, controls.flat(), policies).map((other) =>
    hub.gitopsNamespaces.includes(other.namespace) ? other : { ...other, vrgNamespace: other.namespace },
  );
}
