/**
 * The TerraformRuns that Terraform actions create (T14.1). Their names are deterministic, so all replicas derive the
 * same ones.
 */
import { API_VERSION, LABELS } from '../../../api/core/group.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { RELAYED_EVENT, warningEvent } from '../../../api/core/warning.js';
import { positionLabel } from '../../../api/plan/naming.js';
import type { DestroyConsent } from '../../../api/terraform/plans/destroy-guard.js';
import type { TerraformRun, TerraformRunSpec } from '../../../api/terraform/schema/run.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { listChainUids, type ChainMember } from '../../../workflows/plan/contract.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { ActionTask } from '../../../workflows/plan/contract/tasks.js';
import { isRunForEffect, type ActionRuns } from '../../terraform/action-runs.js';
import { buildActionOrigin, listUndoneRuns, type RunPurpose } from './run-origin.js';
import { readLiveExecution } from '../executions.js';
import type { NestedDeps } from './objects.js';
import { checkParentExecution, executionGone } from './objects.js';
import { findVerifiedRequester } from './permission.js';
import { revertScopeOf } from '../../terraform/triggers/hold.js';

/** A request to create a TerraformRun. */
export interface NestedRunRequest {
  name: string;
  /** From `idempotencyKey`. A run with this name belongs to the action only if it carries this key. */
  key: string;
  spec: TerraformRunSpec;
  purpose: RunPurpose;
  /** Undefined if the plan asks for a destroy with `isDestroy`. */
  destroys: DestroyConsent | undefined;
}

/** Access to the current state of TerraformRuns. */
export interface NestedRunObjects {
  /** `taken` is true if an unrelated run has the same name. */
  find(
    namespace: string,
    wanted: Pick<NestedRunRequest, 'name' | 'key'>,
    owner: ChainMember,
  ): Promise<{ run?: TerraformRun; taken: boolean }>;
  /** Creates the run, owned by the plan's execution, or returns the reason why it cannot be created. */
  create(task: ActionTask, request: NestedRunRequest): Promise<TerraformRun | Refusal>;
  cancel(by: Pick<RunIdentity, 'namespace' | 'name'>, run: TerraformRun): Promise<void>;
  isOpen(run: { namespace: string; name: string; uid: string }): Promise<boolean>;
  workspace(namespace: string, name: string): Promise<Workspace | undefined>;
  /** Reads any run. */
  read(namespace: string, name: string): Promise<TerraformRun | undefined>;
  findInState(workspace: Workspace, addresses: string[]): Promise<string[]>;
  listReaders: ActionRuns['listReaders'];
  /** The cached runs of all actions that the task's revert or rollback undoes. */
  listUndone(task: ActionTask): TerraformRun[];
  /** The cached undo runs that the task's revert or rollback has created so far. */
  listUndos(task: ActionTask): TerraformRun[];
  /** Whether the task's execution, or the one that it reverts, is a drill. */
  isOfDrill(task: ActionTask): Promise<boolean>;
  warn(task: ActionTask, warning: Refusal): void;
}

/** Implements {@link NestedRunObjects} with the Terraform controller's `ActionRuns`. */
export function createNestedRunObjects(deps: NestedDeps): NestedRunObjects {
  const { kube, events, actionRuns } = deps;
  return {
    async find(namespace, { name, key }, owner) {
      const run = await actionRuns.find(namespace, name);
      if (run === undefined) return { taken: false };
      return listChainUids(owner).some((uid) => isRunForEffect(run, { key }, { uid }))
        ? { run, taken: false }
        : { taken: true };
    },
    async create(task, request) {
      const { name, key, spec } = request;
      const { run } = task;
      const { namespace } = run;
      const parent = await readLiveExecution(kube, namespace, run.name);
      const refusal = checkParentExecution(run, parent);
      if (refusal !== undefined || parent === undefined) return refusal ?? executionGone(run);
      const created = await actionRuns.create(
        {
          namespace,
          name,
          spec,
          origin: await buildActionOrigin(deps, { task, parent }, request),
          owner: ownerOf(run),
          labels: { [LABELS.execution]: run.uid, [LABELS.action]: positionLabel(task.at) },
          requester: findVerifiedRequester(deps, run, parent),
          // Permission to start a run implies permission to undo that run's own work.
          needsPermissions: task.direction === 'forward' || run.operation === 'Revert',
        },
        ({ reason, message }) => {
          const warning = `would be refused with --authorization=Enforce: ${message}`;
          events.record(parent, {
            type: warningEvent('NotAuthorized'),
            reason,
            action: 'Execute',
            message: warning,
            key,
          });
        },
      );
      if (!('reason' in created)) {
        const message = `action "${task.name}" created run "${name}" of workspace "${spec.workspaceRef.name}"`;
        events.record(parent, {
          ...({ type: 'Normal', reason: 'TerraformRunCreated', action: 'Execute' } as const),
          message,
          key,
        });
      }
      return created;
    },
    cancel: ({ namespace, name }, run) => actionRuns.cancel(run, `DRPlanExecution ${namespace}/${name}`),
    isOpen: (run) => actionRuns.isOpen(run),
    workspace: (namespace, name) => actionRuns.workspace(namespace, name),
    read: (namespace, name) => actionRuns.find(namespace, name),
    findInState: (workspace, addresses) => actionRuns.findInState(workspace, addresses),
    listReaders: (namespace, name) => actionRuns.listReaders(namespace, name),
    listUndone: (task) => listUndoneRuns(deps, task),
    listUndos: ({ run }) => actionRuns.listOwnedBy(run.uid).filter((one) => revertScopeOf(one) !== undefined),
    isOfDrill: async ({ run }) => (await deps.snapshots.read(run.snapshot)).runMode === 'Drill',
    warn({ run: { namespace, name, uid }, at }, { reason, message }) {
      const execution = {
        apiVersion: API_VERSION,
        kind: 'DRPlanExecution',
        metadata: { namespace, name, uid },
      };
      events.record(execution, {
        type: RELAYED_EVENT,
        reason,
        action: 'Execute',
        message,
        key: positionLabel(at),
      });
    },
  };
}

const ownerOf = ({ name, uid }: RunIdentity) => ({
  apiVersion: API_VERSION,
  kind: 'DRPlanExecution',
  name,
  uid,
  controller: true,
  blockOwnerDeletion: true,
});
