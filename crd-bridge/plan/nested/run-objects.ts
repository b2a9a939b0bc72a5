/** The runs of workspaces that actions of type Terraform make (T14.1): under names that every replica derives alike. */
import { API_VERSION, LABELS } from '../../../api/core/group.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { positionLabel, runWorkflowId } from '../../../api/plan/naming.js';
import type { TerraformRun, TerraformRunSpec } from '../../../api/terraform/schema/run.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { rollbackWorkflowId, stageWorkflowId } from '../../../workflows/plan/contract.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { ActionTask } from '../../../workflows/plan/contract-tasks.js';
import { isRunOf } from '../../terraform/action-runs.js';
import type { ActionOrigin } from '../../terraform/action-runs.js';
import type { CachedExecution } from '../types.js';
import type { NestedDeps } from './objects.js';
import { checkParent } from './objects.js';
import { requesterOf } from './permission.js';

/** What becomes a run. */
export interface RunRequest {
  name: string;
  /** From `idempotencyKey`: a run of that name is ours only if it carries it. */
  key: string;
  spec: TerraformRunSpec;
}

/** Runs of workspaces, as they are now. */
export interface RunObjects {
  /** `taken`: another one has its name. */
  find(
    namespace: string,
    wanted: Pick<RunRequest, 'name' | 'key'>,
    owner: { uid: string },
  ): Promise<{ run?: TerraformRun; taken: boolean }>;
  /** Makes the run, owned by the execution of the plan; or returns why it may not be made. */
  create(task: ActionTask, request: RunRequest): Promise<TerraformRun | Refusal>;
  cancel(by: Pick<RunIdentity, 'namespace' | 'name'>, run: TerraformRun): Promise<void>;
  isOpen(run: { namespace: string; name: string; uid: string }): Promise<boolean>;
  workspace(namespace: string, name: string): Promise<Workspace | undefined>;
}

/** Over what the system of these runs offers. */
export function createRunObjects(deps: NestedDeps): RunObjects {
  const { kube, events, actionRuns } = deps;
  return {
    async find(namespace, { name, key }, owner) {
      const run = await actionRuns.find(namespace, name);
      if (run === undefined) return { taken: false };
      return isRunOf(run, { key }, owner) ? { run, taken: false } : { taken: true };
    },
    async create(task, { name, key, spec }) {
      const { run } = task;
      const { namespace } = run;
      const parent = await kube.get<CachedExecution>({
        apiVersion: API_VERSION,
        kind: 'DRPlanExecution',
        namespace,
        name: run.name,
      });
      const refusal = checkParent(run, parent);
      if (refusal !== undefined || parent === undefined) return refusal ?? gone(run);
      const made = await actionRuns.create(
        {
          namespace,
          name,
          spec,
          origin: originOf(deps, task, key),
          owner: ownerOf(run),
          labels: { [LABELS.execution]: run.uid, [LABELS.action]: positionLabel(task.at) },
          requester: requesterOf(deps, run, parent),
          // Whoever may start a run may have it take back its own work.
          needsRights: task.direction === 'forward' || run.operation === 'Revert',
        },
        ({ reason, message }) => {
          const warning = `would be refused with --authorization=Enforce: ${message}`;
          events.record(parent, { type: 'Warning', reason, action: 'Execute', message: warning, key });
        },
      );
      if (!('reason' in made)) {
        const message = `action "${task.name}" made run "${name}" of workspace "${spec.workspaceRef.name}"`;
        events.record(parent, {
          ...({ type: 'Normal', reason: 'TerraformRunCreated', action: 'Execute' } as const),
          message,
          key,
        });
      }
      return made;
    },
    cancel: ({ namespace, name }, run) => actionRuns.cancel(run, `DRPlanExecution ${namespace}/${name}`),
    isOpen: (run) => actionRuns.isOpen(run),
    workspace: (namespace, name) => actionRuns.workspace(namespace, name),
  };
}

const gone = ({ name }: RunIdentity): Refusal => ({
  reason: 'ExecutionGone',
  message: `execution "${name}" is not there any more`,
});

const ownerOf = ({ name, uid }: RunIdentity) => ({
  apiVersion: API_VERSION,
  kind: 'DRPlanExecution',
  name,
  uid,
  controller: true,
  blockOwnerDeletion: true,
});

function originOf(
  { cluster }: Pick<NestedDeps, 'cluster'>,
  { run, at }: ActionTask,
  key: string,
): ActionOrigin {
  const { namespace, name, uid } = run;
  const runId = runWorkflowId({ cluster, namespace, name, uid });
  // Rollbacks and hooks around them belong to another workflow than the stage itself.
  const tells = [stageWorkflowId(runId, at.stage), rollbackWorkflowId(runId, at.stage)];
  return { kind: 'action', key, execution: name, tells };
}
