/** One object of each system in a state that waits for a user. All times are fixed, so that screenshots do not change. */
import { ANNOTATIONS, API_VERSION } from '../core/group.js';
import type { Condition, ObjectMeta } from '../core/schema.js';
import { MIGRATION } from '../migration/names.js';
import { mergeClusterResults } from '../migration/results.js';
import type { Migration } from '../migration/schema.js';
import { DRPC, PLACEMENT_ANNOTATIONS, RAMEN_ANNOTATIONS } from '../placement/names.js';
import type { RecordedPlan } from '../placement/recorded-plan.js';
import { formatRecordedSteps } from '../placement/steps.js';
import type { DRPlacementControl } from '../placement/types.js';
import {
  at,
  sampleAction,
  sampleApproval,
  sampleExecution,
  sampleStage,
} from '../plan/testing/sample-runs.js';
import type { DRPlan, DRPlanExecution, StageStatus } from '../plan/types.js';
import type { FlowObject } from '../task-flow/kind.js';
import type { DiscoveredFlowKind } from '../task-flow/view-model.js';
import { IAC_ANNOTATIONS, TERRAFORM_API } from '../terraform/annotations.js';
import type { TerraformRun } from '../terraform/schema/run.js';
import type { Workspace } from '../terraform/schema/workspace.js';

/** The moment at which the samples are in their states. */
export const SAMPLE_NOW = at(312);

const DAY = 86_400;

type Typed<T> = T & { apiVersion: string; kind: string };

const sampleMetadata = (name: string, number: number, more: Partial<ObjectMeta> = {}): ObjectMeta => ({
  name,
  namespace: 'shop',
  uid: `5f0c1a2b-0000-4000-8000-00000000000${number}`,
  generation: 1,
  creationTimestamp: at(0),
  ...more,
});

export const conditionSince = (
  seconds: number,
  type: string,
  status: Condition['status'],
  reason: string,
  message = '',
): Condition => ({ type, status, reason, message, lastTransitionTime: at(seconds) });

const PLAN_STAGES = [
  { name: 'freeze', description: 'Stop writes on site A.' },
  { name: 'database', description: 'Promote the replica on site B.', dependsOn: ['freeze'] },
  { name: 'cache', description: 'Warm the cache on site B.', dependsOn: ['freeze'] },
  { name: 'traffic', description: 'Scale up and switch DNS.', dependsOn: ['database', 'cache'] },
  { name: 'verify', description: 'Place a test order.', dependsOn: ['traffic'] },
];

/** A plan that is ready, with one drill that failed and one that missed the RTO. */
export const samplePlan = (): Typed<DRPlan> => ({
  apiVersion: API_VERSION,
  kind: 'DRPlan',
  metadata: sampleMetadata('shop', 2, { creationTimestamp: at(-60 * DAY) }),
  spec: {
    description: 'Fails the shop over from site A to site B.',
    serviceAccountName: 'mover',
    onFailure: 'Pause',
    maxConcurrentStages: 2,
    objectives: { rto: '15m' },
    readiness: { maxDrillAge: '720h' },
    steering: { changeableParams: ['endpoint'] },
    drill: { fence: { namespaces: ['shop-drill'] } },
    globalParams: [{ name: 'endpoint', value: 'db-1', description: 'The replica to promote.' }],
    stages: PLAN_STAGES.map((stage) => ({
      ...stage,
      workflows: [{ workflowRef: { name: `shop-${stage.name}` } }],
    })),
  },
  status: {
    phase: 'Ready',
    observedGeneration: 1,
    conditions: [
      conditionSince(-60 * DAY, 'Ready', 'True', 'Valid', 'the plan is valid'),
      conditionSince(-7 * DAY, 'RecoveryReady', 'True', 'ChecksPassed', 'all checks have passed'),
    ],
    readiness: {
      evaluatedAt: at(-600),
      checks: [
        { name: 'PlanValid', status: 'True', required: true, message: 'the plan is valid' },
        { name: 'ActionsAccepted', status: 'True', required: true, message: 'no problem in 8 actions' },
        {
          name: 'DrillRecent',
          status: 'True',
          required: false,
          message: 'the last drill succeeded 7 days ago',
        },
        {
          name: 'DrillWithinRTO',
          status: 'True',
          required: false,
          message: 'the last drill took 8m12s of 15m',
        },
      ],
    },
    drillHistory: ['8m12s', '9m40s', '16m5s', undefined, '12m30s'].map((measured, week) => ({
      name: `shop-drill-${5 - week}`,
      operationType: 'Execute',
      runMode: 'Drill',
      phase: measured === undefined ? 'Failed' : 'Succeeded',
      startTime: at(-7 * DAY * (week + 1)),
      measured,
      cleanedUp: true,
    })),
  },
});

