/** Runs that actions of plans make, follow and cancel (T14): what plans know of runs of workspaces. */
import type { Refusal } from '../../api/core/refusal.js';
import { TERRAFORM_API } from '../../api/terraform/annotations.js';
import type { RunOrigin } from '../../api/terraform/annotations.js';
import { isEnd } from '../../api/terraform/run-ends.js';
import type { TerraformRun, TerraformRunSpec } from '../../api/terraform/schema/run.js';
import type { Workspace } from '../../api/terraform/schema/workspace.js';
import { runProblems } from '../../api/terraform/validate/spec-problems.js';
import { isRetryable, KubeError } from '../../kube/error.js';
import { runWorkflowId } from '../../workflows/terraform/contract.js';
import type { Subject } from '../core/access.js';
import { refOf } from '../core/object-ref.js';
import { withRequest } from '../core/requests.js';
import { createRun, DROVER, originOf } from './activities/create-run.js';
import type { OwnerReference } from './activities/create-run.js';
import type { IacAuthority } from './review/authority.js';
import { RUN_REQUESTS } from './review/run-requests.js';
import { checkFits, checkRights, checkUse } from './review/run-rights.js';
import { findWorkspace, liveWorkspace } from './start/find-workspace.js';
import { noWorkspace } from './start/prepare.js';
import type { CachedRun, IacDeps } from './types.js';

/** What an action makes a run for. */
export type ActionOrigin = Extract<RunOrigin, { kind: 'action' }>;

/** A run that an action wants. */
export interface ActionRun {
  namespace: string;
  name: string;
  spec: TerraformRunSpec;
  origin: ActionOrigin;
  /** The execution of the plan. */
  owner: OwnerReference;
  labels: Record<string, string>;
  /** Who asked for the execution; undefined where that is not known. */
  requester: Subject | undefined;
  /** Whether that person needs the verbs of the run: not for taking back what the run of the plan itself has done. */
  needsRights: boolean;
}

/** What plans do with runs. */
export interface ActionRuns {
  /** As it is now: a cache may be behind, and one that was just made is looked for first. */
  find(namespace: string, name: string): Promise<TerraformRun | undefined>;
  workspace(namespace: string, name: string): Promise<Workspace | undefined>;
  /**
   * Makes the run, or says why it may not be made; what is only warned of is told to the owner of the run.
   *
   * @param warn told what would be refused, where the installation only warns
   */
  create(run: ActionRun, warn: (refusal: Refusal) => void): Promise<TerraformRun | Refusal>;
  /** Has it cancelled, once: repeating that has no effect. An apply that goes on is not stopped by it (T15.3). */
  cancel(run: TerraformRun, by: string): Promise<void>;
  /** Whether the workflow of a run whose object is gone still goes on. */
  isOpen(run: { namespace: string; name: string; uid: string }): Promise<boolean>;
}

/** Whether a run was made for this effect. */
export function isRunOf(
  run: TerraformRun,
  { key }: Pick<ActionOrigin, 'key'>,
  owner: { uid: string },
): boolean {
  const origin = originOf(run);
  return (
    origin?.kind === 'action' &&
    origin.key === key &&
    run.metadata.ownerReferences?.some(({ uid }) => uid === owner.uid) === true
  );
}

/** Over the API server and Temporal. */
export function createActionRuns(deps: IacDeps, authority: IacAuthority): ActionRuns {
  const { kube, caches, writer, runs, cluster, sealer } = deps;
  const find = (namespace: string, name: string): Promise<CachedRun | undefined> =>
    kube.get<CachedRun>({ apiVersion: TERRAFORM_API, kind: 'TerraformRun', namespace, name });

  return {
    find,
    workspace: (namespace, name) => liveWorkspace(deps, namespace, name),
    async create(run, warn) {
      const refusal = await judge(deps, authority, run, warn);
      if (refusal !== undefined) return refusal;
      try {
        const { needsRights: _, requester = DROVER, ...rest } = run;
        const made = await createRun(deps, { ...rest, requester });
        if (made.kind !== 'created') return { reason: made.reason, message: made.message };
      } catch (error) {
        if (!(error instanceof KubeError) || isRetryable(error)) throw error;
        const reason = error.reason === '' ? 'Refused' : error.reason;
        return { reason, message: `run "${run.name}" could not be made: ${error.message}` };
      }
      const made = await find(run.namespace, run.name);
      if (made !== undefined) caches.runs.learn(made);
      return (
        made ?? { reason: 'RunDeleted', message: `run "${run.name}" was deleted as soon as it was made` }
      );
    },
    async cancel(run, by) {
      const { uid = '' } = run.metadata;
      const request = {
        id: `cancel-${uid}`,
        verb: 'cancel',
        text: 'true',
        user: by,
        at: deps.now().toISOString(),
      };
      await writer.metadata(caches.runs, refOf(run), ({ metadata, status }) => {
        if (isEnd(status?.phase)) return undefined;
        const annotations = withRequest(metadata, request, { rules: RUN_REQUESTS, sealer });
        return annotations === undefined ? undefined : { annotations };
      });
    },
    async isOpen(run) {
      return (await runs.describe(runWorkflowId(cluster, run)))?.state === 'Running';
    },
  };
}

/** As admission would, had the requester made the run (T14.2). */
async function judge(
  deps: IacDeps,
  authority: IacAuthority,
  run: ActionRun,
  warn: (refusal: Refusal) => void,
): Promise<Refusal | undefined> {
  const { namespace, spec, requester, needsRights } = run;
  const [problem] = runProblems(spec);
  if (problem !== undefined)
    return { reason: problem.reason, message: `${problem.path}: ${problem.message}` };
  const by = requester === undefined || !needsRights ? undefined : { subject: requester, namespace };
  const isEnforced = authority.mode === 'Enforce';
  const refusal = by && (await checkRights(authority, by, run));
  // Nobody learns of a workspace that they may not use.
  if (refusal !== undefined && isEnforced) return refusal;
  const workspace = await findWorkspace(deps, namespace, spec.workspaceRef.name);
  if (workspace === undefined) return noWorkspace(namespace, spec.workspaceRef.name);
  const unused = refusal ?? (by && (await checkUse(deps, authority, by, workspace)));
  if (unused !== undefined && isEnforced) return unused;
  if (unused !== undefined) warn(unused);
  return checkFits(deps.runIndex, workspace, run);
}
