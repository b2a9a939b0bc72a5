/**
 * The bridge's activities for workspace workflows. Each one first verifies that the caller is the recorded workflow.
 */
import { ApplicationFailure } from '@temporalio/common';
import type { ControlRequest } from '../../../api/terraform/operation.js';
import { operationId } from '../../../api/terraform/operation-terms.js';
import type { RunPin, SlotView } from '../../../api/terraform/run-pin.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { TERRAFORM_API } from '../../../api/terraform/annotations.js';
import type { MirrorEnvelope } from '../../../workflows/core/contract.js';
import type { EntitySaid } from '../../../workflows/core/contract-entity.js';
import type {
  TfWorkspaceBridgeActivities,
  WorkspaceFound,
} from '../../../workflows/terraform/contract-bridge.js';
import { runWorkflowId } from '../../../workflows/terraform/contract.js';
import type {
  ClosedRun,
  ExecutionPlace,
  FormerWorkspace,
  RequestOutcome,
  RunType,
} from '../../../workflows/terraform/contract.js';
import { checkState, slotOf } from '../kinds/workspace-look.js';
import { afterGone, afterRun } from '../status/after-run.js';
import { liveRun, liveWorkspace } from '../start/find-workspace.js';
import { isEnd } from '../../../api/terraform/run-ends.js';
import { isWaiting, typeOf } from '../status/terms.js';
import { endRun } from '../status/write-run.js';
import { NO_SERVER } from '../types.js';
import type { CachedRun, IacDeps } from '../types.js';
import type { IacServer } from '../server.js';
import { createDriftRun } from './drift-run.js';
import { reconcile } from './follow-up.js';
import { resolveWorkspace } from './resolve.js';
import { queuedRun } from '../start/order.js';

/** @param verify authenticates the caller in the same way as the workspace mirror */
export function createWorkspaceActivities(
  deps: IacDeps,
  vouch: (said: MirrorEnvelope) => Promise<void>,
): TfWorkspaceBridgeActivities {
  async function open<T>(
    said: MirrorEnvelope<EntitySaid<T>>,
  ): Promise<{ workspace: Workspace; content: T; server: IacServer }> {
    await vouch(said);
    const { namespace, name, uid } = said.object;
    const workspace = await liveWorkspace(deps, namespace, name);
    if (workspace?.metadata.uid !== uid || workspace === undefined)
      throw ApplicationFailure.nonRetryable(
        `workspace ${namespace}/${name} no longer exists`,
        'WorkspaceGone',
      );
    if (deps.server === undefined) throw ApplicationFailure.retryable(NO_SERVER.message, NO_SERVER.reason);
    return { workspace, content: said.update.content, server: deps.server };
  }

  async function conclude(run: CachedRun): Promise<void> {
    await afterRun(deps, run);
    if (run.status?.phase === 'apply_unknown') await reconcile(deps, run);
  }

  return {
    async tfLookAtWorkspace(said) {
      const { workspace, server } = await open(said);
      return lookAt(deps, server, workspace);
    },
    async tfConfirmWorkspaceRequest(said): Promise<RequestOutcome & { request?: 'resolve' }> {
      const { workspace, content, server } = await open(said);
      return resolveWorkspace(deps, server, { workspace, id: content.id });
    },
    async tfConfirmClosed(said) {
      const { workspace, content, server } = await open(said);
      return confirmClosed(deps, server, { workspace, said: content });
    },
    async tfStopPlans(said) {
      const { workspace, content, server } = await open(said);
      const { run, order, how } = content;
      if ((await confirmClosed(deps, server, { workspace, said: content })).kind !== 'closed') return;
      const reason = `the run's workflow has closed: ${how}`;
      const control: ControlRequest =
        order === 'kill'
          ? { kind: 'kill', reason, afterMs: deps.settings.killAfterMs }
          : { kind: 'interrupt', order: { by: 'request', reason } };
      for (let n = 1; (await server.control(operationId(run, { kind: 'plan', n }), control)) !== undefined;)
        n += 1;
    },
    async tfEndRun(said) {
      const { workspace, content } = await open(said);
      const run = await ownRun(deps, workspace, content.run.name, content.run.uid);
      if (run === undefined) {
        await afterGone(deps, content.run);
        return;
      }
      if (!isEnd(run.status?.phase)) {
        const found = await deps.runs.describe(workflowIdOf(deps, run));
        if (found?.state === 'Running')
          throw ApplicationFailure.nonRetryable(`run ${content.run.name} is still running`, 'RunGoesOn');
        const { run: ref, ...end } = content;
        const ended = await endRun(deps, ref, end);
        if (ended !== undefined) await conclude(ended);
        return;
      }
      await conclude(run);
    },
    async tfCreateDriftRun(said) {
      const { workspace, content, server } = await open(said);
      return createDriftRun(deps, server, { workspace, at: content.at });
    },
  };
}

