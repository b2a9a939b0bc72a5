import type { ClusterBundle, StageFindings, StageOrder } from '../../../../api/migration/messages.js';
import type { ValidationObjection, ClusterTally } from '../../../../workflows/migration/contract-steps.js';
import { reconcileClusters, type WaitReason } from '../each-cluster.js';
import type { HubStepContext } from '../hub.js';

/** The context in which a hub executes an order. */
export interface OrderContext extends HubStepContext {
  order: StageOrder;
  /** The time left for waiting, in milliseconds. */
  remainingMs(): number;
  /** Sends an interim report. */
  report(findings: StageFindings): Promise<void>;
  sendBundle(bundle: Pick<ClusterBundle, 'total' | 'clusters'>): Promise<void>;
}

/** Reconciles clusters for as long as the order allows. */
export const reconcileOrderClusters = (
  job: OrderContext,
  clusters: string[],
  advance: (name: string) => Promise<WaitReason>,
): Promise<ClusterTally> => reconcileClusters(job, { clusters, waitMs: job.remainingMs() }, advance);

/** Builds the findings for a set of tallies. They report success only if every cluster is done in every tally. */
export const findingsFromTallies = (...tallies: ClusterTally[]): StageFindings =>
  findingsFromObjections(
    tallies
      .flatMap(({ open, failed }) => Object.entries({ ...open, ...failed }))
      .map(([cluster, message]) => ({ cluster, message })),
  );

export function findingsFromObjections(
  objections: readonly Omit<ValidationObjection, 'reason'>[],
): StageFindings {
  const [first] = objections;
  if (first === undefined) return {};
  const more = objections.length > 1 ? `; and ${objections.length - 1} more` : '';
  return {
    errMessage: `${first.cluster === undefined ? '' : `cluster ${first.cluster}: `}${first.message}${more}`,
    clusterErrors: Object.fromEntries(
      objections.flatMap(({ cluster, message }) => (cluster === undefined ? [] : [[cluster, message]])),
    ),
  };
}
