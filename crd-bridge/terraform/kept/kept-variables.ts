/** Reads and ends the variables that a workspace keeps from recoveries, and shows them in status (T14.5). */
import { errorMessage } from '../../../api/core/errors.js';
import { API_VERSION } from '../../../api/core/group.js';
import { canonicalJson } from '../../../api/core/json.js';
import { warningEvent } from '../../../api/core/warning.js';
import { formatReleaseCommand, formatVariableNames } from '../../../api/terraform/kept-variable-texts.js';
import {
  keptEntryIdOf,
  listChangedInWorkspace,
  listInEffect,
  summarizeKeptVariable,
  variableIdOf,
  type KeptVariable,
} from '../../../api/terraform/kept-variables.js';
import { MAX_KEPT_VARIABLES } from '../../../api/terraform/schema/kept-variables.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { keyOf, refOf } from '../../core/object-ref.js';
import { resolveWorkspaceAccount } from '../kinds/account.js';
import { detectStateRegression, type WorkspaceSyncer } from '../kinds/workspace-sync.js';
import type { IacServer } from '../server.js';
import { getLiveTfRun, getLiveWorkspace } from '../start/find-workspace.js';
import type { IacDeps } from '../types.js';
import { repairKeptVariables } from './after-restore.js';
import { findRecovery } from './recovery.js';

const RETRY_MS = 5000;

/** Also records an apply of an earlier release, and ends the variables that a user has changed in the workspace. */
export async function readKeptVariables(
  deps: IacDeps,
  server: IacServer,
  workspace: Workspace,
): Promise<KeptVariable[]> {
  const { uid = '', namespace = '', name } = workspace.metadata;
  const stored = await server.keptVariables(uid);
  const { variables } =
    stored.unrecorded === undefined ? stored : await recordApply(deps, server, uid, stored.unrecorded);
  if (listChangedInWorkspace(variables, workspace.spec.variables).length === 0) return variables;
  // A cached workspace may be older than the run that has set them.
  const live = await getLiveWorkspace(deps, namespace, name);
  const changed = live?.metadata.uid === uid ? listChangedInWorkspace(variables, live.spec.variables) : [];
  if (changed.length === 0) return variables;
  const left = await server.endKeptVariables(uid, changed.map(keptEntryIdOf));
  recordEnd(deps, workspace, changed, 'spec.variables has changed');
  return left.variables;
}

async function recordApply(
  deps: IacDeps,
  server: IacServer,
  workspace: string,
  uid: string,
): ReturnType<IacServer['recordKeptVariables']> {
  const pin = await server.pinOf(uid);
  const run =
    pin && (await getLiveTfRun(deps, { metadata: { namespace: pin.namespace, name: pin.runName, uid } }));
  return server.recordKeptVariables(
    workspace,
    uid,
    pin?.specs?.recovery ?? (run && (await findRecovery(deps, run))),
  );
}

/**
 * Ends kept variables at a user's request, including the older values beneath them.
 *
 * @param request.at a request can be delivered again, and must not end what was applied after it
 */
export async function releaseKeptVariables(
  deps: IacDeps,
  server: IacServer,
  workspace: Workspace,
  { keys, at, cause }: { keys: readonly string[] | undefined; at: string; cause: string },
): Promise<void> {
  const kept = await readKeptVariables(deps, server, workspace);
  const ids = kept.flatMap(({ variable }) =>
    keys?.includes(variable.key) === false ? [] : variableIdOf(variable),
  );
  const released = kept.filter(({ variable, since }) => ids.includes(variableIdOf(variable)) && since <= at);
  if (released.length === 0) return;
  const { variables } = await server.endKeptVariables(
    workspace.metadata.uid ?? '',
    released.map(keptEntryIdOf),
  );
  recordEnd(deps, workspace, released, cause);
  await writeStatus(deps, workspace, variables);
}

