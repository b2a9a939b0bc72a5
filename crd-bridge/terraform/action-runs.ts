/**
 * Lets plan actions create, watch and cancel Terraform runs (T14). This is the only interface between plans and
 * workspace runs.
 */
import type { Refusal } from '../../api/core/refusal.js';
import { TERRAFORM_API } from '../../api/terraform/annotations.js';
import type { ActionOrigin } from '../../api/terraform/annotations.js';
import { isTerminalRunPhase } from '../../api/terraform/run-ends.js';
import type { TerraformRun, TerraformRunSpec } from '../../api/terraform/schema/run.js';
import type { Workspace } from '../../api/terraform/schema/workspace.js';
import { runProblems } from '../../api/terraform/validate/spec-problems.js';
import { isRetryable, KubeError } from '../../kube/error.js';
import { isTfRunWorkflowOpen } from './start/workflow-id.js';
import type { Subject } from '../core/admission/access.js';
import { refOf } from '../core/object-ref.js';
import { withRequest } from '../core/admission/requests.js';
import { createStampedTfRun, SYSTEM_REQUESTER, readRunOrigin } from './activities/create-run.js';
import type { OwnerReference } from './activities/create-run.js';
import type { IacAuthorizer } from './review/authority.js';
import { RUN_REQUESTS } from './review/run-requests.js';
import {
  checkWorkspaceAcceptsRun,
  checkRunPermissions,
  checkAccountAndPoolUse,
} from './review/run-permissions.js';
import { findWorkspace, getLiveWorkspace } from './start/find-workspace.js';
import { workspaceNotFound } from './start/prepare.js';
import type { CachedRun, IacDeps } from './types.js';
import { describeKeptVariables } from './kept/kept-variables.js';

/** A run that an action wants to create. */
export interface ActionRun {
  namespace: string;
  name: string;
  spec: TerraformRunSpec;
  origin: ActionOrigin;
  /** The plan execution that owns the run. */
  owner: OwnerReference;
  labels: Record<string, string>;
  /** The user who requested the execution, if known. */
  requester: Subject | undefined;
  /**
   * Whether the requester needs permission for the run. False when the run rolls back the plan execution's own changes.
   */
  needsPermissions: boolean;
}

/** The operations that plans perform on Terraform runs. */
export interface ActionRuns {
  /** Reads the run from the API server, because the cache may not have a newly created run yet. */
  find(namespace: string, name: string): Promise<TerraformRun | undefined>;
  workspace(namespace: string, name: string): Promise<Workspace | undefined>;
  /**
   * Creates the run, or returns the reason that it is rejected. Warnings are reported to the run's owner.
   *
   * @param warn called with a rejection that the installation is configured to treat as a warning
   */
  create(run: ActionRun, warn: (refusal: Refusal) => void): Promise<TerraformRun | Refusal>;
  /** Requests cancellation. Idempotent. Does not stop an apply in progress (T15.3). */
  cancel(run: TerraformRun, by: string): Promise<void>;
  listOwnedBy(executionUid: string): TerraformRun[];
  /** The workspaces of the same namespace that read a workspace's outputs, with their cached runs. */
  listReaders(namespace: string, name: string): { workspace: Workspace; runs: readonly TerraformRun[] }[];
  /** Returns those of the addresses that the workspace's state contains. */
  findInState(workspace: Workspace, addresses: string[]): Promise<string[]>;
  /** Describes the variables that the namespace's workspaces keep from some recoveries, with the command that ends them. */
  describeKept(
    namespace: string,
    isOf: (kept: { plan: string; execution: string }) => boolean,
  ): Promise<string[]>;
  /** Whether the workflow of a deleted run is still running. */
  isOpen(run: { namespace: string; name: string; uid: string }): Promise<boolean>;
}

/** Whether a run was created for this effect. */
export function isRunForEffect(
  run: TerraformRun,
  { key }: Pick<ActionOrigin, 'key'>,
  owner: { uid: string },
): boolean {
  const origin = readRunOrigin(run);
  return (
    origin?.kind === 'action' &&
    origin.key === key &&
    run.metadata.ownerReferences?.some(({ uid }) => uid === owner.uid) === true
  );
}

