/**
 * Clusternet's own label, annotation and finalizer names, so that code that reads them also works with the real
 * Clusternet.
 */
export const clusternetNames = {
  finalizer: 'apps.clusternet.io/finalizer',
  feedProtection: 'apps.clusternet.io/feed-protection',
  subscription: {
    name: 'apps.clusternet.io/subs.name',
    namespace: 'apps.clusternet.io/subs.namespace',
    uid: 'apps.clusternet.io/subs.uid',
  },
  createdBy: 'clusternet.io/created-by',
  cluster: {
    id: 'clusters.clusternet.io/cluster-id',
    name: 'clusters.clusternet.io/cluster-name',
  },
  /** On an object in a child cluster: the Description that deployed it, as `namespace.name`. */
  ownedBy: 'apps.clusternet.io/owned-by-description',
  /** On an object in a child cluster: the last applied configuration, as JSON. */
  lastApplied: 'clusternet.io/last-applied-configuration',
  /** The Secret in a cluster's namespace that holds the deployer's credentials for that cluster. */
  deployerSecret: 'child-cluster-deployer',
  /** On a Manifest, these identify its content. On a Base or Description, they identify its origin. */
  config: {
    group: 'apps.clusternet.io/config.group',
    version: 'apps.clusternet.io/config.version',
    kind: 'apps.clusternet.io/config.kind',
    name: 'apps.clusternet.io/config.name',
    namespace: 'apps.clusternet.io/config.namespace',
    uid: 'apps.clusternet.io/config.uid',
  },
} as const;

/** Annotations that control the simulator. */
export const simulatorAnnotations = {
  /**
   * On a ManagedCluster, with any value: the cluster is unreachable. Ready is Unknown, and nothing is deployed to it.
   */
  notReady: 'sim.drover.dev/not-ready',
  /**
   * On a ManagedCluster: deployments to it fail with this text as the reason. On a HelmChart: its phase is NotFound.
   */
  fail: 'sim.drover.dev/fail',
  /** On a ManagedCluster: the address of a real API server for the simulator to deploy to (see `deploy.ts`). */
  child: 'sim.drover.dev/child',
  /** On a ManagedCluster: the delay of deployments and removals, in seconds. */
  lag: 'sim.drover.dev/lag',
  /**
   * On a ManagedCluster, with any value: a new Subscription gets two Bases there, as a race in the real Clusternet can
   * cause.
   */
  twoBases: 'sim.drover.dev/two-bases',
  /** On a Description, written by the simulator: a digest of the inputs that it was rendered from. */
  renderedFrom: 'sim.drover.dev/rendered-from',
} as const;