const workflowIdOf = (
  { cluster }: IacDeps,
  { metadata: { namespace = '', name, uid = '' } }: CachedRun,
): string => runWorkflowId(cluster, { namespace, name, uid });

/** Verifies a report that a run's workflow has closed, and returns what is known about the run. */
async function confirmClosed(
  deps: IacDeps,
  server: IacServer,
  { workspace, said }: { workspace: Workspace; said: ClosedRun },
): ReturnType<TfWorkspaceBridgeActivities['tfConfirmClosed']> {
  const { uid = '', namespace } = workspace.metadata;
  const run = await ownRun(deps, workspace, said.name, said.run);
  const pin = await server.pinOf(said.run);
  const place = placeOf(pin);
  const closed = (type: RunType, former?: FormerWorkspace) =>
    ({
      kind: 'closed',
      type,
      ...(place !== undefined && { place }),
      ...(former !== undefined && { former }),
    }) as const;
  if (run === undefined || isEnd(run.status?.phase)) {
    const lost = await lostHolder(deps, server, (await server.slot(uid)).held);
    return lost?.run === said.run && pin !== undefined ? closed(pin.type) : { kind: 'over' };
  }
  const found = await deps.runs.describe(workflowIdOf(deps, run));
  if (found?.state === 'Running') return { kind: 'alive' };
  const isFormer = pin !== undefined && pin.workspace !== uid && pin.namespace === namespace;
  return closed(typeOf(run.spec), isFormer ? await formerOf(server, pin) : undefined);
}

/** Returns the workspace that a run was pinned to before a new workspace was created with the same name. */
async function formerOf(server: IacServer, { workspace, run }: RunPin): Promise<FormerWorkspace> {
  const { held, turn } = await server.slot(workspace);
  return { uid: workspace, ...(held?.kind === 'run' && held.holder === run && { turn }) };
}

/** Returns where a run's operations execute. */
function placeOf(pin: RunPin | undefined): ExecutionPlace | undefined {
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
async function ownRun(
  deps: IacDeps,
  { metadata: { namespace = '', name: workspace } }: Workspace,
  name: string,
  uid: string,
): Promise<CachedRun | undefined> {
  const run = await liveRun(deps, { metadata: { namespace, name, uid } });
  return run?.spec.workspaceRef.name === workspace ? run : undefined;
}

/** Reads the starting point of a new epoch: a live list of runs and the workspace's record in the store (T3.5). */
async function lookAt(deps: IacDeps, server: IacServer, workspace: Workspace): Promise<WorkspaceFound> {
  const { namespace = '', name } = workspace.metadata;
  const slot = await slotOf(server, workspace);
  const { items } = await deps.kube.list<CachedRun>(
    { apiVersion: TERRAFORM_API, kind: 'TerraformRun' },
    { namespace, fieldSelector: `spec.workspaceRef.name=${name}` },
  );
  const runs = items
    .filter(({ status }) => !isEnd(status?.phase) && status?.temporal !== undefined)
    .map((run) => ({ ...queuedRun(deps, run), isGranted: isGranted(run, slot.held) }))
    .toSorted(
      (one, other) => one.createdAt.localeCompare(other.createdAt) || one.run.localeCompare(other.run),
    );
  const { state, held, turn } = slot;
  const lost = await lostHolder(deps, server, held);
  const blocked = checkState(workspace, slot);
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
async function lostHolder(
  deps: IacDeps,
  server: IacServer,
  held: SlotView['held'],
): Promise<ClosedRun | undefined> {
  if (held?.kind !== 'run') return undefined;
  const { holder: uid } = held;
  const pin = await server.pinOf(uid);
  if (pin === undefined) return undefined;
  const object = { namespace: pin.namespace, name: pin.runName, uid };
  const live = await liveRun(deps, { metadata: object });
  // An unfinished run is reported by the run controller instead.
  if (live !== undefined && !isEnd(live.status?.phase)) return undefined;
  const workflowId = runWorkflowId(deps.cluster, object);
  const found = await deps.runs.describe(workflowId);
  return found?.state === 'Running' ? undefined : { run: uid, name: pin.runName, workflowId, how: 'lost' };
}

/** Whether a run holds the slot or, for a run that only plans, has started alongside the holder. */
const isGranted = (
  { metadata, status, spec }: CachedRun,
  held: { kind: string; holder: string } | undefined,
): boolean =>
  typeOf(spec) === 'plan_and_apply'
    ? held?.kind === 'run' && held.holder === metadata.uid
    : !isWaiting(status);
