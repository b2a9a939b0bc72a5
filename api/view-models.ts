/** Builds the view of any object (O10.7). */
import { buildConditionsView, type ViewedObject } from './core/view/conditions.js';
import { errorMessage } from './core/errors.js';
import { isObject } from './core/json.js';
import type { KindName } from './core/kind-descriptor.js';
import type { ViewModel } from './core/view/model.js';
import { MIGRATION_NAME } from './migration/names.js';
import { buildMigrationView, type MigrationViewOptions } from './migration/view-model.js';
import { PLACEMENT_KIND_NAMES } from './placement/kind-names.js';
import { buildPlacementView } from './placement/view-model.js';
import { APPLICATION_KIND_NAME } from './plan/application/names.js';
import { buildApplicationView, type ApplicationViewOptions } from './plan/application/view.js';
import { DR_KIND_NAMES } from './plan/kind-names.js';
import { REPORT_KIND_NAME } from './plan/report/names.js';
import { TRIGGER_KIND_NAME } from './plan/triggers/names.js';
import { buildExecutionView, buildPlanView, buildReportView, buildTriggerView } from './plan/view-model.js';
import type { RunViewOptions } from './plan/view/operations.js';
import type { PlanViewOptions } from './plan/view/plan.js';
import { buildFlowView, buildRescueView, type FlowViewOptions } from './task-flow/view-model.js';
import { TERRAFORM_KIND_NAMES } from './terraform/kind-names.js';
import { buildTerraformRunView, buildWorkspaceView } from './terraform/view-model.js';

export type { ViewedObject } from './core/view/conditions.js';
export { isRescueKind, type DiscoveredFlowKind } from './task-flow/view-model.js';

export interface ViewOptions
  extends RunViewOptions, PlanViewOptions, ApplicationViewOptions, MigrationViewOptions, FlowViewOptions {
  /** The API groups whose kinds are task flows. */
  flowGroups?: readonly string[] | undefined;
}

/** The API server has validated an object against the schema of its kind, which is why `never` is safe to cast to. */
type ViewBuilder = (object: never, options: ViewOptions) => ViewModel;

const BUILDERS: readonly (readonly [KindName, ViewBuilder])[] = [
  [DR_KIND_NAMES.DRPlanExecution, buildExecutionView],
  [DR_KIND_NAMES.DRPlan, buildPlanView],
  [TRIGGER_KIND_NAME, buildTriggerView],
  [APPLICATION_KIND_NAME, buildApplicationView],
  [REPORT_KIND_NAME, buildReportView],
  [TERRAFORM_KIND_NAMES.TerraformRun, buildTerraformRunView],
  [TERRAFORM_KIND_NAMES.Workspace, buildWorkspaceView],
  [PLACEMENT_KIND_NAMES.DRPlacementControl, buildPlacementView],
  [MIGRATION_NAME, buildMigrationView],
];

/** The object needs its `apiVersion` and `kind`. An object that its view model cannot read is shown by its conditions. */
export function buildView(object: ViewedObject, options: ViewOptions = {}): ViewModel {
  try {
    return (findBuilder(object, options) ?? buildConditionsView)(object as never, options);
  } catch (error) {
    return buildFallbackView(object, error);
  }
}

/** Returns the name of the ConfigMap, in the object's namespace, whose data belongs in `options.results`. */
export const findResultConfigMapName = (object: ViewedObject): string | undefined =>
  isOfKind(object, MIGRATION_NAME) ? object.metadata.name : undefined;

const groupOf = ({ apiVersion = '' }: ViewedObject): string => apiVersion.split('/')[0] ?? '';

const isOfKind = (object: ViewedObject, { group, kind }: Pick<KindName, 'group' | 'kind'>): boolean =>
  groupOf(object) === group && object.kind === kind;

function findBuilder(
  object: ViewedObject,
  { flowGroups = [], flowKinds = [] }: ViewOptions,
): ViewBuilder | undefined {
  const [, builder] = BUILDERS.find(([name]) => isOfKind(object, name)) ?? [];
  if (builder !== undefined) return builder;
  const { spec, status } = object;
  const hasFlows =
    flowGroups.includes(groupOf(object)) ||
    flowKinds.some((name) => isOfKind(object, name)) ||
    (isObject(status) && isObject(status.operationContext));
  if (!hasFlows) return undefined;
  return isObject(spec) && typeof spec.targetResName === 'string' ? buildRescueView : buildFlowView;
}

export const hasViewFailed = ({ problems }: ViewModel): boolean =>
  problems.some(({ reason }) => reason === 'ViewFailed');

function buildFallbackView(object: ViewedObject, error: unknown): ViewModel {
  const view = buildConditionsView(object);
  const message = `this version of Drover cannot read the ${object.kind ?? 'object'} (${errorMessage(error)}); read it with kubectl get -o yaml`;
  return {
    ...view,
    tone: view.tone === 'failure' ? 'failure' : 'warning',
    problems: [
      ...view.problems,
      { subject: 'Only the conditions are shown', tone: 'warning', reason: 'ViewFailed', message },
    ],
  };
}
