/** The permissions that runs from version control need (T24.8). */
import { canonicalJson } from '../../../api/core/json.js';
import type { WorkspaceSpec } from '../../../api/terraform/schema/workspace.js';
import { verbsForRun, type WorkspaceVerb } from '../../../api/terraform/workspace-verbs.js';

const withoutLock = (spec: WorkspaceSpec): string =>
  canonicalJson({ ...spec, locked: null, lockReason: null });

/**
 * Returns the verbs that the author of a workspace needs. No user requests the runs that pushes start, so the author
 * must be allowed to create them. Locking and unlocking decide nothing about these runs.
 */
export function listVerbsForVcs(spec: WorkspaceSpec, before: WorkspaceSpec | undefined): WorkspaceVerb[] {
  if (spec.vcs === undefined || (before !== undefined && withoutLock(before) === withoutLock(spec)))
    return [];
  return verbsForRun({ type: spec.planOnly === true ? 'plan_only' : 'plan_and_apply' });
}
