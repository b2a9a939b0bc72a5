/**
 * Types of the three kinds, with no runtime code. Importing this module never loads the schemas, so workflow code may
 * use it.
 */
export type { Parameter, Scalar } from './schema/common.js';
export type { Action, RollbackAction } from './schema/actions/action.js';
export type { ActionType } from './actions/table.js';
export type { ApprovalAction } from './actions/approval.js';
export type { PlanAction } from './actions/plan.js';
export type { Feed } from './schema/actions/feed.js';
export type { GlobalizationAction } from './actions/globalization.js';
export type { HelmChartAction } from './actions/helm-chart.js';
export type { HTTPAction } from './actions/http.js';
export type { JobAction } from './actions/job.js';
export type { KubernetesResourceAction } from './actions/kubernetes-resource.js';
export type { LocalizationAction } from './actions/localization.js';
export type { NotifyAction } from './actions/notify.js';
export type { PreflightReport } from './schema/preflight.js';
export type { RetryPolicy } from './schema/actions/retry-policy.js';
export type { SubscriptionAction } from './actions/subscription.js';
export type { TerraformAction } from './actions/terraform.js';
export type { ActionTarget } from './schema/actions/target.js';
export type { WaitAction } from './actions/wait.js';
export type { WorkloadsAction } from './actions/workloads.js';
export type { DRWorkflow, DRWorkflowSpec, DRWorkflowStatus } from './schema/workflow.js';
export type {
  DRPlan,
  DRPlanSpec,
  DRPlanStatus,
  DrillRecord,
  ExecutionRecord,
  Stage,
  WorkflowReference,
} from './schema/plan.js';
export type {
  DRPlanExecution,
  DRPlanExecutionSpec,
  DRPlanExecutionStatus,
  ExecutionSummary,
} from './schema/execution.js';
export type {
  ActionOutputs,
  ActionStatus,
  ClusterActionStatus,
  StageStatus,
  WorkflowExecutionStatus,
} from './schema/stage-status.js';
export type { DrillCoverage, DrillFence, DrillMode, DrillSpec } from './schema/drill.js';
export type { Intervention, ParamOverride } from './schema/steering.js';
export type { AbandonedAction, Preemption, Unreachable } from './schema/outage.js';
export type { StepCounts } from './schema/readiness.js';
export type { LagRequest } from './objectives/lag.js';
export type { RpoStatus } from './schema/objectives.js';
export type { SiteReading } from './application/survey.js';
export type { Declarations } from './application/inventory.js';
export type { Coverage } from './schema/coverage.js';
