/** Decides how to adopt a placement, at the start of every epoch and after the hub was rolled back (P13.3). Pure. */
import type { AdoptionContext, Adoption } from './rules.js';
import { allowFailover, destinationOf, decideByRules } from './rules.js';
import { lastVrgOf, type PlacementObservation } from '../contract/observation.js';
import type { PlacementAction, RecordedPlan, WriteToken } from '../contract.js';
import {
  clusterAnswerOf,
  foundVrgOf,
  hasFinalSyncFlag,
  hasRestored,
  isVrgPrimary,
  otherClusterOf,
  vrgWorkOf,
  findPrimaryVrg,
} from '../facts.js';
import {
  MAX_TOKEN_NUMBER,
  compareFencingTokens,
  formatFencingToken,
  parseFencingToken,
} from '../../../api/placement/token.js';
import { PLACEMENT_SEQUENCES } from '../moves/steps.js';
import type { PlacementStepName } from '../moves/steps.js';
import type { PlacementSequenceName } from '../terms.js';
import { showsVolSync } from '../volsync.js';

/** The highest fence in the plan, on the hub or on any cluster (P13.3). */
export function highestFence({ obs, clusters, plan }: AdoptionContext): number {
  return Math.max(
    plan?.fence ?? 0,
    ...tokensOf(obs, clusters).map((token) => parseFencingToken(token)?.fence ?? 0),
  );
}

/** All tokens found on the hub and the clusters. */
export function tokensOf(obs: PlacementObservation, clusters: readonly string[]): WriteToken[] {
  const all = clusters.flatMap((cluster) => {
    const answer = clusterAnswerOf(obs, cluster);
    const seen = lastVrgOf(answer);
    return [seen?.token, vrgWorkOf(obs, cluster)?.token];
  });
  return [...all, obs.hub.decision.token].filter((token) => token !== undefined);
}

/** Clusters whose agent would delete the VRG because it lacks one of our ManifestWorks (P13.3). */
export const findOrphanedVrgs = ({
  obs,
  clusters,
  uid,
}: Pick<AdoptionContext, 'obs' | 'uid'> & { clusters: readonly string[] }): string[] =>
  clusters.filter((cluster) => {
    const vrg = foundVrgOf(obs, cluster)?.vrg;
    if (vrg === undefined || vrg.deleting || vrg.unsupported !== undefined) return false;
    return vrg.drpcUid !== uid || vrgWorkOf(obs, cluster) === undefined;
  });

/** Infers from the phase and spec which action was in progress when Ramen was stopped (P13.3). */
export function inferRamenPlan(context: AdoptionContext): RecordedPlan | undefined {
  const { desired, obs, clusters } = context;
  const { phase = '', progression, plan } = obs.hub.drpc ?? {};
  const { action } = desired.spec;
  const target = destinationOf(desired.spec) ?? '';
  if (
    action === undefined ||
    plan !== undefined ||
    tokensOf(obs, clusters).length > 0 ||
    !clusters.includes(target)
  )
    return undefined;
  const phases = action === 'Failover' ? ['FailingOver', 'FailedOver'] : ['Relocating', 'Relocated'];
  const isPromoted = vrgWorkOf(obs, target)?.replicationState === 'primary';
  if (!phases.includes(phase) || progression === 'Completed' || (phase === phases[1] && !isPromoted))
    return undefined;
  return buildPlanFromSpec(context, action, target);
}

function buildPlanFromSpec(
  { uid, desired, obs, clusters }: AdoptionContext,
  action: PlacementAction,
  target: string,
): RecordedPlan {
  const { lastCluster, lastAction } = obs.hub.drpc ?? {};
  const { dryRun = false } = desired.spec;
  const { current = null, retained } = obs.hub.decision;
  return {
    uid,
    fence: 0,
    plan: 1,
    generation: desired.generation,
    action,
    sequence: action === 'Relocate' ? 'relocate' : dryRun ? 'test' : 'failover',
    home: otherClusterOf(clusters, target),
    target,
    clusters: [...clusters],
    dryRun,
    decision: { current, retained },
    before: {
      phase: '',
      lastCluster,
      vrgUid: findPrimaryVrg(obs)?.uid,
      ...((lastAction === 'Failover' || lastAction === 'Relocate') && { lastAction }),
    },
    startedAt: obs.at,
  };
}