const pendingStage = (name: string, dependsOn: string[], actions: string[]): StageStatus =>
  sampleStage(
    name,
    actions.map((action) => ({ name: action, type: 'HTTP', phase: 'Pending' })),
    { phase: 'Pending', dependsOn },
  );

/** A failover of {@link samplePlan} that was approved, and whose action "promote" has failed. */
export function sampleWaitingExecution(): Typed<DRPlanExecution> {
  const failure = {
    phase: 'Failed',
    reason: 'Timeout',
    message: 'POST https://db-1.example.com/promote timed out after 30s',
    effect: 'None' as const,
    retryCount: 2,
  };
  const stageStatuses = [
    sampleStage('freeze', [sampleAction('stop-writes', 45, 52), sampleAction('drain-primary', 52, 70)]),
    sampleStage(
      'database',
      [
        sampleAction('wait-for-replica', 71, 160, { type: 'Wait' }),
        sampleAction('promote', 160, 255, failure),
      ],
      { phase: 'Running', dependsOn: ['freeze'] },
    ),
    sampleStage('cache', [sampleAction('warm-cache', 71, 140, { type: 'Job' })], { dependsOn: ['freeze'] }),
    pendingStage('traffic', ['database', 'cache'], ['scale-up', 'switch-dns']),
    pendingStage('verify', ['traffic'], ['checkout-works']),
  ];
  const execution = sampleExecution(
    {
      phase: 'Running',
      waitingFor: 'Failure',
      startTime: at(44),
      stageStatuses,
      approval: { ...sampleApproval('approver'), digest: 'cd'.repeat(32), decisionTime: at(40) },
      conditions: [
        conditionSince(40, 'Approved', 'True', 'Approved', 'approved by approver'),
        conditionSince(255, 'Progressing', 'False', 'Paused', 'stage "database" is waiting for a decision'),
      ],
      objectives: {
        rto: { target: '15m', state: 'OnTrack', startTime: at(0), deadline: at(900) },
        rpo: { target: '5m', state: 'Met', measured: '42s' },
      },
    },
    {
      runMode: 'Emergency',
      reason: 'alert SiteDown fired for site A',
      params: [{ name: 'endpoint', value: 'db-1' }],
    },
  );
  return { ...execution, apiVersion: API_VERSION, kind: 'DRPlanExecution' };
}

export const SAMPLE_PLAN_DIGEST = '9f2c41d87be0'.padEnd(64, '5a3e');

/** A run whose plan waits for approval, with a warning to acknowledge and an advisory task that failed. */
export const sampleTerraformRun = (): Typed<TerraformRun> => ({
  apiVersion: TERRAFORM_API,
  kind: 'TerraformRun',
  metadata: sampleMetadata('network-4tq8z', 3, {
    annotations: { [IAC_ANNOTATIONS.requestedBy]: 'requester' },
  }),
  spec: { workspaceRef: { name: 'network' }, type: 'plan_and_apply', description: 'Add a subnet for site B' },
  status: {
    phase: 'apply_pending',
    stage: 'apply_pending',
    stageHistory: [
      { stage: 'fetching', startTime: at(4) },
      { stage: 'init', startTime: at(12) },
      { stage: 'planning', startTime: at(47) },
      { stage: 'saving_plan', startTime: at(131) },
      { stage: 'post_plan_run_tasks', startTime: at(136) },
      { stage: 'apply_pending', startTime: at(178) },
    ],
    startTime: at(1),
    requester: 'requester',
    engineVersion: '1.9.8',
    vcs: {
      commit: '3b1f9c0d'.repeat(5),
      branch: 'main',
      message: 'Add a subnet for site B',
      commitUrl: `https://git.example.com/shop/network/commit/${'3b1f9c0d'.repeat(5)}`,
    },
    changesAdd: 3,
    changesChange: 1,
    changesDestroy: 1,
    planDigest: SAMPLE_PLAN_DIGEST,
    approveBy: at(178 + DAY),
    acknowledge: [
      { word: 'WorkspaceChanged', why: "the workspace's variables changed after the plan was created" },
    ],
    resources: [
      { resourceAddress: 'aws_nat_gateway.egress', action: 'replace', applyStatus: 'pending' },
      { resourceAddress: 'aws_route_table.private', action: 'update', applyStatus: 'pending' },
      { resourceAddress: 'aws_subnet.site["b"]', action: 'create', applyStatus: 'pending' },
      { resourceAddress: 'aws_route_table_association.site["b"]', action: 'create', applyStatus: 'pending' },
    ],
    resourcesLeftOut: 0,
    taskResults: [
      {
        name: 'policy',
        stage: 'post_plan',
        enforcementLevel: 'mandatory',
        status: 'passed',
        message: '14 rules passed',
        startedAt: at(137),
        completedAt: at(158),
      },
      {
        name: 'cost',
        stage: 'post_plan',
        enforcementLevel: 'advisory',
        status: 'failed',
        message: 'the monthly cost rises by 18%',
        url: 'https://cost.example.com/runs/4tq8z',
        startedAt: at(137),
        completedAt: at(177),
      },
    ],
    conditions: [
      conditionSince(
        178,
        'Approved',
        'False',
        'ApprovalPending',
        'plan 9f2c41d87be0 is waiting for approval',
      ),
      conditionSince(
        178,
        'Progressing',
        'False',
        'ApprovalRequired',
        `waiting for approval (plan 9f2c41d87be0) (since ${at(178)})`,
      ),
    ],
  },
});

