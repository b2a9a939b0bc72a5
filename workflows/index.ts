/** The workflow types that a worker registers. */
export { drPlanExecution } from './plan/execution/execution.js';
export { drNotification } from './plan/notification.js';
export { drReadiness } from './plan/readiness.js';
export { drStage } from './plan/stage/stage.js';
export { drStageRollback } from './plan/rollback/stage-rollback.js';
export { drStageSettlement } from './plan/rollback/settlement.js';
export { clusterMigration, migrationBatch, migrationPreflight } from './migration/workflows.js';
export { drCluster } from './placement/cluster/cluster.js';
export { drPlacement } from './placement/placement.js';
export { tfInventory } from './terraform/inventory.js';
export { tfNotify } from './terraform/notify.js';
export { tfOperation } from './terraform/operation/operation.js';
export { tfPing } from './terraform/ping.js';
export { tfRun } from './terraform/run/run.js';
export { tfSettle } from './terraform/workspace/settle.js';
export { tfTaskStage } from './terraform/task-stage.js';
export { tfVcsCall } from './terraform/vcs-call.js';
export { tfWorkspace } from './terraform/workspace/workspace.js';
