/** Syncs a workspace with `drover-server` and computes its readiness, before its workflow is reconciled. */
import { errorMessage } from '../../../api/core/errors.js';
import { describeProblems } from '../../../api/core/problem.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { FAILURE_EVENT, warningEvent } from '../../../api/core/warning.js';
import type { SlotView, WorkspaceFacts } from '../../../api/terraform/run-pin.js';
import type { Workspace, WorkspaceStatus } from '../../../api/terraform/schema/workspace.js';
import { workspaceProblems } from '../../../api/terraform/validate/spec-problems.js';
import { keyOf, refOf } from '../../core/object-ref.js';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import { deriveWorkspaceState } from '../status/workspace-state.js';
import type { IacServer } from '../server.js';
import { NO_SERVER } from '../types.js';
import type { CachedRun, IacDeps, RunIndex } from '../types.js';
import { checkWorkspaceAccount } from './account.js';
import { withReadyCondition } from './ready.js';
import { lockReason } from './workspace.js';

/** Keeps per-workspace state between reconciles. Losing that state only costs an extra request. */
export interface WorkspaceSyncer {
  /**
   * Sends the workspace's name and lock setting to the server, and copies the server's view into status.
   *
   * @returns the requeue delay in milliseconds, if the next reconcile is needed sooner than usual
   */
  sync(workspace: Workspace): Promise<number | undefined>;
  /** Whether the deletion of a terminating workspace is still blocked. */
  isBlocked(workspace: Workspace): boolean;
  forget(uid: string): void;
}

const RETRY_MS = 5_000;

interface SyncState {
  /** The facts most recently sent to the server, as JSON. */
  sentFacts?: string;
  blocked?: Refusal;
  /** The late state version that has already been reported in an Event. */
  late?: number;
  /** Set once deletion has been found to be safe. */
  canDelete?: true;
}

interface SyncResult {
  slot?: SlotView;
  unready?: Refusal;
}

export function createWorkspaceSyncer(deps: IacDeps): WorkspaceSyncer {
  const syncStates = new Map<string, SyncState>();
  const syncStateOf = ({ metadata: { uid = '' } }: Workspace): SyncState => {
    const syncState = syncStates.get(uid) ?? {};
    syncStates.set(uid, syncState);
    return syncState;
  };

  /** Sends any changed facts first, because the server is authoritative for locks. */
  async function syncWithServer(workspace: Workspace): Promise<SyncResult> {
    const { server } = deps;
    if (server === undefined) return { unready: NO_SERVER };
    const { uid = '' } = workspace.metadata;
    const syncState = syncStateOf(workspace);
    const facts = factsOf(workspace);
    const text = JSON.stringify(facts);
    try {
      const known = syncState.sentFacts === text ? await server.slot(uid) : undefined;
      // A restored store has the lock of its backup.
      const isCurrent =
        known !== undefined && known.isUnnamed !== true && known.locked?.reason === facts.locked?.reason;
      const slot = isCurrent
        ? known
        : await server.describe(uid, {
            ...facts,
            namespaceCreated: await readNamespaceCreation(deps, facts),
          });
      syncState.sentFacts = text;
      return { slot };
    } catch (error) {
      const message = errorMessage(error);
      return {
        unready: { reason: 'StateUnavailable', message: `drover-server is not responding: ${message}` },
      };
    }
  }

  return {
    async sync(workspace) {
      const found = await syncWithServer(workspace);
      const syncState = syncStateOf(workspace);
      const blocked =
        workspace.metadata.deletionTimestamp === undefined
          ? undefined
          : checkWorkspaceDeletion(deps, workspace, found);
      delete syncState.blocked;
      delete syncState.canDelete;
      if (blocked !== undefined) syncState.blocked = blocked;
      else if (workspace.metadata.deletionTimestamp !== undefined) syncState.canDelete = true;
      await writeStatus(deps, workspace, { ...found, blocked });
      if (found.slot?.late !== syncState.late) recordLateStateEvent(deps, workspace, found.slot?.late);
      syncState.late = found.slot?.late;
      if (found.slot === undefined) return deps.server === undefined ? undefined : RETRY_MS;
      // Users fix this on the server, which triggers no reconcile, so poll.
      return checkStoredState(workspace, found.slot) === undefined ? undefined : RETRY_MS;
    },
    isBlocked: (workspace) => syncStates.get(workspace.metadata.uid ?? '')?.canDelete !== true,
    forget: (uid) => {
      syncStates.delete(uid);
    },
  };
}