/** A workspace whose last apply ended with an unknown outcome. */
export const sampleWorkspace = (): Typed<Workspace> => ({
  apiVersion: TERRAFORM_API,
  kind: 'Workspace',
  metadata: sampleMetadata('database', 4, { creationTimestamp: at(-30 * DAY) }),
  spec: {
    engine: 'opentofu',
    configuration: { git: { url: 'https://git.example.com/shop/database', ref: 'main' } },
  },
  status: {
    state: 'needs_reconcile',
    lock: { kind: 'recovery', holder: 'database-k9w2d', since: at(120) },
    stateVersion: {
      serial: 41,
      lineage: '0d6e7f52-0000-4000-8000-000000000000',
      turn: 17,
      resourceCount: 23,
    },
    inDoubt: [{ address: 'aws_db_instance.replica', action: 'create' }],
    conditions: [conditionSince(-30 * DAY, 'Ready', 'True', 'Ready', 'the workspace is ready')],
  },
});

export const SAMPLE_PLACEMENT_PLAN: RecordedPlan = {
  uid: '5f0c1a2b-0000-4000-8000-000000000005',
  fence: 1,
  plan: 2,
  generation: 2,
  action: 'Failover',
  sequence: 'failover',
  home: 'east',
  target: 'west',
  clusters: ['east', 'west'],
  dryRun: false,
  decision: { current: 'east', retained: [] },
  before: { phase: 'Deployed', lastCluster: 'east' },
  startedAt: at(0),
};

/** A failover that is stuck at F3, because the target's storage has not entered its maintenance mode. */
export function samplePlacement(): Typed<DRPlacementControl> {
  const waiting = 'F3: waiting until the MaintenanceModes of west are activated; last seen: Progressing';
  const advice =
    'check the MaintenanceModes on west; `drover placement resolve orders 2/F3/skip -n shop` continues without them';
  const annotations = {
    [PLACEMENT_ANNOTATIONS.plan]: JSON.stringify(SAMPLE_PLACEMENT_PLAN),
    [PLACEMENT_ANNOTATIONS.steps]: formatRecordedSteps({
      ...SAMPLE_PLACEMENT_PLAN,
      steps: [{ step: 'F2', startedAt: at(0) }],
    }),
    [RAMEN_ANNOTATIONS.lastCluster]: 'east',
  };
  return {
    ...DRPC,
    metadata: sampleMetadata('orders', 5, { generation: 2, creationTimestamp: at(-30 * DAY), annotations }),
    spec: {
      placementRef: { name: 'orders' },
      drPolicyRef: { name: 'east-west' },
      pvcSelector: { matchLabels: { app: 'orders' } },
      preferredCluster: 'east',
      failoverCluster: 'west',
      action: 'Failover',
    },
    status: {
      phase: 'FailingOver',
      progression: 'WaitForStorageMaintenanceActivation',
      observedGeneration: 2,
      actionStartTime: at(0),
      lastGroupSyncTime: at(-95),
      conditions: [
        conditionSince(1, 'Available', 'False', 'FailingOver', 'FailingOver'),
        conditionSince(0, 'PeerReady', 'False', 'NotStarted', 'F2 begin the failover to west'),
        conditionSince(1, 'Protected', 'Unknown', 'Unknown', 'the application is not placed yet'),
        conditionSince(
          305,
          'Stuck',
          'True',
          'MaintenanceModePending',
          `${waiting} (as of ${at(305)}). To fix: ${advice}`,
        ),
        conditionSince(0, 'Progressing', 'True', 'F3', waiting),
      ],
    },
  };
}

