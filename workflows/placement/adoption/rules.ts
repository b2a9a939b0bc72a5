/** The table that decides an adoption if no plan is known (P13.4). Pure. */
import type { Desired } from '../../core/contract-entity.js';
import type { StoreAnswer } from '../contract/activities.js';
import type { PlacementObservation } from '../contract/observation.js';
import type { PlacementDesired, RecordedPlan, WriteToken } from '../contract.js';
import { clusterAnswerOf, foundVrgOf, isVrgPrimary, otherClusterOf } from '../facts.js';
import type { PlacementPause } from '../state.js';

export interface AdoptionContext {
  uid: string;
  desired: Desired<PlacementDesired>;
  /** Includes a fresh read of both clusters. */
  obs: PlacementObservation;
  clusters: readonly [string, string];
  /** The workflow's own plan, or else the one in `D/plan`. */
  plan?: RecordedPlan;
  /** The last token that this workflow wrote to each cluster. A VRG with a lower token was rolled back. */
  written?: Record<string, WriteToken>;
  /** Undefined until the S3 stores have been queried. */
  store?: StoreAnswer;
}

/** The outcome of an adoption. */
export type Adoption =
  /** The S3 stores must be queried first. */
  | { kind: 'store' }
  /** A known plan resumes or has ended. */
  | { kind: 'plan'; plan: RecordedPlan; isOver: boolean; home: string | undefined }
  | { kind: 'Continue'; row: AdoptionRow; home: string | undefined }
  | ({ kind: 'AllowFailover' | 'Stop'; row: AdoptionRow } & Pick<
      PlacementPause,
      'message' | 'reason' | 'remedy'
    >);

/** The rows of P13.3: clusters that respond / VRGs found. */
export type AdoptionRow = '0' | '2/0' | '1/0' | '1/1' | '2/≥1';

interface AdoptionFacts extends AdoptionContext {
  dst: string | undefined;
  primaries: string[];
  secondaries: string[];
  unreachable: string[];
  isSameAction: boolean;
  wasDeployed: boolean;
}

type Outcome = Adoption;

/** The rule of each row. It is a table so that docs and tests can iterate over it. */
export const ADOPTION_RULES: Record<
  AdoptionRow,
  { description: string; decide: (facts: AdoptionFacts) => Outcome }
> = {
  '0': {
    description: 'neither cluster responds: Stop',
    decide: () => stop('0', 'neither cluster responds', 'ClusterUnreachable'),
  },
  '2/0': {
    description:
      '`action` is empty and `R/last-app-deployment-cluster` is absent or names the destination: Continue (deploy). Otherwise paused until the spec requests that deploy',
    decide: ({ desired, obs, dst }) => {
      const { lastCluster } = obs.hub.drpc ?? {};
      const isNew = desired.spec.action === undefined && (lastCluster === undefined || lastCluster === dst);
      if (isNew) return proceed('2/0', undefined);
      const cluster = lastCluster ?? obs.hub.decision.current ?? dst ?? 'one of the clusters';
      return {
        kind: 'AllowFailover',
        row: '2/0',
        message: 'neither cluster has a VolumeReplicationGroup',
        remedy: `There is nothing to move yet. To protect the application, remove spec.action and set spec.preferredCluster to ${cluster}`,
      };
    },
  },
  '1/0': {
    description:
      'A new application without `action` is deployed if its destination responds and one store has no record of it. Otherwise, stores are Unknown, or empty although the application was deployed: Stop. Stores are empty: Stop if the unreachable cluster is the destination, otherwise Continue. Stores have a primary: Continue if the action is unchanged and that primary is the destination and responds, otherwise AllowFailover',
    decide: (facts) => {
      const { store, dst, unreachable, wasDeployed, isSameAction } = facts;
      if (store === undefined) return { kind: 'store' };
      switch (store.kind) {
        case 'Unknown':
          // A primary writes to every store, so one empty store is evidence while a site is down for weeks.
          if (store.isNoneElsewhere === true && isNewOnLiveCluster(facts)) return proceed('1/0', undefined);
          return stop(
            '1/0',
            `an S3 store does not respond, and may have the application's data: ${store.message}`,
            'StoreUnknown',
          );
        case 'None':
          if (wasDeployed)
            return stop(
              '1/0',
              'the application was deployed, but the S3 stores have no record of it',
              'StoreUnknown',
            );
          return dst === undefined || unreachable.includes(dst)
            ? stop('1/0', `${unreachable.join(', ')} does not respond`, 'ClusterUnreachable')
            : proceed('1/0', undefined);
        case 'Found': {
          if (!isSameAction)
            return allowFailover('1/0', 'the action in the spec differs from the last action performed');
          const isHere = store.cluster === dst && dst !== undefined && !unreachable.includes(dst);
          return isHere
            ? proceed('1/0', dst)
            : allowFailover('1/0', `the S3 stores record a primary on ${store.cluster}`);
        }
      }
    },
  },
  '1/1': {
    description:
      'The primary is on the destination: Continue if the action is unchanged and the stores have no newer primary elsewhere, otherwise Stop. In all other cases AllowFailover',
    decide: (facts) => {
      const { store, dst, primaries, isSameAction, obs } = facts;
      if (dst === undefined || !primaries.includes(dst))
        return allowFailover('1/1', 'the only reachable cluster is not the primary that the spec requests');
      if (!isSameAction) return stop('1/1', 'the action in the spec differs from the last action performed');
      if (store === undefined) return { kind: 'store' };
      const synced = foundVrgOf(obs, dst)?.vrg.lastGroupSyncTime ?? '';
      const isElsewhere = store.kind === 'Found' && store.cluster !== dst && store.at > synced;
      if (store.kind === 'Unknown')
        return stop(
          '1/1',
          `an S3 store does not respond, and may have the application's data: ${store.message}`,
          'StoreUnknown',
        );
      return isElsewhere
        ? stop('1/1', `the S3 stores record a newer primary on ${store.cluster}`)
        : proceed('1/1', dst);
    },
  },
  '2/≥1': {
    description:
      'Two secondaries: Stop. Two primaries without dryRun: Stop with `TwoPrimaries`. A test copy: AllowFailover. The primary is on the destination and the action is unchanged: Continue. Otherwise AllowFailover',
    decide: ({ primaries, secondaries, dst, isSameAction, obs, clusters }) => {
      if (secondaries.length === 2) return stop('2/≥1', 'both clusters are secondary');
      if (primaries.length === 2) return stop('2/≥1', 'both clusters are primary', 'TwoPrimaries');
      const tested = clusters.find((cluster) => foundVrgOf(obs, cluster)?.vrg.dryRun === true);
      if (tested !== undefined)
        return allowFailover(
          '2/≥1',
          `${tested} runs a test copy: a Failover to ${otherClusterOf(clusters, tested)} discards it`,
        );
      if (dst !== undefined && primaries.includes(dst) && isSameAction) return proceed('2/≥1', dst);
      return allowFailover(
        '2/≥1',
        `the primary is on ${primaries[0] ?? 'neither cluster'}, which does not match the spec`,
      );
    },
  },
};

