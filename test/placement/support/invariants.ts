/**
 * Checks I1 to I5, P4.4 and the VolSync rules against every write on the hub for one application. Shares no code with
 * the product.
 */
import type { SimVrg } from '../../../local/placement/kinds.js';
import type { HubObjectVersion } from './hub-history.js';

const TOKEN = 'dr.bkbcs.tencent.com/token';
const RETAINED = 'dr.bkbcs.tencent.com/retained';

/** The state of the hub after the writes so far. */
interface Hub {
  manifests: Record<string, SimVrg | undefined>;
  /** For each cluster, every VRG that its views have reported since its manifest last changed role. */
  shown: Record<string, SimVrg[] | undefined>;
  decisions: { clusterName: string; reason: string }[];
  /** Clusters whose decision was removed and that have not been promoted since. */
  unplaced: Set<string>;
  tokens: Record<string, string | undefined>;
  plan?: { uid: string; action: string; sequence: string; home: string; target: string; done?: string };
  /** A failover is running or was abandoned, so the old primary's manifest may still be primary. */
  mayHaveTwo: boolean;
}

const peerOf = (cluster: string): string => (cluster === 'east' ? 'west' : 'east');
const isPrimary = (vrg: SimVrg | undefined): boolean =>
  vrg?.spec.replicationState === 'primary' && vrg.spec.dryRun !== true;
const isFlagged = (vrg: SimVrg | undefined): boolean =>
  vrg?.spec.prepareForFinalSync === true || vrg?.spec.runFinalSync === true;
const has = (vrg: SimVrg, type: string): boolean =>
  vrg.status?.conditions?.some(
    (one) => one.type === type && one.status === 'True' && one.observedGeneration === vrg.metadata.generation,
  ) === true;
const isRestored = (vrg: SimVrg): boolean =>
  vrg.spec.replicationState === 'primary' && has(vrg, 'ClusterDataReady');
const isReady = (vrg: SimVrg): boolean =>
  isRestored(vrg) && vrg.status?.state === 'Primary' && has(vrg, 'DataReady');
const hasSecondarySpec = (vrg: SimVrg): boolean => vrg.spec.replicationState === 'secondary';
const isSecondary = (vrg: SimVrg): boolean =>
  hasSecondarySpec(vrg) && vrg.status?.state === 'Secondary' && has(vrg, 'DataReady');
const hasReported = ({ shown }: Hub, cluster: string, test: (vrg: SimVrg) => boolean): boolean =>
  shown[cluster]?.some(test) === true;

/** Returns the invariant violations for the application `app` in a namespace. */
export function findInvariantViolations(versions: readonly HubObjectVersion[], namespace: string): string[] {
  const hub: Hub = {
    manifests: {},
    shown: {},
    decisions: [],
    unplaced: new Set(),
    tokens: {},
    mayHaveTwo: false,
  };
  return versions.flatMap((version) => {
    const { resource, namespace: place, name, object } = version;
    if (name === `app-${namespace}-vrg-mw`) return [...checkManifestWrite(hub, version)];
    if (name === `app-${namespace}-vrg-mcv`) {
      const result = (object?.['status'] as { result?: Partial<SimVrg> } | undefined)?.result;
      if (result?.spec !== undefined) (hub.shown[place] ??= []).push(result as SimVrg);
    }
    if (place !== namespace || object === undefined) return [];
    return [
      ...(resource === 'placementdecisions' || (resource === 'placementrules' && name === 'app')
        ? checkDecisionWrite(hub, version)
        : checkPlanWrite(hub, version)),
    ];
  });
}

function* checkTokenWrite({ tokens }: Hub, of: string, token: string | undefined): Generator<string> {
  if (token === undefined) return;
  if (token.localeCompare(tokens[of] ?? '', 'en', { numeric: true }) < 0)
    yield `P3.2: token ${token} overwrites ${tokens[of]} of ${of}`;
  tokens[of] = token;
}

function* checkManifestWrite(hub: Hub, { namespace: cluster, object }: HubObjectVersion): Generator<string> {
  const before = hub.manifests[cluster];
  const now = (object?.['spec'] as { workload: { manifests: SimVrg[] } } | undefined)?.workload.manifests[0];
  const peer = peerOf(cluster);
  hub.manifests[cluster] = now;
  yield* checkTokenWrite(hub, cluster, now?.metadata.annotations?.[TOKEN]);
  if (before === undefined || now === undefined) return;
  yield* checkVolSyncWrite(hub, cluster, before, now);
  if (isPrimary(now) && isFlagged(before) && !isFlagged(now) && hub.unplaced.has(cluster))
    yield `P4.4b: ${cluster} loses its flag after its decision`;
  if (isPrimary(now) && !isPrimary(before)) {
    if (isPrimary(hub.manifests[peer]) && !hub.mayHaveTwo) yield 'I1: both manifests are primary';
    if (hub.unplaced.delete(cluster) && hasSecondarySpec(before) && !hasReported(hub, cluster, isSecondary))
      yield `P4.4c: ${cluster} is promoted before it was Secondary`;
    const { sequence, home = '' } = hub.plan ?? {};
    if (
      sequence === 'relocate' &&
      !hasReported(hub, home, (vrg) => isSecondary(vrg) && has(vrg, 'DataProtected'))
    )
      yield `I2: ${cluster} is promoted before ${home} is Secondary with its data protected`;
  }
  if (
    isPrimary(before) &&
    hasSecondarySpec(now) &&
    now.spec.action === 'Failover' &&
    !hasReported(hub, peer, isReady)
  )
    yield `I4: ${cluster} is demoted before ${peer} is Ready`;
  if (before.spec.replicationState !== now.spec.replicationState) hub.shown[cluster] = [];
}

