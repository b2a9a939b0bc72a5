/** Creates follow-up runs: reconcile runs and runs started by a trigger (T8.8, T12). */
import type { Refusal } from '../../../api/core/refusal.js';
import { TERRAFORM_API } from '../../../api/terraform/annotations.js';
import type { OperationRecord } from '../../../api/terraform/operation/operation.js';
import type { PinnedTrigger } from '../../../api/terraform/pinned-specs.js';
import { evaluateApplyResult } from '../../../api/terraform/operation/verdict.js';
import type { RunTrigger } from '../../../api/terraform/schema/run-trigger.js';
import type { CreatedRun, CreateRun } from '../../../workflows/terraform/contract/bridge.js';
import type { IacAuthorizer } from '../review/authority.js';
import { getLiveTfRun, getLiveWorkspace } from '../start/find-workspace.js';
import { readVerifiedRequester } from '../start/requester.js';
import { formatCycleMessage, findTriggerCycles, MAX_TRIGGER_DEPTH } from '../triggers/cycles.js';
import { NO_SERVER } from '../types.js';
import type { CachedRun, IacDeps } from '../types.js';
import {
  createStampedTfRun,
  shortHashOfParts,
  SYSTEM_REQUESTER,
  appendNameSuffix,
  readRunOrigin,
  toSkippedRun,
} from './create-run.js';
import { toRefusedResult } from './pin.js';
import { deriveRunSpec } from '../../../api/terraform/derive-run.js';
import { listOwnVariables } from '../../../api/terraform/kept-variables.js';
import { findRecovery } from '../kept/recovery.js';
import { holdTrigger, revertScopeOf, pendingScopeOf } from '../triggers/hold.js';

export async function createFollowUpRun(
  deps: IacDeps,
  authority: IacAuthorizer,
  run: CachedRun | undefined,
  create: CreateRun,
): Promise<CreatedRun> {
  if (run === undefined) return toRefusedResult({ reason: 'RunGone', message: 'the run was deleted' });
  switch (create.kind) {
    case 'reconcile':
      return createReconcileRun(deps, run);
    case 'trigger':
      return (
        (await holdTrigger(deps, run, create.trigger)) ?? fireTrigger(deps, authority, run, create.trigger)
      );
    case 'drift':
      return toRefusedResult({ reason: 'BadRequest', message: 'a drift check cannot be a follow-up run' });
  }
}

/** Creates a reconcile run, but only if the server has reserved the slot for recovering this run. */
export async function createReconcileRun(deps: IacDeps, run: CachedRun): Promise<CreatedRun> {
  const { uid = '', namespace = '', name } = run.metadata;
  const { workspaceRef } = run.spec;
  if (deps.server === undefined) return toRefusedResult(NO_SERVER);
  const workspace = await getLiveWorkspace(deps, namespace, workspaceRef.name);
  if (workspace === undefined)
    return toSkippedRun({ reason: 'WorkspaceNotFound', message: 'the workspace no longer exists' });
  const { held } = await deps.server.slot(workspace.metadata.uid ?? '');
  if (held?.kind !== 'recovery' || held.holder !== uid)
    return toSkippedRun({
      reason: 'NoRecovery',
      message: 'the slot is not reserved for recovering this run',
    });
  // The cache has only a stub of a finished run.
  const lost = (await getLiveTfRun(deps, run)) ?? run;
  const { specs } = (await deps.server.pinOf(uid)) ?? {};
  const { commit } = (await deps.server.snapshotOf(uid)) ?? {};
  const variables = specs === undefined ? [] : listOwnVariables(specs);
  const isSameRepository = specs?.workspace.configuration.git?.url === workspace.spec.configuration.git?.url;
  return createStampedTfRun(deps, {
    namespace,
    name: appendNameSuffix(name, '-reconcile'),
    spec: deriveRunSpec(lost.spec, 'reconcile', {
      variables: variables.length === 0 ? undefined : variables,
      // The branch may have moved since.
      vcs: commit !== undefined && isSameRepository ? { ...lost.spec.vcs, commit } : undefined,
      description: `determines the outcome of run ${name}`,
    }),
    origin: {
      kind: 'reconcile',
      run: uid,
      recovery: specs?.recovery ?? (await findRecovery(deps, lost)),
      pending: pendingScopeOf(lost),
    },
    requester: readVerifiedRequester(deps, run) ?? SYSTEM_REQUESTER,
  });
}

