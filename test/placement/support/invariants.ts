/** Checks I1 to I5 and P4.4 against every write on the hub for one application. Shares no code with the product. */
import type { Vrg } from '../../../local/placement/kinds.js';
import type { Version } from './hub-history.js';

const TOKEN = 'dr.bkbcs.tencent.com/token';

/** The state of the hub after the writes so far. */
interface Hub {
  manifests: Record<string, Vrg | undefined>;
  /** For each cluster, every VRG that its views have reported since its manifest last changed role. */
  shown: Record<string, Vrg[] | undefined>;
  decisions: { clusterName: string; reason: string }[];
  /** Clusters whose decision was removed and that have not been promoted since. */
  unplaced: Set<string>;
  tokens: Record<string, string | undefined>;
  plan?: { uid: string; action: string; sequence: string; home: string; target: string; done?: string };
  /** A failover is running or was abandoned, so the old primary's manifest may still be primary. */
  mayHaveTwo: boolean;
}

const peerOf = (cluster: string): string => (cluster === 'east' ? 'west' : 'east');
const isPrimary = (vrg: Vrg | undefined): boolean =>
  vrg?.spec.replicationState === 'primary' && vrg.spec.dryRun !== true;
const isFlagged = (vrg: Vrg | undefined): boolean =>
  vrg?.spec.prepareForFinalSync === true || vrg?.spec.runFinalSync === true;
const has = (vrg: Vrg, type: string): boolean =>
  vrg.status?.conditions?.some(
    (one) => one.type === type && one.status === 'True' && one.observedGeneration === vrg.metadata.generation,
  ) === true;
const isRestored = (vrg: Vrg): boolean =>
  vrg.spec.replicationState === 'primary' && has(vrg, 'ClusterDataReady');
const isReady = (vrg: Vrg): boolean =>
  isRestored(vrg) && vrg.status?.state === 'Primary' && has(vrg, 'DataReady');
const saysSecondary = (vrg: Vrg): boolean => vrg.spec.replicationState === 'secondary';
const isSecondary = (vrg: Vrg): boolean =>
  saysSecondary(vrg) && vrg.status?.state === 'Secondary' && has(vrg, 'DataReady');
const hasShown = ({ shown }: Hub, cluster: string, test: (vrg: Vrg) => boolean): boolean =>
  shown[cluster]?.some(test) === true;

/** Returns the invariant violations for the application `app` in a namespace. */
export function violationsOf(versions: readonly Version[], namespace: string): string[] {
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
    if (name === `app-${namespace}-vrg-mw`) return [...manifestWritten(hub, version)];
    if (name === `app-${namespace}-vrg-mcv`) {
      const result = (object?.['status'] as { result?: Partial<Vrg> } | undefined)?.result;
      if (result?.spec !== undefined) (hub.shown[place] ??= []).push(result as Vrg);
    }
    if (place !== namespace || object === undefined) return [];
    return [
      ...(resource === 'placementdecisions' ? decisionWritten(hub, version) : planWritten(hub, version)),
    ];
  });
}

function* tokenWritten({ tokens }: Hub, of: string, token: string | undefined): Generator<string> {
  if (token === undefined) return;
  if (token.localeCompare(tokens[of] ?? '', 'en', { numeric: true }) < 0)
    yield `P3.2: token ${token} overwrites ${tokens[of]} of ${of}`;
  tokens[of] = token;
}

function* manifestWritten(hub: Hub, { namespace: cluster, object }: Version): Generator<string> {
  const before = hub.manifests[cluster];
  const now = (object?.['spec'] as { workload: { manifests: Vrg[] } } | undefined)?.workload.manifests[0];
  const peer = peerOf(cluster);
  hub.manifests[cluster] = now;
  yield* tokenWritten(hub, cluster, now?.metadata.annotations?.[TOKEN]);
  if (before === undefined || now === undefined) return;
  if (isPrimary(now) && isFlagged(before) && !isFlagged(now) && hub.unplaced.has(cluster))
    yield `P4.4b: ${cluster} loses its flag after its decision`;
  if (isPrimary(now) && !isPrimary(before)) {
    if (isPrimary(hub.manifests[peer]) && !hub.mayHaveTwo) yield 'I1: both manifests are primary';
    if (hub.unplaced.delete(cluster) && saysSecondary(before) && !hasShown(hub, cluster, isSecondary))
      yield `P4.4c: ${cluster} is promoted before it was Secondary`;
    const { sequence, home = '' } = hub.plan ?? {};
    if (
      sequence === 'relocate' &&
      !hasShown(hub, home, (vrg) => isSecondary(vrg) && has(vrg, 'DataProtected'))
    )
      yield `I2: ${cluster} is promoted before ${home} is Secondary with its data protected`;
  }
  if (
    isPrimary(before) &&
    saysSecondary(now) &&
    now.spec.action === 'Failover' &&
    !hasShown(hub, peer, isReady)
  )
    yield `I4: ${cluster} is demoted before ${peer} is Ready`;
  if (before.spec.replicationState !== now.spec.replicationState) hub.shown[cluster] = [];
}

function* decisionWritten(hub: Hub, { object }: Version): Generator<string> {
  yield* tokenWritten(hub, 'the decision', object?.metadata.annotations?.[TOKEN]);
  const now = (object?.['status'] as { decisions?: Hub['decisions'] } | undefined)?.decisions;
  if (now === undefined) return;
  const before = hub.decisions;
  hub.decisions = now;
  const lacking = (list: Hub['decisions']) => (one: Hub['decisions'][number]) =>
    !list.some(({ clusterName }) => clusterName === one.clusterName);
  if (now.filter(({ reason }) => reason !== 'RetainedForFailover').length > 1)
    yield 'I3: two decisions are not retained';
  for (const { clusterName: cluster } of now.filter(lacking(before))) {
    hub.unplaced.delete(cluster);
    if (!hasShown(hub, cluster, hub.plan?.sequence === 'deploy' ? isRestored : isReady))
      yield `I3: the decision names ${cluster} before it is Ready`;
  }
  for (const { clusterName: cluster, reason } of before.filter(lacking(now))) {
    hub.unplaced.add(cluster);
    const last = hub.shown[cluster]?.at(-1);
    if (last === undefined || !(saysSecondary(last) || isFlagged(last)))
      yield `P4.4a: ${cluster} loses its decision as a primary without a final sync`;
    if (reason === 'RetainedForFailover' && !hasShown(hub, peerOf(cluster), isReady))
      yield `I4: ${cluster} loses its retained decision before its peer is Ready`;
  }
}

function* planWritten(hub: Hub, { object }: Version): Generator<string> {
  const text = object?.metadata.annotations?.['dr.bkbcs.tencent.com/plan'];
  if (text?.endsWith('}') !== true || text === JSON.stringify(hub.plan)) return;
  const plan = (hub.plan = JSON.parse(text) as NonNullable<Hub['plan']>);
  if (plan.done === undefined && ['failover', 'promote'].includes(plan.sequence)) hub.mayHaveTwo = true;
  // A plan with another object's UID was restored from a backup.
  if (plan.done !== 'Completed' || plan.uid !== object?.metadata.uid) return;
  hub.mayHaveTwo = false;
  const end = plan.sequence === 'revert' ? plan.home : plan.target;
  const isWhole =
    isPrimary(hub.manifests[end]) &&
    !isPrimary(hub.manifests[peerOf(end)]) &&
    hub.decisions.map(({ clusterName }) => clusterName).join() === end;
  if (!isWhole) yield `I5: ${plan.sequence} has ended without one primary and its decision on ${end}`;
}
