/** The steps between the creation of a run and the start of its workflow. */
import { canonicalJson } from '../../../api/core/json.js';
import { isSameWorkflowQueue } from '../../../api/core/release.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { IAC_FINALIZERS } from '../../../api/terraform/annotations.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { taskQueues } from '../../../workflows/core/contract.js';
import { TF_WORKFLOWS } from '../../../workflows/terraform/contract.js';
import type { TfRunInput } from '../../../workflows/terraform/contract.js';
import { findCondition } from '../../core/status/conditions.js';
import type { PreparedRun, StartDecision } from '../../core/kind.js';
import { OLDER_PEER_POLL_MS } from '../../core/peers.js';
import { refOf } from '../../core/object-ref.js';
import { writeTfRunEnd, markTfRunWaiting } from '../status/write-run.js';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import { normalizeRunType } from '../status/run-properties.js';
import { NO_SERVER } from '../types.js';
import type { CachedRun, IacDeps } from '../types.js';
import { checkTfRunStart } from './checks.js';
import { findWorkspace } from './find-workspace.js';
import { listRunsAhead } from './order.js';
import { readVerifiedRequester } from './requester.js';
import { createRunStamps } from './run-stamps.js';
import { tfRunWorkflowId } from './workflow-id.js';

/** The requeue delay while a start is blocked. */
const REQUEUE_MS = 5_000;
const ADMISSION_REQUEUE_MS = 1_000;
const ORDER_REQUEUE_MS = 250;

/** Runs all checks and preparation for the start. Idempotent. */
export async function prepareTfRunStart(deps: IacDeps, run: CachedRun): Promise<StartDecision> {
  if (deps.peers.hasSharedQueuePeer()) return { kind: 'wait', ms: OLDER_PEER_POLL_MS };
  if (deps.server === undefined) return wait(deps, run, NO_SERVER, REQUEUE_MS);
  const admission = await awaitAdmission(deps, run);
  if (admission !== undefined) return admission;
  const refusal = checkTfRunStart(run, new Date(deps.kube.now()));
  if (refusal !== undefined) return refuse(deps, run, refusal);
  const { namespace = '' } = run.metadata;
  const { name } = run.spec.workspaceRef;
  const workspace = await findWorkspace(deps, namespace, name);
  if (workspace === undefined) return refuse(deps, run, workspaceNotFound(namespace, name));
  if (workspace.metadata.deletionTimestamp !== undefined && run.spec.isDestroy !== true) {
    return refuse(deps, run, {
      reason: 'WorkspaceDeleted',
      message: `not started: workspace "${namespace}/${name}" is being deleted; only runs with isDestroy are allowed`,
    });
  }
  if (listRunsAhead(deps, run).some((other) => isAboutToStart(deps, other)))
    return { kind: 'wait', ms: ORDER_REQUEUE_MS };
  if (!(await addFinalizer(deps, run))) return { kind: 'refused' };
  return { kind: 'start', prepared: buildPreparedRun(deps, run, workspace) };
}

/** Whether a run has no workflow yet and nothing of its own prevents it from starting. */
const isAboutToStart = ({ kube }: IacDeps, run: CachedRun): boolean =>
  run.status?.temporal === undefined &&
  findCondition(run.status?.conditions, 'Progressing')?.reason !== 'NotSealed' &&
  checkTfRunStart(run, new Date(kube.now())) === undefined;

export const workspaceNotFound = (namespace: string, name: string): Refusal => ({
  reason: 'WorkspaceNotFound',
  message: `spec.workspaceRef.name: workspace "${namespace}/${name}" not found`,
});

async function wait(deps: IacDeps, run: CachedRun, why: Refusal, ms: number): Promise<StartDecision> {
  await markTfRunWaiting(deps, run, why);
  return { kind: 'wait', ms };
}

async function refuse(deps: IacDeps, run: CachedRun, refusal: Refusal): Promise<StartDecision> {
  await writeTfRunEnd(deps, refOf(run), { phase: 'failed', ...refusal }, { unstarted: true });
  return { kind: 'refused' };
}

/**
 * If admission webhooks are enabled, no run starts until they are ready, and a run that they did not admit never
 * starts.
 */