const isNewOnLiveCluster = ({ desired, dst, unreachable, wasDeployed }: AdoptionFacts): boolean =>
  !wasDeployed && desired.spec.action === undefined && dst !== undefined && !unreachable.includes(dst);

const proceed = (row: AdoptionRow, home: string | undefined): Outcome => ({ kind: 'Continue', row, home });
export const allowFailover = (row: AdoptionRow, message: string): Outcome => ({
  kind: 'AllowFailover',
  row,
  message,
});
const stop = (row: AdoptionRow, message: string, reason?: PlacementPause['reason']): Outcome => ({
  kind: 'Stop',
  row,
  message,
  ...(reason !== undefined && { reason }),
});

/** The cluster on which the spec places the application. */
export const destinationOf = ({
  action,
  failoverCluster,
  preferredCluster,
}: PlacementDesired): string | undefined => (action === 'Failover' ? failoverCluster : preferredCluster);

export function decideByRules(context: AdoptionContext): Adoption {
  const { obs, clusters, desired, plan } = context;
  const answers = clusters.filter((cluster) => clusterAnswerOf(obs, cluster).kind !== 'Unknown');
  const vrgs = answers.filter((cluster) => foundVrgOf(obs, cluster) !== undefined);
  const { lastAction, lastCluster } = obs.hub.drpc ?? {};
  // Older Ramen releases do not record the last action.
  const [actionOfPrimary] = vrgs
    .filter((cluster) => isVrgPrimary(clusterAnswerOf(obs, cluster)))
    .map((cluster) => foundVrgOf(obs, cluster)?.vrg.action);
  const facts: AdoptionFacts = {
    ...context,
    dst: destinationOf(desired.spec),
    primaries: vrgs.filter((cluster) => isVrgPrimary(clusterAnswerOf(obs, cluster))),
    secondaries: vrgs.filter((cluster) => foundVrgOf(obs, cluster)?.vrg.replicationState === 'secondary'),
    unreachable: clusters.filter((cluster) => !answers.includes(cluster)),
    isSameAction: (lastAction ?? actionOfPrimary ?? '') === (desired.spec.action ?? ''),
    wasDeployed: lastCluster !== undefined || plan !== undefined,
  };
  return ADOPTION_RULES[adoptionRowFor(answers.length, vrgs.length)].decide(facts);
}

/** Selects the row by the number of clusters that respond and the number of VRGs found. */
export function adoptionRowFor(answers: number, vrgs: number): AdoptionRow {
  if (answers === 0) return '0';
  if (answers === 1) return vrgs === 0 ? '1/0' : '1/1';
  return vrgs === 0 ? '2/0' : '2/≥1';
}
