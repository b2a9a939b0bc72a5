/** Validation of the DR plan kinds, shared by the bridge, the admission webhooks and the CLI. */
export { UNDECLARED } from './workflow.js';
export { checkDefinitions, listWrittenKinds } from './definitions.js';
export { validateExecutionSpec, validateNewExecutionSpec } from './execution.js';
export { unknownFields } from './unknown-fields.js';
export { checkOverridePaths, listActionOverrides, listPlanOverrides } from './override-paths.js';
export type { WrittenOverride } from './override-paths.js';
export { validatePlan } from './plan.js';
export { validatePolicySpec } from './policy/spec.js';
export type { PlanLookup } from './nesting.js';
export type { PlanCheckOptions, WorkflowLookup } from './plan.js';
export { validateWorkflow } from './workflow.js';