export async function fireTrigger(
  deps: IacDeps,
  authority: IacAuthorizer,
  run: CachedRun,
  name: string,
): Promise<CreatedRun> {
  const { uid = '', namespace = '' } = run.metadata;
  const pin = await deps.server?.pinOf(uid);
  const pinned = pin?.specs?.triggers?.find((each) => each.name === name);
  if (pinned === undefined)
    return toRefusedResult({ reason: 'UnknownTrigger', message: `the run has no trigger "${name}"` });
  // Regardless of what the caller claims, triggers fire only after a successful apply.
  if (!wasApplied(await deps.server?.applyOf(uid)))
    return toSkippedRun({ reason: 'NotApplied', message: 'the run was not applied' });
  const { items } = await deps.kube.list<RunTrigger>({ apiVersion: TERRAFORM_API, kind: 'RunTrigger' });
  const trigger = items.find(({ metadata }) => metadata.uid === pinned.uid);
  const source = { namespace, name: run.spec.workspaceRef.name };
  const skipReason =
    checkTrigger(trigger, pinned, findTriggerCycles(items)) ??
    (trigger === undefined
      ? undefined
      : await checkTriggerPermissions(deps, authority, { run, trigger, source }));
  if (skipReason !== undefined || trigger === undefined)
    return toSkippedRun(skipReason ?? { reason: 'TriggerGone', message: `trigger "${name}" was deleted` });
  const target = { namespace: pinned.namespace, name: trigger.spec.target.name };
  const workspace = await getLiveWorkspace(deps, target.namespace, target.name);
  if (workspace === undefined || workspace.metadata.deletionTimestamp !== undefined)
    return toSkippedRun({
      reason: 'WorkspaceNotFound',
      message: `workspace "${target.namespace}/${target.name}" not found`,
    });
  const origin = readRunOrigin(run);
  const depth = (origin?.kind === 'trigger' ? origin.depth : 0) + 1;
  const followsDestroy =
    pin?.isDestroy === true || (origin?.kind === 'trigger' && origin.followsDestroy === true);
  if (depth > MAX_TRIGGER_DEPTH)
    return toSkippedRun({
      reason: 'TooDeep',
      message: `the trigger chain has reached its limit of ${MAX_TRIGGER_DEPTH} runs`,
    });
  return createStampedTfRun(deps, {
    namespace: target.namespace,
    name: appendNameSuffix(target.name, `-trg-${shortHashOfParts(uid, pinned.uid)}`),
    spec: {
      workspaceRef: { name: target.name },
      type: 'plan_and_apply',
      description: `started by trigger ${name} after run ${namespace}/${run.metadata.name}`,
    },
    origin: {
      kind: 'trigger',
      run: uid,
      trigger: pinned.uid,
      depth,
      ...(followsDestroy && { followsDestroy }),
      revert: target.namespace === namespace ? revertScopeOf(run) : undefined,
    },
    requester: readVerifiedRequester(deps, run) ?? SYSTEM_REQUESTER,
  });
}

function wasApplied(record: OperationRecord | undefined): boolean {
  const result =
    record?.state === 'ended' ? record.result : record?.state === 'lost' ? record.found : undefined;
  return result !== undefined && evaluateApplyResult(result).phase === 'applied';
}

function checkTrigger(
  trigger: RunTrigger | undefined,
  { name, uid }: PinnedTrigger,
  cycles: ReadonlyMap<string, string[]>,
): Refusal | undefined {
  if (trigger === undefined) return { reason: 'TriggerGone', message: `trigger "${name}" was deleted` };
  if (trigger.spec.enabled === false)
    return { reason: 'TriggerDisabled', message: `trigger "${name}" is disabled` };
  const cycle = cycles.get(uid);
  return cycle === undefined ? undefined : { reason: 'Cycle', message: formatCycleMessage(cycle) };
}

/** The trigger's author and the run's requester must both still have the required permissions (T12.1). */
async function checkTriggerPermissions(
  deps: IacDeps,
  authority: IacAuthorizer,
  of: { run: CachedRun; trigger: RunTrigger; source: { namespace: string; name: string } },
): Promise<Refusal | undefined> {
  const { run, trigger, source } = of;
  const target = { namespace: trigger.metadata.namespace ?? '', name: trigger.spec.target.name };
  if (authority.mode !== 'Enforce') return undefined;
  for (const subject of [readVerifiedRequester(deps, trigger), readVerifiedRequester(deps, run)]) {
    // Without admission the user is unknown, so no permissions are checked. The bridge's own runs need none.
    if (subject === undefined || subject.user === SYSTEM_REQUESTER.user) continue;
    const refusal =
      (await authority.onWorkspace(subject, ['trigger'], source)) ??
      (await authority.onWorkspace(subject, ['apply'], target));
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}