export async function describeKeptVariables(
  { caches, server }: IacDeps,
  namespace: string,
  isOf: (kept: { plan: string; execution: string }) => boolean,
): Promise<string[]> {
  const described: string[] = [];
  for (const { metadata, status } of caches.workspaces.list()) {
    const shown = metadata.namespace === namespace ? (status?.keptVariables ?? []) : [];
    if (!shown.some(isOf)) continue;
    // Status may not show the undo yet. The end of a revert must not wait for the server, though.
    const stored = await server?.keptVariables(metadata.uid ?? '').catch(() => undefined);
    const kept = (
      stored === undefined ? shown : listInEffect(stored.variables).map(summarizeKeptVariable)
    ).filter(isOf);
    if (kept.length > 0)
      described.push(
        `workspace "${metadata.name}" keeps ${formatVariableNames(kept)} until you run: ${formatReleaseCommand(metadata, kept)}`,
      );
  }
  return described;
}

function recordEnd({ events }: IacDeps, workspace: Workspace, ended: KeptVariable[], cause: string): void {
  const names = formatVariableNames(listInEffect(ended).map(({ variable }) => variable));
  events.record(workspace, {
    type: 'Normal',
    reason: 'VariablesReleased',
    action: 'Look',
    key: ended.map(keptEntryIdOf).join(),
    message: `the workspace no longer keeps ${names}: ${cause}`,
  });
}

/** Extends a syncer, so that status shows what the next run gets in addition to the spec. */
export const withKeptVariablesSync = (deps: IacDeps, syncer: WorkspaceSyncer): WorkspaceSyncer => ({
  ...syncer,
  async sync(workspace) {
    const delayMs = await syncer.sync(workspace);
    if (deps.server === undefined) return delayMs;
    try {
      const stored = await readKeptVariables(deps, deps.server, workspace);
      const isRestored = await mayBeRestored(deps.server, workspace, stored);
      const kept = isRestored ? await repairKeptVariables(deps, deps.server, workspace, stored) : stored;
      warnOfReplacedValues(deps, workspace, kept);
      await writeStatus(deps, workspace, kept);
      return delayMs;
    } catch (error) {
      // The Ready condition already reports a server that does not respond.
      deps.log.debug(
        { workspace: keyOf(workspace), problem: errorMessage(error) },
        'cannot read the kept variables',
      );
      return Math.min(delayMs ?? RETRY_MS, RETRY_MS);
    }
  },
});

/** The slot is read after the variables, so that a restore in between cannot go unnoticed. */
async function mayBeRestored(
  server: IacServer,
  { metadata, status }: Workspace,
  stored: KeptVariable[],
): Promise<boolean> {
  if (stored.length === 0 && status?.keptVariables === undefined) return false;
  const slot = await server.slot(metadata.uid ?? '');
  return slot.former === undefined && detectStateRegression(status, slot) !== undefined;
}

async function writeStatus(
  deps: IacDeps,
  workspace: Workspace,
  kept: readonly KeptVariable[],
): Promise<void> {
  const listed = listInEffect(kept).slice(0, MAX_KEPT_VARIABLES).map(summarizeKeptVariable);
  await deps.writer.status(deps.caches.workspaces, refOf(workspace), ({ spec, status }) => {
    const next = {
      ...status,
      keptVariables: listed.length === 0 ? undefined : listed,
      defaultServiceAccount:
        spec.serviceAccountName === undefined ? resolveWorkspaceAccount(spec, deps.settings) : undefined,
    };
    return canonicalJson(next) === canonicalJson(status ?? {}) ? undefined : next;
  });
}

/** Tells both executions when one plan has applied its value over that of another. */
function warnOfReplacedValues(
  { events }: IacDeps,
  { metadata, status }: Workspace,
  kept: KeptVariable[],
): void {
  for (const later of listInEffect(kept)) {
    const earlier = kept
      .filter(({ variable }) => variableIdOf(variable) === variableIdOf(later.variable))
      .at(-2);
    const isKnown = status?.keptVariables?.some(({ run }) => run === later.run) === true;
    if (earlier === undefined || isKnown || canonicalJson(earlier.variable) === canonicalJson(later.variable))
      continue;
    const message = `in workspace "${metadata.name}", execution "${later.execution.name}" has replaced the value that execution "${earlier.execution.name}" applied for ${formatVariableNames([later.variable])}`;
    for (const { execution } of [earlier, later])
      events.record(
        {
          apiVersion: API_VERSION,
          kind: 'DRPlanExecution',
          metadata: { ...execution, namespace: metadata.namespace },
        },
        {
          type: warningEvent('VariableReplaced'),
          reason: 'VariableReplaced',
          action: 'Execute',
          key: keptEntryIdOf(later),
          message,
        },
      );
  }
}