export function decideAdoption(context: AdoptionContext): Adoption {
  const known = knownPlan(context);
  if (known?.kind === 'store' || (known?.kind === 'plan' && !known.isOver)) return known;
  return decideUnknownFinalSync(context) ?? known ?? decideByRules(context);
}

/**
 * An unknown plan left a VolSync primary with a final-sync flag. It cannot return by way of Secondary, because it has
 * no snapshot to restore, so the relocation can only be finished (P19.11).
 */
function decideUnknownFinalSync(context: AdoptionContext): Adoption | undefined {
  const { obs, clusters, desired, plan, written } = context;
  const home = clusters.find((cluster) => hasFinalSyncFlag(obs, cluster) && showsVolSync(obs, cluster));
  if (home === undefined) return undefined;
  const target = otherClusterOf(clusters, home);
  const isTargetPrimary = [foundVrgOf(obs, target)?.vrg, vrgWorkOf(obs, target)].some(
    (vrg) => vrg?.replicationState === 'primary',
  );
  // A failover has already replaced the relocation.
  if (isTargetPrimary) return undefined;
  const isRequested = desired.spec.action === 'Relocate' && desired.spec.preferredCluster === target;
  const isKnown = clusters.every((cluster) => foundVrgOf(obs, cluster) !== undefined);
  if (isRequested && isKnown && written === undefined) {
    const resumed = { ...buildPlanFromSpec(context, 'Relocate', target), plan: (plan?.plan ?? 0) + 1 };
    return { kind: 'plan', plan: resumed, isOver: false, home };
  }
  return allowFailover(
    '2/≥1',
    `${home} is in the final sync of a relocation, which cannot be reversed with VolSync; to finish it without data loss, set action: Relocate and preferredCluster: ${target}`,
  );
}

/** Adopts by the recorded plan, if that plan can be trusted. */
function knownPlan(context: AdoptionContext): Adoption | undefined {
  const { plan, obs, clusters, store, written } = context;
  if (plan === undefined || !plan.clusters.every((cluster) => clusters.includes(cluster))) return undefined;
  const edge: WriteToken = formatFencingToken({
    fence: plan.fence,
    plan: plan.plan,
    write: MAX_TOKEN_NUMBER,
  });
  if (tokensOf(obs, clusters).some((token) => compareFencingTokens(token, edge) > 0)) return undefined;
  // A VRG is older than this workflow's last write only if the hub was rolled back.
  const isBehind = Object.entries(written ?? {}).some(([cluster, token]) => {
    const vrg = foundVrgOf(obs, cluster)?.vrg;
    return vrg !== undefined && compareFencingTokens(vrg.token, token) < 0;
  });
  if (isBehind) return undefined;
  // Any user who creates the object can put a plan in it, so a plan alone proves nothing.
  if (
    clusters.every(
      (cluster) => clusterAnswerOf(obs, cluster).kind === 'Absent' && vrgWorkOf(obs, cluster) === undefined,
    )
  )
    return undefined;
  // The plan's progress on its target is unknown.
  if (
    plan.done === undefined &&
    clusterAnswerOf(obs, plan.target).kind === 'Unknown' &&
    vrgWorkOf(obs, plan.target) === undefined
  )
    return undefined;
  const places = placesOf(plan);
  if (clusters.some((cluster) => clusterAnswerOf(obs, cluster).kind === 'Unknown')) {
    if (store === undefined) return { kind: 'store' };
    if (store.kind === 'Unknown') return undefined;
    if (store.kind === 'Found' && !places.includes(store.cluster) && store.at > plan.startedAt)
      return undefined;
  }
  if (plan.done === undefined) return { kind: 'plan', plan, isOver: false, home: homeOfRunning(plan, obs) };
  const [home] = places;
  const answer = home === undefined ? undefined : clusterAnswerOf(obs, home);
  // The plan cannot explain a primary on a cluster other than the one where it ended.
  if (answer?.kind !== 'Unknown' && (answer === undefined || !isVrgPrimary(answer))) return undefined;
  const isOtherPrimary = clusters.some(
    (cluster) => cluster !== home && foundVrgOf(obs, cluster)?.vrg.replicationState === 'primary',
  );
  return isOtherPrimary && plan.done === 'Completed' ? undefined : { kind: 'plan', plan, isOver: true, home };
}