async function awaitAdmission(deps: IacDeps, run: CachedRun): Promise<StartDecision | undefined> {
  const isRequired = deps.settings.isVerified && deps.isAdmitted(run.metadata.namespace ?? '');
  if (!isRequired) return undefined;
  const missing = deps.admissionMissing();
  if (missing !== undefined) {
    const why = {
      reason: 'AdmissionNotReady',
      message: `runs cannot start until the admission webhook is ready: ${missing}`,
    };
    return wait(deps, run, why, ADMISSION_REQUEUE_MS);
  }
  const found = await createRunStamps(deps.sealer).verify(run);
  switch (found.kind) {
    case 'admitted':
      return undefined;
    case 'unknownKey': {
      const why = {
        reason: 'NotSealed',
        message: `its admission stamp was signed with key "${found.keyId}", which is not in the seal keyring; check Secret drover-seal`,
      };
      return wait(deps, run, why, ADMISSION_REQUEUE_MS);
    }
    case 'copy':
    case 'refused':
      return refuse(deps, run, found.refusal);
  }
}

/** @returns false if the run is deleted or terminating */
async function addFinalizer({ caches, writer }: IacDeps, run: CachedRun): Promise<boolean> {
  const written = await writer.metadata(caches.runs, refOf(run), ({ metadata }) => {
    const finalizers = metadata.finalizers ?? [];
    const isHeld = finalizers.includes(IAC_FINALIZERS.run) || metadata.deletionTimestamp !== undefined;
    return isHeld ? undefined : { finalizers: [...finalizers, IAC_FINALIZERS.run] };
  });
  return written.kind !== 'gone' && written.object.metadata.deletionTimestamp === undefined;
}

function buildPreparedRun(deps: IacDeps, run: CachedRun, workspace: Workspace): PreparedRun {
  const { cluster, temporal, workflows, writer, caches, runs } = deps;
  const { namespace = '', name, uid = '', creationTimestamp = '' } = run.metadata;
  const object = { namespace, name, uid };
  const workflowId = tfRunWorkflowId(cluster, run);
  const input: TfRunInput = {
    cluster,
    object,
    type: normalizeRunType(run.spec),
    isReconcile: run.spec.reconcile === true,
    workspace: { name: workspace.metadata.name, uid: workspace.metadata.uid ?? '' },
    createdAt: creationTimestamp,
    mirror: deps.settings.mirror,
    times: { kill: deps.settings.killAfterMs, hostSilent: deps.settings.hostSilenceMs },
  };
  const taskQueue = taskQueues(cluster).worker;
  const requester = readVerifiedRequester(deps, run)?.user;
  return {
    start: () =>
      workflows.start({
        type: TF_WORKFLOWS.run,
        workflowId,
        taskQueue,
        input,
        memo: object,
        summary: `run ${namespace}/${name} of ${workspace.metadata.name}`.slice(0, 200),
      }),
    async adopt({ firstRunId }) {
      const found = await workflows.describe(workflowId, firstRunId);
      const given = (await workflows.input(workflowId, firstRunId)) as Partial<TfRunInput> | undefined;
      // With this input the workflow does what the bridge wants, regardless of who started it. The mirror settings and
      // the configurable times may differ, because another bridge may have used other settings.
      const isOwn =
        found?.type === TF_WORKFLOWS.run &&
        isSameWorkflowQueue(found.taskQueue, taskQueue) &&
        hasOnlyTimesOf(input, given?.times) &&
        canonicalJson({ ...given, mirror: null, times: null }) ===
          canonicalJson({ ...input, mirror: null, times: null });
      if (isOwn) return true;
      await writeTfRunEnd(
        deps,
        object,
        {
          phase: 'failed',
          reason: 'WorkflowIdTaken',
          message: `workflow "${workflowId}" already exists and was not started by a bridge; check who can start workflows in this Temporal namespace, then create a new run`,
        },
        { unstarted: true },
      );
      return false;
    },
    async record({ runId }) {
      const written = await writer.status(caches.runs, object, ({ status }) =>
        status?.temporal !== undefined || isTerminalRunPhase(status?.phase)
          ? undefined
          : {
              ...status,
              phase: status?.phase ?? 'pending',
              stage: status?.stage ?? 'pending',
              ...(requester !== undefined && { requester }),
              temporal: {
                workflowId,
                runId,
                namespaceId: temporal.namespaceId,
                ...(temporal.clusterId !== undefined && { clusterId: temporal.clusterId }),
              },
            },
      );
      // If the run was cancelled or deleted in the meantime, the new workflow has nothing to do.
      const isWanted = written.kind !== 'gone' && !isTerminalRunPhase(written.object.status?.phase);
      if (!isWanted) await runs.signalCancel(workflowId, { reason: 'the run has already ended' });
    },
  };
}

/** Whether `times` sets nothing but what a bridge sets. Older bridge builds set fewer times, or none. */
const hasOnlyTimesOf = (own: TfRunInput, times: TfRunInput['times']): boolean =>
  Object.keys(times ?? {}).every((name) => Object.hasOwn(own.times ?? {}, name));
