import type { Bundle, Findings, Order } from '../../../../api/migration/messages.js';
import type { Objection, Tally } from '../../../../workflows/migration/contract-steps.js';
import { eachCluster, type Missing } from '../each-cluster.js';
import type { StepContext } from '../hub.js';

/** The context in which a hub executes an order. */
export interface Job extends StepContext {
  order: Order;
  /** The time left for waiting, in milliseconds. */
  left(): number;
  /** Sends an interim report. */
  report(findings: Findings): Promise<void>;
  sendBundle(bundle: Pick<Bundle, 'total' | 'clusters'>): Promise<void>;
}

/** Reconciles clusters for as long as the order allows. */
export const forClusters = (
  job: Job,
  clusters: string[],
  advance: (name: string) => Promise<Missing>,
): Promise<Tally> => eachCluster(job, { clusters, waitMs: job.left() }, advance);

/** Builds the findings for a set of tallies. They report success only if every cluster is done in every tally. */
export const findingsOf = (...tallies: Tally[]): Findings =>
  objecting(
    tallies
      .flatMap(({ open, failed }) => Object.entries({ ...open, ...failed }))
      .map(([cluster, message]) => ({ cluster, message })),
  );

export function objecting(objections: readonly Omit<Objection, 'reason'>[]): Findings {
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