/** The clusters where the application may be during or after a plan. */
function placesOf({ done, home, target, sequence }: RecordedPlan): string[] {
  if (done === undefined) return [home, target];
  if (done === 'Dropped' || sequence === 'revert') return [home];
  return [target];
}

const homeOfRunning = (plan: RecordedPlan, obs: PlacementObservation): string | undefined => {
  if (plan.sequence === 'deploy') return undefined;
  const isMoved =
    !plan.dryRun &&
    isVrgPrimary(clusterAnswerOf(obs, plan.target)) &&
    !isVrgPrimary(clusterAnswerOf(obs, plan.home));
  return isMoved ? plan.target : plan.home;
};

/**
 * Returns the step at which a recorded plan resumes: the last step whose predecessors are all confirmed by the clusters
 * and manifests. A repeated step detects work that is already done.
 */
export function findResumeStep(plan: RecordedPlan, obs: PlacementObservation): PlacementStepName {
  const { home, target, sequence } = plan;
  const hasState = (cluster: string, state: string): boolean =>
    vrgWorkOf(obs, cluster)?.replicationState === state ||
    foundVrgOf(obs, cluster)?.vrg.replicationState === state;
  const vrg = foundVrgOf(obs, home)?.vrg;
  const work = vrgWorkOf(obs, home);
  switch (sequence) {
    case 'failover':
    case 'test':
      if (foundVrgOf(obs, target)?.vrg.replicationState === 'primary') return 'F6';
      if (hasState(target, 'primary')) return 'F5';
      return obs.hub.decision.retained.includes(home) ? 'F4' : 'F2';
    case 'relocate': {
      const isRunning = vrg?.runFinalSync === true || work?.runFinalSync === true;
      const isPrepared = vrg?.prepareForFinalSync === true || work?.prepareForFinalSync === true;
      if (home === target) {
        const isBack = vrg?.replicationState === 'primary' && work?.replicationState !== 'secondary';
        return isBack && !isRunning && !isPrepared ? 'R6' : 'R5';
      }
      if (hasState(target, 'primary')) return 'R6';
      if (hasState(home, 'secondary')) return 'R5';
      return isRunning ? 'R4' : 'R2';
    }
    case 'deploy':
    case 'failoverHome':
    case 'relocateHome':
    case 'promote':
    case 'revert':
      return firstOf(sequence);
  }
}

const firstOf = (sequence: PlacementSequenceName): PlacementStepName => PLACEMENT_SEQUENCES[sequence][0];

/**
 * Returns the decisions that a plan had already written, if they were lost and must be rewritten first. Returns
 * undefined if there is nothing to repair.
 */
export function findLostDecision(
  plan: RecordedPlan,
  at: PlacementStepName,
  obs: PlacementObservation,
): { current: string | null; retained: string[] } | undefined {
  const { decision } = obs.hub;
  if (decision.current !== undefined || decision.retained.length > 0) return undefined;
  const { current, retained } = plan.decision;
  const all = [...new Set([...retained, ...(current === null ? [] : [current])])];
  if (all.length === 0) return undefined;
  switch (at) {
    case 'F5':
    case 'F6': {
      const old = otherClusterOf(plan.clusters, plan.target);
      const isReleased = foundVrgOf(obs, old)?.vrg.replicationState === 'secondary';
      if (isReleased) return undefined;
      // A restored target may already run the workload, and removing the workload would delete its volumes (P4.4a).
      const isRestored = hasRestored(obs, plan.target);
      return { current: null, retained: [...new Set([...all, ...(isRestored ? [plan.target] : [])])] };
    }
    case 'F2':
    case 'F4':
    case 'FH':
    case 'P1':
    case 'RH':
      return { current, retained };
    case 'R4':
    case 'R5':
      return { current: null, retained: [] };
    case 'R2': {
      // With the flag set, treat the decision as removed on purpose: the way back leads through Secondary.
      const vrg = foundVrgOf(obs, plan.home)?.vrg;
      return vrg !== undefined && !vrg.prepareForFinalSync && isVrgPrimary(clusterAnswerOf(obs, plan.home))
        ? { current, retained }
        : undefined;
    }
    default:
      return undefined;
  }
}