/** A migration that could not roll back one of its clusters. */
export function sampleMigration(): Typed<Migration> {
  const metadata = sampleMetadata('retire-hub-a', 6, {
    namespace: 'multicluster-global-hub',
    annotations: { [ANNOTATIONS.requestedBy]: 'requester' },
  });
  const timeout = 'cluster store-17 did not register with hub-b within 2m';
  const ended = (...parts: Parameters<typeof conditionSince>) => ({
    ...conditionSince(...parts),
    lastUpdateTime: at(parts[0]),
  });
  return {
    ...MIGRATION,
    metadata,
    spec: { from: 'hub-a', to: 'hub-b', includedManagedClusters: ['store-15', 'store-16', 'store-17'] },
    status: {
      phase: 'Failed',
      conditions: [
        ended(2, 'MigrationStarted', 'True', 'InstanceStarted', 'the migration has started'),
        ended(2, 'RunRecorded', 'True', 'Migrate', `uid=${metadata.uid} epoch=1 from=hub-a to=hub-b`),
        ended(9, 'ResourceValidated', 'True', 'ResourceValidated', '3 clusters can be migrated'),
        ended(24, 'ResourceInitialized', 'True', 'ResourceInitialized', 'both hubs are prepared'),
        ended(41, 'ResourceDeployed', 'True', 'ResourcesDeployed', '3 clusters are copied to hub-b'),
        ended(161, 'ClusterRegistered', 'False', 'Timeout', timeout),
        ended(
          281,
          'ResourceRolledBack',
          'False',
          'Timeout',
          'cluster store-17 did not return to hub-a within 2m',
        ),
        ended(290, 'ResourceCleaned', 'True', 'ResourceCleaned', '2 clusters are removed from hub-a'),
        ended(290, 'Succeeded', 'False', 'Timeout', timeout),
        ended(290, 'Finished', 'True', 'Failed', 'the migration has ended'),
        ended(290, 'Progressing', 'False', 'Failed', 'the migration has ended'),
      ],
    },
  };
}

/** The data of the result ConfigMap of {@link sampleMigration}. */
export const SAMPLE_MIGRATION_RESULTS = mergeClusterResults(undefined, {
  'store-15': { result: 'Migrated' },
  'store-16': { result: 'Migrated' },
  'store-17': {
    result: 'RollbackPending',
    stage: 'Rollbacking',
    reason: 'Timeout',
    message: 'it has not reconnected',
  },
});

const OCEANBASE = { group: 'oceanbase.oceanbase.com', version: 'v1alpha1' };

/** What API discovery reports for the group of {@link sampleFlow}. */
export const SAMPLE_FLOW_KINDS: readonly DiscoveredFlowKind[] = [
  { ...OCEANBASE, kind: 'OBCluster', plural: 'obclusters' },
  { ...OCEANBASE, kind: 'OBResourceRescue', plural: 'obresourcerescues' },
];

/** An upgrade that is held after a task failed. */
export function sampleFlow(): Typed<FlowObject> {
  const failure = 'JobFailed: zone2 has a tenant without a majority of replicas';
  return {
    apiVersion: `${OCEANBASE.group}/${OCEANBASE.version}`,
    kind: 'OBCluster',
    metadata: sampleMetadata('ledger', 7, { generation: 2, creationTimestamp: at(-30 * DAY) }),
    spec: {
      clusterName: 'ledger',
      observer: { image: 'oceanbase/oceanbase-cloud-native:4.3.5' },
      topology: ['zone1', 'zone2', 'zone3'].map((zone) => ({ zone, replica: 1 })),
    },
    status: {
      status: 'upgrade',
      observedGeneration: 1,
      operationContext: {
        name: 'upgrade obcluster',
        tasks: [
          'validate upgrade info',
          'backup essential parameters',
          'upgrade check',
          'begin upgrade',
          'rolling upgrade by zone',
          'finish upgrade',
        ],
        task: 'upgrade check',
        idx: 3,
        taskStatus: 'failed',
        targetStatus: 'running',
        failureRule: { failureStrategy: 'Pause', failureStatus: 'running', retryCount: 0, maxRetry: 32 },
        flowRun: 4,
        since: at(96),
        taskStartTimes: [at(0), at(71), at(96)],
        message: failure,
      },
      conditions: [
        conditionSince(0, 'Ready', 'False', 'UpgradeObcluster', 'flow "upgrade obcluster" is under way'),
        conditionSince(
          204,
          'Progressing',
          'False',
          'AwaitingRescue',
          `task "upgrade check" failed: ${failure}`,
        ),
      ],
    },
  };
}