function recordLateStateEvent({ events }: IacDeps, workspace: Workspace, version: number | undefined): void {
  if (version === undefined) return;
  const message = `an apply has uploaded a state after its run ended. It is kept separately for 30 days and may contain resources that the latest state lacks: drover tf state pull ${workspace.metadata.name} --at ${version}`;
  events.record(workspace, {
    type: warningEvent('LateState'),
    reason: 'LateState',
    action: 'Look',
    message,
    key: message,
  });
}

/** Without it, only an administrator of the cluster can adopt a former state. */
async function readNamespaceCreation(
  { kube }: IacDeps,
  { namespace }: WorkspaceFacts,
): Promise<string | undefined> {
  const found = await kube
    .get({ apiVersion: 'v1', kind: 'Namespace', name: namespace })
    .catch(() => undefined);
  return found?.metadata.creationTimestamp;
}

function factsOf({ metadata, spec }: Workspace): WorkspaceFacts {
  const { namespace = '', name } = metadata;
  const hasSecrets = spec.variables?.some(
    ({ sensitive, valueFrom }) => sensitive === true || valueFrom?.secretKeyRef !== undefined,
  );
  return {
    namespace,
    name,
    ...(spec.locked === true && { locked: { reason: lockReason(spec) } }),
    ...(hasSecrets === true && { hasSecrets }),
  };
}

/** Returns the reason that a terminating workspace cannot be deleted yet, if any (T3.7). */
export function checkWorkspaceDeletion(
  { runIndex }: Pick<IacDeps, 'runIndex'>,
  workspace: Workspace,
  { slot, unready }: SyncResult,
): Refusal | undefined {
  const [run] = listUnfinishedRuns(runIndex, workspace);
  if (run !== undefined) {
    return {
      reason: 'DeletionBlocked',
      message: `run "${run.metadata.name}" has not finished; wait for it or cancel it`,
    };
  }
  if (workspace.spec.deletionPolicy === 'Orphan') return undefined;
  if (slot === undefined)
    return {
      reason: 'DeletionBlocked',
      message: `cannot determine whether its state has resources: ${unready?.message ?? ''}`,
    };
  const resources = slot.state?.resourceCount ?? 0;
  return resources === 0
    ? undefined
    : {
        reason: 'DeletionBlocked',
        message: `its state has ${resources} resources; destroy them with a run that sets isDestroy: true, or set spec.deletionPolicy: Orphan to keep the resources and the state`,
      };
}

export const listUnfinishedRuns = (runs: RunIndex, { metadata }: Pick<Workspace, 'metadata'>): CachedRun[] =>
  runs.of(metadata.namespace, metadata.name).filter(({ status }) => !isTerminalRunPhase(status?.phase));

async function writeStatus(
  deps: IacDeps,
  workspace: Workspace,
  { slot, unready, blocked }: SyncResult & { blocked: Refusal | undefined },
): Promise<void> {
  const now = deps.now().toISOString();
  const written = await deps.writer.status(deps.caches.workspaces, refOf(workspace), (current) => {
    const before = current.status;
    const regression = slot === undefined ? undefined : detectStateRegression(before, slot);
    const why =
      blocked ??
      checkSpec(deps, current) ??
      unready ??
      (slot && checkStoredState(current, slot)) ??
      checkLatestRun(deps, current);
    const { namespace, name } = current.metadata;
    const state = deriveWorkspaceState(deps.runIndex.of(namespace, name), slot?.held);
    const seen =
      slot === undefined
        ? before
        : { ...withSlotStatus(before, slot, { isBack: regression !== undefined }), state };
    const status = withReadyCondition({ ...current, ...(seen !== undefined && { status: seen }) }, why, now);
    const observed = before?.observedGeneration;
    // Only the workspace's workflow sets observedGeneration.
    const next = status ?? seen;
    if (next === undefined) return undefined;
    const { observedGeneration: _, ...rest } = next;
    return { ...rest, ...(observed !== undefined && { observedGeneration: observed }) };
  });
  if (written.kind !== 'written') return;
  const ready = written.object.status?.conditions?.find(({ type }) => type === 'Ready');
  if (ready !== undefined && ['StateWentBack', 'FormerState', 'DeletionBlocked'].includes(ready.reason)) {
    const { reason, message } = ready;
    deps.events.record(written.object, {
      type: FAILURE_EVENT,
      reason,
      action: 'Look',
      message,
      key: message,
    });
    deps.log.warn({ workspace: keyOf(workspace), reason }, message);
  }
}

