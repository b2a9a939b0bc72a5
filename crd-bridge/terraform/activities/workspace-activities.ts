/**
 * The bridge's activities for workspace workflows. Each one first verifies that the caller is the recorded workflow.
 */
import { ApplicationFailure } from '@temporalio/common';
import type { ControlRequest } from '../../../api/terraform/operation/operation.js';
import { operationId } from '../../../api/terraform/operation/terms.js';
import type { RunPin, SlotView } from '../../../api/terraform/run-pin.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { TERRAFORM_API } from '../../../api/terraform/annotations.js';
import type { MirrorEnvelope } from '../../../workflows/core/contract.js';
import type { EntityMessage } from '../../../workflows/core/contract-entity.js';
import type {
  TfWorkspaceBridgeActivities,
  ObservedWorkspace,
} from '../../../workflows/terraform/contract/bridge.js';
import { runWorkflowId } from '../../../workflows/terraform/contract.js';
import type {
  ClosedRun,
  ExecutionPlace,
  FormerWorkspace,
  RequestOutcome,
  RunType,
} from '../../../workflows/terraform/contract.js';
import { checkStoredState, fetchWorkspaceSlot } from '../kinds/workspace-sync.js';
import { finalizeDeletedRun, finalizeEndedRun } from '../status/after-run.js';
import { getLiveTfRun, getLiveWorkspace } from '../start/find-workspace.js';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import { isWaitingForTurn, normalizeRunType } from '../status/run-properties.js';
import { writeTfRunEnd } from '../status/write-run.js';
import { NO_SERVER } from '../types.js';
import type { CachedRun, IacDeps } from '../types.js';
import type { IacServer } from '../server.js';
import { createDriftRun } from './drift-run.js';
import { createReconcileRun } from './follow-up.js';
import { handleWorkspaceRequest } from './resolve.js';
import { toQueuedRun } from '../start/order.js';
import { isTfRunWorkflowOpen, tfRunWorkflowId } from '../start/workflow-id.js';

/** @param verify authenticates the caller in the same way as the workspace mirror */
export function createTfWorkspaceBridgeActivities(
  deps: IacDeps,
  verify: (envelope: MirrorEnvelope) => Promise<void>,
): TfWorkspaceBridgeActivities {
  async function openEnvelope<T>(
    envelope: MirrorEnvelope<EntityMessage<T>>,
  ): Promise<{ workspace: Workspace; content: T; server: IacServer }> {
    await verify(envelope);
    const { namespace, name, uid } = envelope.object;
    const workspace = await getLiveWorkspace(deps, namespace, name);
    if (workspace?.metadata.uid !== uid || workspace === undefined)
      throw ApplicationFailure.nonRetryable(
        `workspace ${namespace}/${name} no longer exists`,
        'WorkspaceGone',
      );
    if (deps.server === undefined) throw ApplicationFailure.retryable(NO_SERVER.message, NO_SERVER.reason);
    return { workspace, content: envelope.update.content, server: deps.server };
  }

  async function finishRun(run: CachedRun): Promise<void> {
    await finalizeEndedRun(deps, run);
    if (run.status?.phase === 'apply_unknown') await createReconcileRun(deps, run);
  }

  return {
    async tfLookAtWorkspace(envelope) {
      const { workspace, server } = await openEnvelope(envelope);
      return readWorkspaceSnapshot(deps, server, workspace);
    },
    async tfConfirmWorkspaceRequest(envelope): Promise<RequestOutcome & { request?: 'resolve' }> {
      const { workspace, content, server } = await openEnvelope(envelope);
      return handleWorkspaceRequest(deps, server, { workspace, id: content.id });
    },
    async tfConfirmClosed(envelope) {
      const { workspace, content, server } = await openEnvelope(envelope);
      return confirmClosed(deps, server, { workspace, reported: content });
    },
    async tfStopPlans(envelope) {
      const { workspace, content, server } = await openEnvelope(envelope);
      const { run, order, how } = content;
      if ((await confirmClosed(deps, server, { workspace, reported: content })).kind !== 'closed') return;
      const reason = `the run's workflow has closed: ${how}`;
      const control: ControlRequest =
        order === 'kill'
          ? { kind: 'kill', reason, afterMs: deps.settings.killAfterMs }
          : { kind: 'interrupt', order: { by: 'request', reason } };
      for (let n = 1; (await server.control(operationId(run, { kind: 'plan', n }), control)) !== undefined;)
        n += 1;
    },
    async tfEndRun(envelope) {
      const { workspace, content } = await openEnvelope(envelope);
      const run = await getWorkspaceRun(deps, workspace, content.run.name, content.run.uid);
      if (run === undefined) {
        await finalizeDeletedRun(deps, content.run);
        return;
      }
      if (!isTerminalRunPhase(run.status?.phase)) {
        const found = await deps.runs.describe(tfRunWorkflowId(deps.cluster, run));
        if (found?.state === 'Running')
          throw ApplicationFailure.nonRetryable(`run ${content.run.name} is still running`, 'RunGoesOn');
        const { run: ref, ...end } = content;
        const ended = await writeTfRunEnd(deps, ref, end);
        if (ended !== undefined) await finishRun(ended);
        return;
      }
      await finishRun(run);
    },
    async tfCreateDriftRun(envelope) {
      const { workspace, content, server } = await openEnvelope(envelope);
      return createDriftRun(deps, server, { workspace, at: content.at });
    },
  };
}

