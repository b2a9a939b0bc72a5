/** Builds the view of any object (O10.7). */
import { buildConditionsView, type ViewedObject } from './core/conditions-view.js';
import { errorMessage } from './core/errors.js';
import type { KindName } from './core/kind-descriptor.js';
import type { ViewModel } from './core/view-model.js';
import type { ViewerOptions } from './core/view-parts.js';
import { DR_KIND_NAMES } from './plan/kind-names.js';
import { REPORT_KIND_NAME } from './plan/report/names.js';
import { TRIGGER_KIND_NAME } from './plan/triggers/names.js';
import { buildExecutionView, buildPlanView, buildReportView, buildTriggerView } from './plan/view-model.js';

export type { ViewedObject } from './core/conditions-view.js';

export interface ViewOptions extends ViewerOptions {
  /** The API groups whose kinds are task flows. */
  flowGroups?: readonly string[] | undefined;
}

/** The API server has validated an object against the schema of its kind, which is why `never` is safe to cast to. */
type ViewBuilder = (object: never, options: ViewOptions) => ViewModel;

const BUILDERS: readonly (readonly [KindName, ViewBuilder])[] = [
  [DR_KIND_NAMES.DRPlanExecution, buildExecutionView],
  [DR_KIND_NAMES.DRPlan, buildPlanView],
  [TRIGGER_KIND_NAME, buildTriggerView],
  [REPORT_KIND_NAME, buildReportView],
];

/** The object needs its `apiVersion` and `kind`. An object that its view model cannot read is shown by its conditions. */
export function buildView(object: ViewedObject, options: ViewOptions = {}): ViewModel {
  try {
    return (findBuilder(object) ?? buildConditionsView)(object as never, options);
  } catch (error) {
    return buildFallbackView(object, error);
  }
}

function findBuilder({ apiVersion = '', kind }: ViewedObject): ViewBuilder | undefined {
  const [group = ''] = apiVersion.split('/');
  return BUILDERS.find(([name]) => name.group === group && name.kind === kind)?.[1];
}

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
