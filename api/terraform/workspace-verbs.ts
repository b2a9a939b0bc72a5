/** The custom RBAC verbs that authorize actions on a workspace, in addition to the standard API verbs (T1.5). */
import type { TerraformRunSpec } from './schema/run.js';

/**
 * The verbs on `workspaces` that users can be granted:
 *
 * - `plan`: create any run
 * - `apply`: create a run that makes changes
 * - `destroy`: create a destroy run
 * - `approve`: approve or reject a plan
 * - `override`: override a failed run task
 * - `cancel`: cancel other users' runs
 * - `interrupt`: interrupt an apply
 * - `kill`: kill or release a run
 * - `lock`, `unlock`: lock or unlock the workspace; `unlock` also allows resolve
 * - `trigger`: trigger runs of other workspaces
 */
export const WORKSPACE_VERBS = [
  'plan',
  'apply',
  'destroy',
  'approve',
  'override',
  'cancel',
  'interrupt',
  'kill',
  'lock',
  'unlock',
  'trigger',
] as const;
/** One of {@link WORKSPACE_VERBS}. */
export type WorkspaceVerb = (typeof WORKSPACE_VERBS)[number];

/** Returns the workspace verbs that are all required to create a run. */
export function verbsForRun({
  type,
  isDestroy,
}: Pick<TerraformRunSpec, 'type' | 'isDestroy'>): WorkspaceVerb[] {
  const applies = type === undefined || type === 'plan_and_apply';
  return [
    'plan',
    ...(applies ? (['apply'] as const) : []),
    ...(isDestroy === true ? (['destroy'] as const) : []),
  ];
}