/** Verifies a report that a run's workflow has closed, and returns what is known about the run. */
async function confirmClosed(
  deps: IacDeps,
  server: IacServer,
  { workspace, reported }: { workspace: Workspace; reported: ClosedRun },
): ReturnType<TfWorkspaceBridgeActivities['tfConfirmClosed']> {
  const { uid = '', namespace } = workspace.metadata;
  const run = await getWorkspaceRun(deps, workspace, reported.name, reported.run);
  const pin = await server.pinOf(reported.run);
  const place = executionPlaceOf(pin);
  const closed = (type: RunType, former?: FormerWorkspace) =>
    ({
      kind: 'closed',
      type,
      ...(place !== undefined && { place }),
      ...(former !== undefined && { former }),
    }) as const;
  if (run === undefined || isTerminalRunPhase(run.status?.phase)) {
    const lost = await findLostSlotHolder(deps, server, (await server.slot(uid)).held);
    return lost?.run === reported.run && pin !== undefined ? closed(pin.type) : { kind: 'over' };
  }
  const found = await deps.runs.describe(tfRunWorkflowId(deps.cluster, run));
  if (found?.state === 'Running') return { kind: 'alive' };
  const isFormer = pin !== undefined && pin.workspace !== uid && pin.namespace === namespace;
  return closed(normalizeRunType(run.spec), isFormer ? await findFormerWorkspace(server, pin) : undefined);
}

/** Returns the workspace that a run was pinned to before a new workspace was created with the same name. */
async function findFormerWorkspace(server: IacServer, { workspace, run }: RunPin): Promise<FormerWorkspace> {
  const { held, turn } = await server.slot(workspace);
  return { uid: workspace, ...(held?.kind === 'run' && held.holder === run && { turn }) };
}

/** Returns where a run's operations execute. */
function executionPlaceOf(pin: RunPin | undefined): ExecutionPlace | undefined {
  switch (pin?.executionMode) {
    case 'local':
    case 'k8s':
      return { mode: pin.executionMode };
    case 'agent':
      return { mode: 'agent', pool: pin.agentPool ?? '' };
    case undefined:
      return undefined;
  }
}

/** Reads a run live, provided that it belongs to this workspace. */
async function getWorkspaceRun(
  deps: IacDeps,
  { metadata: { namespace = '', name: workspace } }: Workspace,
  name: string,
  uid: string,
): Promise<CachedRun | undefined> {
  const run = await getLiveTfRun(deps, { metadata: { namespace, name, uid } });
  return run?.spec.workspaceRef.name === workspace ? run : undefined;
}

/** Reads the starting point of a new epoch: a live list of runs and the workspace's record in the store (T3.5). */
async function readWorkspaceSnapshot(
  deps: IacDeps,
  server: IacServer,
  workspace: Workspace,
): Promise<ObservedWorkspace> {
  const { namespace = '', name } = workspace.metadata;
  const slot = await fetchWorkspaceSlot(server, workspace);
  const { items } = await deps.kube.list<CachedRun>(
    { apiVersion: TERRAFORM_API, kind: 'TerraformRun' },
    { namespace, fieldSelector: `spec.workspaceRef.name=${name}` },
  );
  const runs = items
    .filter(({ status }) => !isTerminalRunPhase(status?.phase) && status?.temporal !== undefined)
    .map((run) => ({ ...toQueuedRun(deps, run), isGranted: isGranted(run, slot.held) }))
    .toSorted(
      (one, other) => one.createdAt.localeCompare(other.createdAt) || one.run.localeCompare(other.run),
    );
  const { state, held, turn } = slot;
  const lost = await findLostSlotHolder(deps, server, held);
  const blocked = checkStoredState(workspace, slot);
  const { lastCheckAt } = workspace.status?.drift ?? {};
  return {
    runs,
    slot: { turn, ...(held !== undefined && { held }) },
    ...(state !== undefined && {
      state: {
        serial: state.serial,
        lineage: state.lineage,
        turn: state.turn,
        resourceCount: state.resourceCount,
      },
    }),
    ...(lastCheckAt !== undefined && { lastDriftCheck: lastCheckAt }),
    ...(lost !== undefined && { lost }),
    ...(blocked !== undefined && { blocked }),
  };
}

/**
 * Finds a run that holds the slot and will never release it, because its object is deleted or finished and no workflow
 * is running for it. This happens after a forced deletion, when the workflow is terminated or lost with Temporal's
 * data, or when the cluster is restored (T16.3).
 */
async function findLostSlotHolder(
  deps: IacDeps,
  server: IacServer,
  held: SlotView['held'],
): Promise<ClosedRun | undefined> {
  if (held?.kind !== 'run') return undefined;
  const { holder: uid } = held;
  const pin = await server.pinOf(uid);
  if (pin === undefined) return undefined;
  const object = { namespace: pin.namespace, name: pin.runName, uid };
  const live = await getLiveTfRun(deps, { metadata: object });
  // An unfinished run is reported by the run controller instead.
  if (live !== undefined && !isTerminalRunPhase(live.status?.phase)) return undefined;
  if (await isTfRunWorkflowOpen(deps, object)) return undefined;
  const workflowId = runWorkflowId(deps.cluster, object, live?.status?.temporal?.workflowId);
  return { run: uid, name: pin.runName, workflowId, how: 'lost' };
}

/** Whether a run holds the slot or, for a run that only plans, has started alongside the holder. */
const isGranted = (
  { metadata, status, spec }: CachedRun,
  held: { kind: string; holder: string } | undefined,
): boolean =>
  normalizeRunType(spec) === 'plan_and_apply'
    ? held?.kind === 'run' && held.holder === metadata.uid
    : !isWaitingForTurn(status);