function checkSpec({ settings }: IacDeps, { spec }: Workspace): Refusal | undefined {
  const problems = workspaceProblems(spec);
  return problems.length > 0
    ? { reason: 'InvalidSpec', message: describeProblems(problems) }
    : checkWorkspaceAccount(spec, settings);
}

/** Detects a store that was restored from a backup and is now behind the workspace's status (T9.5). */
export function detectStateRegression(
  status: WorkspaceStatus | undefined,
  slot: SlotView,
): Refusal | undefined {
  const seen = status?.stateVersion;
  if (seen === undefined) return undefined;
  const { turn } = slot;
  const { serial = 0, lineage = '' } = slot.state ?? {};
  const isLower =
    turn < seen.turn ||
    (lineage !== '' && lineage === seen.lineage ? serial < seen.serial : lineage === '' && seen.serial > 0);
  return isLower
    ? {
        reason: 'StateWentBack',
        message: `the store has serial ${serial} in turn ${turn} but previously had serial ${seen.serial} in turn ${seen.turn}, so it was restored from an older backup; compare the state with the real resources, fix it, then annotate the workspace with iac.drover.dev/resolve and your findings`,
      }
    : undefined;
}

/** A recreated workspace would duplicate every resource that its predecessor left behind (T9.6). */
function checkFormerState({ metadata: { name } }: Workspace, slot: SlotView): Refusal | undefined {
  if (slot.former === undefined) return undefined;
  const { uid, resourceCount } = slot.former;
  const left = resourceCount === 0 ? 'an apply with an unknown outcome' : `${resourceCount} resources`;
  return {
    reason: 'FormerState',
    message: `it has no state, but a former workspace with this name (uid ${uid}) left ${left}; adopt that state with "drover tf adopt ${name}", or start without it with "drover tf resolve ${name} --reason ..."`,
  };
}

/** Returns the reason that runs must not use the stored state, if any. */
export const checkStoredState = (workspace: Workspace, slot: SlotView): Refusal | undefined =>
  // A workspace restored with its status has both problems, and adopting the state fixes both.
  checkFormerState(workspace, slot) ?? detectStateRegression(workspace.status, slot);

/**
 * Reads a workspace's slot. If the server does not know the workspace, sends its name so that a former workspace can be
 * found.
 */
export async function fetchWorkspaceSlot(server: IacServer, workspace: Workspace): Promise<SlotView> {
  const { uid = '' } = workspace.metadata;
  const slot = await server.slot(uid);
  return slot.isUnnamed === true ? server.describe(uid, factsOf(workspace)) : slot;
}

/**
 * Copies the store's lock and state version into status. After a regression, keeps the version that was last observed.
 */
export function withSlotStatus(
  status: WorkspaceStatus | undefined,
  slot: SlotView,
  { isBack }: { isBack: boolean },
): WorkspaceStatus {
  const { lock: _, stateVersion: seen, ...rest } = status ?? {};
  const { held, state, turn } = slot;
  const version =
    state === undefined
      ? undefined
      : { serial: state.serial, lineage: state.lineage, turn, resourceCount: state.resourceCount };
  const shown = isBack ? seen : version;
  return {
    ...rest,
    ...(held !== undefined && { lock: { ...held, holder: held.holder.slice(0, 512) } }),
    ...(shown !== undefined && { stateVersion: shown }),
  };
}

/** Reports a failure of the latest run that would also prevent every other run of the workspace. */
function checkLatestRun({ runIndex }: IacDeps, { metadata }: Workspace): Refusal | undefined {
  const own = runIndex
    .of(metadata.namespace, metadata.name)
    .filter(({ status }) => status?.completionTime !== undefined);
  const newest = own.reduce<CachedRun | undefined>(
    (best, run) => ((best?.status?.completionTime ?? '') < (run.status?.completionTime ?? '') ? run : best),
    undefined,
  );
  const { reason = '' } = newest?.status ?? {};
  return reason === 'EngineNotFound'
    ? { reason, message: `reported by run "${newest?.metadata.name ?? ''}"; see its status message` }
    : undefined;
}