/** Implements {@link ActionRuns} on the API server and Temporal. */
export function createActionRuns(deps: IacDeps, authority: IacAuthorizer): ActionRuns {
  const { kube, caches, writer, runs, cluster, sealer } = deps;
  const find = (namespace: string, name: string): Promise<CachedRun | undefined> =>
    kube.get<CachedRun>({ apiVersion: TERRAFORM_API, kind: 'TerraformRun', namespace, name });

  return {
    find,
    workspace: (namespace, name) => getLiveWorkspace(deps, namespace, name),
    async create(run, warn) {
      const refusal = await admitActionRun(deps, authority, run, warn);
      if (refusal !== undefined) return refusal;
      try {
        const { needsPermissions: _, requester = SYSTEM_REQUESTER, ...rest } = run;
        const result = await createStampedTfRun(deps, { ...rest, requester });
        if (result.kind !== 'created') return { reason: result.reason, message: result.message };
      } catch (error) {
        if (!(error instanceof KubeError) || isRetryable(error)) throw error;
        const reason = error.reason === '' ? 'Refused' : error.reason;
        return { reason, message: `cannot create run "${run.name}": ${error.message}` };
      }
      const created = await find(run.namespace, run.name);
      if (created !== undefined) caches.runs.learn(created);
      return (
        created ?? {
          reason: 'RunDeleted',
          message: `run "${run.name}" was deleted immediately after it was created`,
        }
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
        if (isTerminalRunPhase(status?.phase)) return undefined;
        const annotations = withRequest(metadata, request, { rules: RUN_REQUESTS, sealer });
        return annotations === undefined ? undefined : { annotations };
      });
    },
    listOwnedBy: (owner) =>
      caches.runs.list().filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === owner)),
    listReaders: (namespace, name) =>
      caches.workspaces
        .list()
        .filter(({ metadata }) => metadata.namespace === namespace)
        .filter(({ spec }) =>
          spec.remoteData?.some((one) => [name, `${namespace}/${name}`].includes(one.sourceWorkspace)),
        )
        .map((workspace) => ({ workspace, runs: deps.runIndex.of(namespace, workspace.metadata.name) })),
    findInState: async ({ metadata }, addresses) =>
      (await deps.server?.findInState(metadata.uid ?? '', addresses)) ?? addresses,
    describeKept: (namespace, isOf) => describeKeptVariables(deps, namespace, isOf),
    isOpen: (run) => isTfRunWorkflowOpen({ cluster, runs }, run),
  };
}

/** Runs the checks that admission would run if the requester had created the run (T14.2). */
async function admitActionRun(
  deps: IacDeps,
  authority: IacAuthorizer,
  run: ActionRun,
  warn: (refusal: Refusal) => void,
): Promise<Refusal | undefined> {
  const { namespace, spec, requester, needsPermissions } = run;
  const [problem] = runProblems(spec);
  if (problem !== undefined)
    return { reason: problem.reason, message: `${problem.path}: ${problem.message}` };
  const by = requester === undefined || !needsPermissions ? undefined : { subject: requester, namespace };
  const isEnforced = authority.mode === 'Enforce';
  const refusal = by && (await checkRunPermissions(authority, by, run));
  // Do not reveal whether a workspace exists to a user who may not use it.
  if (refusal !== undefined && isEnforced) return refusal;
  const workspace = await findWorkspace(deps, namespace, spec.workspaceRef.name);
  if (workspace === undefined) return workspaceNotFound(namespace, spec.workspaceRef.name);
  const useRefusal = refusal ?? (by && (await checkAccountAndPoolUse(deps, authority, by, workspace)));
  if (useRefusal !== undefined && isEnforced) return useRefusal;
  if (useRefusal !== undefined) warn(useRefusal);
  return checkWorkspaceAcceptsRun(deps.runIndex, workspace, run, {
    isEmergency: run.origin.urgency !== undefined,
  });
}
