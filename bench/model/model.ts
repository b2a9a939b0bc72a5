/**
 * Predicts what a fleet of clusters needs when all of them fail over at once, from the measured cost of a run. The
 * bound is based only on CPU time. It ignores disks, networks and the duration of the actions themselves.
 */

/** The CPU seconds of one run, by process. Temporal's include its store if that runs in the same process. */
export interface RunCosts {
  temporal: number;
  worker: number;
  bridge: number;
  apiserver: number;
  etcd: number;
  /** Temporal's PostgreSQL. Defaults to 0. */
  postgres?: number;
}

/** The size and resources of the fleet that fails over. */
export interface Fleet {
  clusters: number;
  /** The number of plans per cluster that start at the same time, with one run each. */
  plans: number;
  /** Cores that API server, etcd, bridge and worker of one cluster share. */
  clusterCores: number;
  /** Workers of one cluster. */
  workers: number;
  /** Cores of the Temporal service that all clusters share. */
  temporalCores: number;
  /** Cores of its PostgreSQL. */
  databaseCores: number;
}

/**
 * The share of a machine's CPU time that a burst was measured to use. For the rest, the processes wait for each other.
 */
export const USABLE_CPU_SHARE = 0.85;
/**
 * The share of a worker's CPU time that is spent on its single workflow thread. More workers speed this up, but more
 * cores do not. Taken from a profile of 100 concurrent 3x3 runs (three stages of three actions).
 */
export const WORKFLOW_THREAD_SHARE = 0.5;

/** A resource that all runs, or all runs of one cluster, compete for. */
export interface Bottleneck {
  name: string;
  /** The seconds until the last run finishes, if this were the only bottleneck. */
  seconds: number;
}

/** When the last run finishes, and which resources limit it. */
export interface Prediction {
  runs: number;
  /** The bottlenecks, slowest first. */
  passages: Bottleneck[];
  seconds: number;
  runsPerMinute: number;
}

/** Predicts the failover time of a fleet from the cost of one run. */
export function predictFleetFailover(costs: RunCosts, fleet: Fleet): Prediction {
  const { clusters, plans, clusterCores, workers, temporalCores, databaseCores } = fleet;
  const { postgres = 0 } = costs;
  const runs = clusters * plans;
  const inCluster = costs.worker + costs.bridge + costs.apiserver + costs.etcd;
  const passages: Bottleneck[] = [
    {
      name: `Temporal, ${temporalCores} cores for all`,
      seconds: (runs * costs.temporal) / temporalCores / USABLE_CPU_SHARE,
    },
    ...(postgres === 0
      ? []
      : [
          {
            name: `PostgreSQL, ${databaseCores} cores for all`,
            seconds: (runs * postgres) / databaseCores / USABLE_CPU_SHARE,
          },
        ]),
    {
      name: `a cluster, ${clusterCores} cores`,
      seconds: (plans * inCluster) / clusterCores / USABLE_CPU_SHARE,
    },
    {
      name: `workflow thread of ${workers === 1 ? 'the worker' : `${workers} workers`} of a cluster`,
      seconds: (plans * costs.worker * WORKFLOW_THREAD_SHARE) / workers,
    },
    { name: 'the bridge of a cluster, one thread', seconds: plans * costs.bridge },
  ].sort((a, b) => b.seconds - a.seconds);
  const seconds = passages[0]?.seconds ?? 0;
  return { runs, passages, seconds, runsPerMinute: (runs / seconds) * 60 };
}

/** Predicts the time when everything runs on one machine, as in the benchmark. It is used to validate the model. */
export function predictOnOneMachine(costs: RunCosts, machine: { cores: number; runs: number }): number {
  const { temporal, worker, bridge, apiserver, etcd, postgres = 0 } = costs;
  return (
    (machine.runs * (temporal + worker + bridge + apiserver + etcd + postgres)) /
    machine.cores /
    USABLE_CPU_SHARE
  );
}
