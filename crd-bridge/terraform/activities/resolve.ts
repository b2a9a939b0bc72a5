/** Handles the manual requests on a workspace (T8.8, T9.5, T14.5). */
import { parseIacRequest } from '../../../api/terraform/requests.js';
import type { Workspace, WorkspaceStatus } from '../../../api/terraform/schema/workspace.js';
import type { RequestOutcome } from '../../../workflows/terraform/contract.js';
import { refOf } from '../../core/object-ref.js';
import { readRequests } from '../../core/admission/requests.js';
import { WORKSPACE_REQUESTS } from '../kinds/workspace.js';
import { detectStateRegression, withSlotStatus } from '../kinds/workspace-sync.js';
import type { IacServer } from '../server.js';
import { recordUnverifiedRequest } from './run-requests.js';
import type { IacDeps } from '../types.js';
import { releaseKeptVariables } from '../kept/kept-variables.js';
import type { RequestRecord } from '../../core/admission/requests.js';

export async function handleWorkspaceRequest(
  deps: IacDeps,
  server: IacServer,
  { workspace, id }: { workspace: Workspace; id: string },
): Promise<RequestOutcome & { request?: 'resolve' }> {
  const { allowUnverified } = deps.settings;
  const { requests } = await readRequests(workspace.metadata, {
    rules: WORKSPACE_REQUESTS,
    sealer: deps.sealer,
    allowUnverified,
  });
  const requested = requests.find((each) => each.id === id);
  if (requested === undefined)
    return {
      kind: 'refused',
      reason: 'Unverified',
      message: `request "${id}" is not recorded on the workspace; submit requests as annotations, with the admission webhook enabled`,
    };
  const record = await recordUnverifiedRequest(
    deps,
    { cache: deps.caches.workspaces, object: workspace, rules: WORKSPACE_REQUESTS },
    requested,
  );
  const read = parseIacRequest(record.verb, record.text);
  if (read.kind === 'bad') return { kind: 'refused', reason: 'BadRequest', message: read.message };
  const { request } = read;
  if (request.verb === 'resolve')
    return resolveWorkspace(deps, server, workspace, { record, reason: request.reason });
  if (request.verb !== 'release-variables')
    return {
      kind: 'refused',
      reason: 'BadRequest',
      message: 'only resolve and release-variables are allowed',
    };
  const cause = `released by ${record.user}: ${request.reason}`;
  await releaseKeptVariables(deps, server, workspace, { keys: request.keys, at: record.at, cause });
  return { kind: 'done', message: cause };
}

/**
 * A user confirms that the workspace matches its state. That frees a slot that is reserved for recovery, accepts a store
 * that has an older state, and declines the state of a former workspace.
 */
async function resolveWorkspace(
  deps: IacDeps,
  server: IacServer,
  workspace: Workspace,
  { record, reason: finding }: { record: RequestRecord; reason: string },
): Promise<RequestOutcome & { request: 'resolve' }> {
  const { uid = '' } = workspace.metadata;
  const slot = await server.slot(uid);
  const { held, turn } = slot;
  // A request can be redelivered, so one that predates this recovery must not apply to it.
  const isStale = held?.kind === 'recovery' && record.at !== '' && record.at < held.since;
  const isFreed = held?.kind === 'recovery' && !isStale;
  const currentSlot = isFreed ? await server.free(uid, turn) : slot;
  if (slot.former !== undefined && wasRequestedDuring('FormerState', workspace.status, record.at))
    await server.startEmpty(uid);
  if (!isStale) {
    await deps.writer.status(deps.caches.workspaces, refOf(workspace), ({ status }) => {
      const isBack =
        detectStateRegression(status, currentSlot) !== undefined &&
        !['StateWentBack', 'FormerState'].some((reason) => wasRequestedDuring(reason, status, record.at));
      const { inDoubt: _, ...rest } = withSlotStatus(status, currentSlot, { isBack });
      return rest;
    });
  }
  const message = isFreed ? `released the slot that was reserved for recovery: ${finding}` : finding;
  deps.events.record(workspace, {
    type: 'Normal',
    reason: 'Resolved',
    action: 'Request',
    key: record.id,
    message: `${record.user}: ${message}`,
  });
  return { kind: 'done', message, request: 'resolve' };
}

/** Whether the Ready condition already had this reason when the request was made. */
function wasRequestedDuring(reason: string, status: WorkspaceStatus | undefined, at: string): boolean {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  return ready?.reason === reason && (at === '' || at >= ready.lastTransitionTime);
}