const destinationsOf = ({ spec }: SimVrg): string[] =>
  (spec.volSync?.rdSpec ?? []).map(({ protectedPVC }) => protectedPVC.name);

function* checkVolSyncWrite(hub: Hub, cluster: string, before: SimVrg, now: SimVrg): Generator<string> {
  const [had, kept] = [destinationsOf(before), destinationsOf(now)];
  if (hasSecondarySpec(before) && !hasSecondarySpec(now) && had.some((claim) => !kept.includes(claim)))
    yield `P19.7: ${cluster} loses an rdSpec entry as it is promoted`;
  if (isPrimary(before) && isPrimary(now) && kept.some((claim) => !had.includes(claim)))
    yield `P19.12: ${cluster} gains an rdSpec entry as a primary`;
  const isRelocatedFrom = hub.plan?.sequence === 'relocate' && hub.plan.home === cluster;
  if (
    isRelocatedFrom &&
    isPrimary(before) &&
    hasSecondarySpec(now) &&
    hasReported(
      hub,
      cluster,
      ({ status }) => status?.protectedPVCs?.some((one) => one.protectedByVolSync) === true,
    ) &&
    !hasReported(hub, cluster, ({ status }) => status?.finalSyncComplete === true)
  )
    yield `P19.10: ${cluster} is demoted before its final sync is complete`;
}

/** A PlacementRule's entries have no reason: the retained cluster is listed last and named in an annotation. */
function decisionsOf({ resource, object }: HubObjectVersion): Hub['decisions'] | undefined {
  const status = object?.['status'] as { decisions?: Hub['decisions'] } | undefined;
  if (resource !== 'placementrules' || status === undefined) return status?.decisions;
  const retained = object?.metadata.annotations?.[RETAINED];
  return (status.decisions ?? []).map(({ clusterName }, index) => ({
    clusterName,
    reason: index > 0 || clusterName === retained ? 'RetainedForFailover' : '',
  }));
}

function* checkDecisionWrite(hub: Hub, version: HubObjectVersion): Generator<string> {
  yield* checkTokenWrite(hub, 'the decision', version.object?.metadata.annotations?.[TOKEN]);
  const now = decisionsOf(version);
  if (now === undefined) return;
  const before = hub.decisions;
  hub.decisions = now;
  const missingFrom = (list: Hub['decisions']) => (one: Hub['decisions'][number]) =>
    !list.some(({ clusterName }) => clusterName === one.clusterName);
  if (now.filter(({ reason }) => reason !== 'RetainedForFailover').length > 1)
    yield 'I3: two decisions are not retained';
  for (const { clusterName: cluster } of now.filter(missingFrom(before))) {
    hub.unplaced.delete(cluster);
    if (!hasReported(hub, cluster, hub.plan?.sequence === 'deploy' ? isRestored : isReady))
      yield `I3: the decision names ${cluster} before it is Ready`;
  }
  for (const { clusterName: cluster, reason } of before.filter(missingFrom(now))) {
    hub.unplaced.add(cluster);
    const last = hub.shown[cluster]?.at(-1);
    if (last === undefined || !(hasSecondarySpec(last) || isFlagged(last)))
      yield `P4.4a: ${cluster} loses its decision as a primary without a final sync`;
    if (reason === 'RetainedForFailover' && !hasReported(hub, peerOf(cluster), isReady))
      yield `I4: ${cluster} loses its retained decision before its peer is Ready`;
  }
}

function* checkPlanWrite(hub: Hub, { object }: HubObjectVersion): Generator<string> {
  const text = object?.metadata.annotations?.['dr.bkbcs.tencent.com/plan'];
  if (text?.endsWith('}') !== true || text === JSON.stringify(hub.plan)) return;
  const plan = (hub.plan = JSON.parse(text) as NonNullable<Hub['plan']>);
  if (plan.done === undefined && ['failover', 'promote'].includes(plan.sequence)) hub.mayHaveTwo = true;
  // A plan with another object's UID was restored from a backup.
  if (plan.done !== 'Completed' || plan.uid !== object?.metadata.uid) return;
  hub.mayHaveTwo = false;
  const end = plan.sequence === 'revert' ? plan.home : plan.target;
  const isConsistent =
    isPrimary(hub.manifests[end]) &&
    !isPrimary(hub.manifests[peerOf(end)]) &&
    hub.decisions.map(({ clusterName }) => clusterName).join() === end;
  if (!isConsistent) yield `I5: ${plan.sequence} has ended without one primary and its decision on ${end}`;
}
