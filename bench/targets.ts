/**
 * The performance targets. They were set on two cores shared by all processes, with `etcd` running without fsync. A
 * target is evaluated only if the scenario ran at the size that the target was set for.
 */

/** A bound on a figure. */
export interface BenchTarget {
  scenario: string;
  figure: string;
  /** The required bound on the median. */
  must: { atMost: number } | { atLeast: number };
  /** The stretch goal. */
  stretch?: number;
  /** The minimum sizes at which the target applies. */
  sizes?: Record<string, number>;
  /**
   * The matching figure of the `floor` scenario. If an empty run alone accounts for at least {@link EXCUSED_FLOOR_SHARE} of
   * the measured figure, a miss is excused.
   */
  floor?: string;
}

/** The share of a figure from which a miss is attributed to Temporal itself. */
export const EXCUSED_FLOOR_SHARE = 0.85;

export const BENCH_TARGETS: readonly BenchTarget[] = [
  { scenario: 'latency', figure: '1x1 p50', must: { atMost: 180 }, stretch: 140, floor: '1x1 p50' },
  { scenario: 'latency', figure: '3x3 p50', must: { atMost: 450 }, stretch: 380, floor: '3x3 p50' },
  {
    scenario: 'latency',
    figure: '1x1 CPU per run',
    must: { atMost: 0.25 },
    stretch: 0.2,
    floor: '1x1 CPU per run',
  },
  { scenario: 'latency', figure: '1x1 API writes per run', must: { atMost: 7 } },
  { scenario: 'latency', figure: '3x3 API writes per run', must: { atMost: 13 } },
  {
    scenario: 'throughput',
    figure: '1x1 throughput',
    must: { atLeast: 450 },
    stretch: 600,
    sizes: { runs: 300 },
    floor: '1x1 throughput',
  },
  {
    scenario: 'throughput',
    figure: '3x3 throughput',
    must: { atLeast: 220 },
    sizes: { runs: 300 },
    floor: '3x3 throughput',
  },
  {
    scenario: 'throughput',
    figure: '1x1 CPU per run',
    must: { atMost: 0.25 },
    stretch: 0.2,
    floor: '1x1 CPU per run',
  },
  { scenario: 'throughput', figure: '1x1 API writes per run', must: { atMost: 7 } },
  { scenario: 'throughput', figure: '3x3 API writes per run', must: { atMost: 13 } },
  {
    scenario: 'scale',
    figure: 'CPU per run, 4 of each against 1',
    must: { atMost: 1.1 },
    sizes: { runs: 100 },
  },
  {
    scenario: 'concurrency',
    figure: 'all ended after',
    must: { atMost: 3 },
    sizes: { runs: 20, 'call-ms': 2000 },
    floor: 'waiting, all ended after',
  },
  { scenario: 'cancel', figure: 'request to terminal phase p50', must: { atMost: 1000 } },
  { scenario: 'cancel', figure: 'calls aborted', must: { atLeast: 1 } },
  { scenario: 'cancel', figure: 'status right', must: { atLeast: 1 } },
  { scenario: 'journal', figure: 'with against without', must: { atMost: 1.3 } },
  {
    scenario: 'takeover',
    figure: 'takeover to the next action',
    must: { atMost: 30 },
    sizes: { plans: 500, each: 10 },
  },
  { scenario: 'outage', figure: 'slowest emergency step beyond its limit', must: { atMost: 5 } },
  { scenario: 'outage', figure: 'start to the target named in status', must: { atMost: 10 } },
  { scenario: 'outage', figure: 'preemption to start', must: { atMost: 10 } },
  { scenario: 'outage', figure: 'beside against alone', must: { atMost: 1.5 }, sizes: { hanging: 500 } },
  { scenario: 'resume', figure: 'worker killed: finished actions repeated', must: { atMost: 0 } },
  {
    scenario: 'resume',
    figure: 'worker killed: restart to end beyond the work left',
    must: { atMost: 12 },
    stretch: 5,
  },
  { scenario: 'resume', figure: 'bridge killed: finished actions repeated', must: { atMost: 0 } },
  {
    scenario: 'resume',
    figure: 'bridge killed: restart to end beyond the work left',
    must: { atMost: 12 },
    stretch: 5,
  },
  {
    scenario: 'readmission',
    figure: 'writes of objects',
    must: { atMost: 0 },
    sizes: { plans: 500, executions: 1400 },
  },
  {
    scenario: 'readmission',
    figure: 'bridge ready after',
    must: { atMost: 3 },
    sizes: { plans: 500, executions: 1400 },
  },
  {
    scenario: 'retained',
    figure: 'memory peak, bridge',
    must: { atMost: 600 },
    sizes: { plans: 20_000, each: 5 },
  },
  { scenario: 'retained', figure: 'writes of objects', must: { atMost: 0 } },
  { scenario: 'burst', figure: 'drained after', must: { atMost: 600 }, sizes: { executions: 5000 } },
  { scenario: 'burst', figure: 'lost', must: { atMost: 0 } },
  { scenario: 'burst', figure: 'memory peak, bridge', must: { atMost: 300 }, sizes: { executions: 5000 } },
  { scenario: 'burst', figure: 'memory peak, worker', must: { atMost: 600 }, sizes: { executions: 5000 } },
  { scenario: 'commands', figure: 'get p50', must: { atMost: 400 } },
  { scenario: 'commands', figure: 'get memory peak', must: { atMost: 120 } },
  { scenario: 'commands', figure: 'help p50', must: { atMost: 200 } },
  { scenario: 'image', figure: 'size', must: { atMost: 100 } },
  ...['crd-bridge', 'worker', 'drover-server', 'hub-agent', 'gateway'].map((program) => ({
    scenario: 'image',
    figure: `${program} p50`,
    must: { atMost: 2000 },
  })),
  { scenario: 'polls', figure: 'change to next action, beyond the interval, max', must: { atMost: 300 } },
  {
    scenario: 'polls',
    figure: '1x1 p50, beside polls against alone',
    must: { atMost: 1.5 },
    sizes: { polls: 500 },
  },
  { scenario: 'steering', figure: 'request to next action p50', must: { atMost: 300 } },
  {
    scenario: 'steering',
    figure: 'creation to first action, during a drill against alone',
    must: { atMost: 1.3 },
  },
  { scenario: 'lag', figure: 'answered to visible p99', must: { atMost: 1000 }, sizes: { runs: 50 } },
  { scenario: 'long', figure: 'status size', must: { atMost: 1024 }, sizes: { stages: 200, actions: 10 } },
  {
    scenario: 'long',
    figure: 'written, of the final status',
    must: { atMost: 40 },
    sizes: { stages: 200, actions: 10 },
  },
  {
    scenario: 'long',
    figure: 'history of the largest workflow',
    must: { atMost: 19_999 },
    sizes: { stages: 200, actions: 10 },
  },
  { scenario: 'terraform', figure: 'create to apply_pending beyond the engine', must: { atMost: 1000 } },
  { scenario: 'terraform', figure: 'approve to first engine', must: { atMost: 500 } },
  { scenario: 'terraform', figure: 'end of engine to applied', must: { atMost: 700 } },
  { scenario: 'terraform', figure: 'our CPU per run', must: { atMost: 2 }, stretch: 1.2 },
  { scenario: 'terraform', figure: 'runner memory peak', must: { atMost: 72 } },
  { scenario: 'terraform', figure: 'server memory', must: { atMost: 114 } },
  { scenario: 'terraform', figure: 'cancel to engine gone', must: { atMost: 1500 } },
  { scenario: 'terraform', figure: '1 MiB stored', must: { atMost: 50 } },
  { scenario: 'terraform', figure: '1 MiB mirrored', must: { atMost: 300 } },
  {
    scenario: 'terraform-idle',
    figure: 'at rest, more than without workspaces',
    must: { atMost: 2 },
    sizes: { workspaces: 1000 },
  },
  {
    scenario: 'terraform-repository',
    figure: 'peak memory of the worker and its children',
    must: { atMost: 1024 },
    sizes: { megabytes: 500 },
  },
  {
    scenario: 'terraform-repository',
    figure: 'peak memory of the server',
    must: { atMost: 256 },
    sizes: { megabytes: 500 },
  },
  {
    scenario: 'terraform-large',
    figure: 'against the engine alone',
    must: { atMost: 1.25 },
    sizes: { resources: 2000 },
  },
  {
    scenario: 'terraform',
    figure: 'callback p50',
    must: { atMost: 20 },
    sizes: { callbacks: 1000, rate: 100 },
  },
  {
    scenario: 'terraform',
    figure: 'callbacks on one core',
    must: { atLeast: 100 },
    sizes: { callbacks: 1000 },
  },
  { scenario: 'placement', figure: 'failover own time p50', must: { atMost: 800 } },
  { scenario: 'placement', figure: 'relocate own time p50', must: { atMost: 1000 } },
  { scenario: 'placement', figure: 'failover own writes', must: { atMost: 40 } },
  { scenario: 'placement', figure: 'relocate own writes', must: { atMost: 40 } },
  { scenario: 'placement', figure: 'failover placed p50', must: { atMost: 3000 } },
  {
    scenario: 'placement',
    figure: 'at once last placed',
    must: { atMost: 90 },
    sizes: { applications: 100 },
  },
  {
    scenario: 'placement',
    figure: 'at once CPU of bridge, worker and Temporal',
    must: { atMost: 1 },
    sizes: { applications: 100 },
  },
  {
    scenario: 'placement-idle',
    figure: 'bridge and worker',
    must: { atMost: 2 },
    sizes: { applications: 1000 },
  },
  {
    scenario: 'placement-idle',
    figure: 'more memory, bridge',
    must: { atMost: 150 },
    sizes: { applications: 1000 },
  },
  { scenario: 'placement-idle', figure: 'new events', must: { atMost: 0 } },
  { scenario: 'placement-idle', figure: 'writes after a restart', must: { atMost: 0 } },
  { scenario: 'readiness', figure: 'all processes', must: { atMost: 5 }, sizes: { plans: 500 } },
  { scenario: 'console', figure: 'list shown', must: { atMost: 1200 }, sizes: { plans: 500 } },
  { scenario: 'console', figure: 'large run painted', must: { atMost: 1500 }, sizes: { actions: 2000 } },
  {
    scenario: 'console',
    figure: 'large run, page time per update',
    must: { atMost: 100 },
    sizes: { actions: 2000 },
  },
  { scenario: 'console', figure: 'status write to screen, p95', must: { atMost: 500 } },
  {
    scenario: 'console',
    figure: 'peak memory of the server',
    must: { atMost: 200 },
    sizes: { sessions: 50, executions: 5000 },
  },
  { scenario: 'flow', figure: 'bootstrap of 3 zones', must: { atMost: 12 } },
  { scenario: 'flow', figure: 'wake to the first effect', must: { atMost: 400 }, stretch: 300 },
  { scenario: 'flow', figure: 'change of a parameter', must: { atMost: 1000 } },
  { scenario: 'flow', figure: 'a bootstrap beside a database that hangs', must: { atMost: 1.2 } },
  { scenario: 'flow', figure: 'all caches running', must: { atMost: 300 }, sizes: { caches: 500 } },
  { scenario: 'flow', figure: 'a cache, operator and Temporal', must: { atMost: 0.8 } },
  { scenario: 'flow', figure: 'a cache, status writes', must: { atMost: 8 } },
  { scenario: 'flow', figure: 'at rest, operator', must: { atMost: 5 }, sizes: { caches: 500 } },
  { scenario: 'flow', figure: 'a restart, status writes', must: { atMost: 0 } },
  { scenario: 'flow', figure: 'rest and restart, new events', must: { atMost: 0 } },
  { scenario: 'flow-hour', figure: 'longest history', must: { atMost: 2500 } },
  { scenario: 'flow-hour', figure: 'worker, last quarter to second', must: { atMost: 1.1 } },
  { scenario: 'migration', figure: '1 p50', must: { atMost: 3 }, stretch: 2 },
  { scenario: 'migration', figure: '50 time', must: { atMost: 15 } },
  { scenario: 'migration', figure: '300 time', must: { atMost: 90 }, stretch: 60 },
  { scenario: 'migration', figure: '300 temporal', must: { atMost: 8 } },
  { scenario: 'migration', figure: '300 bridge and worker', must: { atMost: 6 } },
  { scenario: 'migration', figure: '300 agents', must: { atMost: 20 } },
  // Nine for each cluster, and twelve for the whole migration.
  { scenario: 'migration', figure: '300 writes a cluster', must: { atMost: 9.04 } },
  { scenario: 'migration', figure: 'idle agent', must: { atMost: 1 } },
  { scenario: 'migration-large', figure: 'native 2000 events', must: { atMost: 6000 } },
  { scenario: 'migration-large', figure: 'native 2000 history', must: { atMost: 5120 } },
  { scenario: 'migration-large', figure: 'native 2000 agent peak', must: { atMost: 250 } },
  { scenario: 'migration-large', figure: 'pairs gain', must: { atLeast: 3 } },
  {
    scenario: 'exec',
    figure: 'Exec against kubectl exec plus an empty action',
    must: { atMost: 1.5 },
    sizes: { runs: 30 },
  },
  {
    scenario: 'exec',
    figure: 'Exec with stdin against kubectl exec plus an empty action',
    must: { atMost: 1.5 },
    sizes: { runs: 30 },
  },
  {
    scenario: 'exec',
    figure: 'worker peak, tenfold output against output',
    must: { atMost: 1.1 },
    sizes: { megabytes: 100 },
  },
  { scenario: 'report', figure: 'stored after the run', must: { atMost: 3 }, sizes: { workflows: 100 } },
  {
    scenario: 'effects',
    figure: 'run against one without read-back',
    must: { atMost: 1.15 },
    sizes: { actions: 20 },
  },
  { scenario: 'effects', figure: 'checks of 200 plans', must: { atMost: 2 }, sizes: { actions: 20 } },
  { scenario: 'related', figure: 'many against few', must: { atMost: 1.2 }, sizes: { executions: 5000 } },
];
