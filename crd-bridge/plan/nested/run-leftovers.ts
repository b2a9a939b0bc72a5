/** Finds what a successful undo of a Terraform action has left: resources outside its targets, and triggered runs (T14.6). */
import { formatVariableNames } from '../../../api/terraform/kept-variable-texts.js';
import { formatAddresses } from '../../../api/terraform/plans/facts.js';
import { isSuccessfulRunPhase, isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import type { NestedOutcome, NestedState } from '../../../workflows/plan/contract/bridge.js';
import type { ActionTask } from '../../../workflows/plan/contract/tasks.js';
import { findCondition } from '../../core/status/conditions.js';
import { readRunOrigin } from '../../terraform/activities/create-run.js';
import { listCreated } from './run-consent.js';
import type { NestedRunObjects } from './run-objects.js';
import { formatTerraformRun, mayHaveChangedResources, nestedRunRef } from './run-outcome.js';
import { canonicalJson } from '../../../api/core/json.js';

/** `run` is undefined if it has been deleted. */
interface TriggeredRun {
  namespace: string;
  workspace: string;
  name: string;
  run: TerraformRun | undefined;
}

interface Undo {
  task: ActionTask;
  undo: TerraformRun;
  /** The runs of the action. */
  forward: readonly TerraformRun[];
  /** The step must end now. */
  stop: boolean;
}

export async function withLeftovers(
  objects: NestedRunObjects,
  of: Undo,
  outcome: NestedOutcome,
): Promise<NestedState> {
  if (outcome.phase !== 'Succeeded') return { kind: 'ended', outcome };
  const triggered = await listOthersTriggered(objects, of);
  // The undo has fired the same triggers, and their runs may take those changes back.
  const again = await listTriggered(objects, [of.undo]);
  const busy = again.find(({ run }) => run !== undefined && isProgressing(run))?.run;
  if (busy !== undefined && !of.stop)
    return {
      kind: 'waiting',
      run: nestedRunRef(of.undo),
      message: `waiting for the triggered ${formatTerraformRun(busy)}`,
    };
  const left = [
    ...(await describeOutsideTargets(objects, of)),
    ...(await Promise.all(triggered.map((one) => describeTriggered(objects, one, again)))).flat(),
    ...describeStaleReaders(objects, of, again),
    ...describeIdleUndo(of),
    ...(await describeOlderResources(objects, of)),
  ];
  if (left.length === 0) return { kind: 'ended', outcome };
  const message = `${outcome.message ?? ''}; not undone: ${left.join('; ')}`;
  const { outputs } = outcome;
  return {
    kind: 'ended',
    outcome: {
      phase: 'Skipped',
      reason: 'NotFullyReverted',
      message,
      ...(outputs?.unaccepted && { outputs }),
    },
  };
}

const isProgressing = ({ status }: TerraformRun): boolean =>
  !isTerminalRunPhase(status?.phase) && findCondition(status?.conditions, 'Progressing')?.status !== 'False';

/** For the run of `undo: Destroy`, what its action has created. Undefined for any other run. */
function findDestroyScope(undo: TerraformRun): string[] | undefined {
  const origin = readRunOrigin(undo);
  return origin?.kind === 'action' && undo.spec.isDestroy === true
    ? origin.recovery?.destroys?.created
    : undefined;
}

/**
 * Leaves out the workspaces that an action of the same execution has changed as a whole, because its undo covers them,
 * unless that undo has only destroyed what the action created.
 */
async function listOthersTriggered(
  objects: NestedRunObjects,
  { task, forward }: Undo,
): Promise<TriggeredRun[]> {
  const triggered = await listTriggered(objects, forward);
  if (triggered.length === 0) return [];
  const limited = objects
    .listUndos(task)
    .filter((one) => findDestroyScope(one) !== undefined)
    .map(({ spec }) => spec.workspaceRef.name);
  const undone = objects
    .listUndone(task)
    .filter(({ spec }) => !limited.includes(spec.workspaceRef.name))
    .filter(({ spec, status }) => status?.phase === 'applied' && spec.targets === undefined);
  return triggered.filter(
    ({ namespace, workspace }) =>
      !undone.some(
        ({ metadata, spec }) => metadata.namespace === namespace && spec.workspaceRef.name === workspace,
      ),
  );
}

/** Chains of triggers have no cycles, and a limited depth. */
async function listTriggered(
  objects: NestedRunObjects,
  sources: readonly TerraformRun[],
): Promise<TriggeredRun[]> {
  const found: TriggeredRun[] = [];
  for (const { target, targetRun: name } of sources.flatMap(({ status }) => status?.triggers ?? [])) {
    if (name === undefined) continue;
    const [namespace = '', workspace = ''] = target.split('/');
    const run = await objects.read(namespace, name);
    found.push({ namespace, workspace, name, run }, ...(await listTriggered(objects, run ? [run] : [])));
  }
  return found;
}

async function describeTriggered(
  objects: NestedRunObjects,
  { namespace, workspace: name, name: runName, run }: TriggeredRun,
  again: readonly TriggeredRun[],
): Promise<string[]> {
  const what = `the triggered run "${runName}" of workspace "${name}"`;
  if (run !== undefined && !isTerminalRunPhase(run.status?.phase)) return [`${what} has not ended`];
  if (run !== undefined && !mayHaveChangedResources(run)) return [];
  const workspace = await objects.workspace(namespace, name);
  if (workspace === undefined || workspace.status?.stateVersion?.resourceCount === 0) return [];
  if (run === undefined) return [`whatever ${what} changed, because that run no longer exists`];
  const created = listCreated(run);
  const left = created.length === 0 ? [] : await objects.findInState(workspace, created);
  if (left.length > 0) return [`${formatAddresses(left)}, which ${what} created`];
  const { changesChange = 1, changesDestroy = 0, resourcesLeftOut = 0 } = run.status ?? {};
  const hasRunAgain = again.some(
    (one) =>
      one.namespace === namespace && one.workspace === name && isSuccessfulRunPhase(one.run?.status?.phase),
  );
  return hasRunAgain || changesChange + changesDestroy + resourcesLeftOut === 0
    ? []
    : [`the changes of ${what}`];
}

const hasSameOutputs = (one: TerraformRun | undefined, other: TerraformRun): boolean =>
  canonicalJson(one?.status?.outputs ?? {}) === canonicalJson(other.status?.outputs ?? {});

/** Finds the workspaces that have run with the outputs of the action, and not since the undo has changed them. */
function describeStaleReaders(
  objects: NestedRunObjects,
  { task, undo, forward }: Undo,
  again: readonly TriggeredRun[],
): string[] {
  const hasChangedOutputs =
    !hasSameOutputs(forward[0], undo) || (undo.status?.withheldOutputs ?? []).length > 0;
  if (!hasChangedOutputs) return [];
  const repeated = again
    .flatMap(({ run }) => run ?? [])
    .filter(({ status }) => isSuccessfulRunPhase(status?.phase));
  const workspaceOf = ({ spec }: TerraformRun): string => spec.workspaceRef.name;
  const undone = objects.listUndos(task).map(workspaceOf);
  const toBeUndone = objects
    .listUndone(task)
    .map(workspaceOf)
    .filter((name) => !undone.includes(name));
  const endOf = (run: TerraformRun | undefined): string => run?.status?.completionTime ?? '';
  const since = forward.map(endOf).sort()[0] ?? '';
  return [undo, ...repeated.filter(({ status }) => status?.phase === 'applied')].flatMap((source) =>
    objects
      .listReaders(task.run.namespace, workspaceOf(source))
      .filter(({ workspace: { metadata, status }, runs }) => {
        const isCurrent = [...toBeUndone, ...repeated.map(workspaceOf)].includes(metadata.name);
        const applies = runs.filter(
          ({ spec, status: own }) => spec.type !== 'plan_only' && isSuccessfulRunPhase(own?.phase),
        );
        return (
          !isCurrent &&
          (status?.stateVersion?.resourceCount ?? 0) > 0 &&
          applies.some((run) => endOf(run) >= since) &&
          !applies.some((run) => (run.status?.startTime ?? '') > endOf(source))
        );
      })
      .map(
        ({ workspace }) =>
          `workspace "${workspace.metadata.name}" last ran before the outputs of "${workspaceOf(source)}" were undone; run it again`,
      ),
  );
}

/** A rollback without variables only drops the action's. The workspace may have come to set the same values itself. */
function describeIdleUndo({ undo, forward }: Undo): string[] {
  const applied = forward.findLast(
    ({ spec, status }) =>
      status?.phase === 'applied' &&
      (spec.variables !== undefined || status.keptVariables?.some(({ use }) => use === 'Undone')),
  );
  const { spec, status } = undo;
  const isIdle =
    applied?.spec.workspaceRef.name === spec.workspaceRef.name &&
    spec.variables === undefined &&
    spec.isDestroy !== true &&
    status?.phase !== 'applied' &&
    hasSameOutputs(applied, undo);
  return isIdle
    ? [
        `what run "${applied.metadata.name}" applied, because the rollback found nothing to change; run the workspace with the earlier values of its variables`,
      ]
    : [];
}

/** `undo: Destroy` leaves the resources that its action did not create, and with them its changes to those (T14.10). */
async function describeOlderResources(objects: NestedRunObjects, { undo, forward }: Undo): Promise<string[]> {
  const created = findDestroyScope(undo);
  if (created === undefined) return [];
  const rows = forward
    .filter(mayHaveChangedResources)
    .flatMap(({ status }) => status?.resources ?? [])
    .filter(
      ({ resourceAddress, applyStatus }) => applyStatus !== 'pending' && !created.includes(resourceAddress),
    );
  const list = (isDeleted: boolean): string[] => [
    ...new Set(
      rows.filter(({ action }) => (action === 'delete') === isDeleted).map((row) => row.resourceAddress),
    ),
  ];
  const workspace =
    list(false).length === 0
      ? undefined
      : await objects.workspace(undo.metadata.namespace ?? '', undo.spec.workspaceRef.name);
  const changed = [
    ...list(true),
    ...(workspace === undefined ? [] : await objects.findInState(workspace, list(false))),
  ];
  return [
    ...(changed.length === 0
      ? []
      : [
          `the action's change of ${formatAddresses(changed)}, which it did not create; run the workspace to change that back`,
        ]),
    ...(undo.status?.unacceptedDestroys === undefined ? [] : ['the resources that were left pending']),
  ];
}

/** A targeted apply also creates the dependencies of its targets, but a targeted destroy leaves them. */
async function describeOutsideTargets(objects: NestedRunObjects, { undo, forward }: Undo): Promise<string[]> {
  const { metadata, spec, status } = undo;
  if (spec.targets === undefined) return [];
  const workspace = await objects.workspace(metadata.namespace ?? '', spec.workspaceRef.name);
  const changed = forward.filter(
    (run) => mayHaveChangedResources(run) && run.spec.workspaceRef.name === spec.workspaceRef.name,
  );
  const created = [...new Set(changed.flatMap(listCreated))];
  const left = workspace === undefined ? created : await objects.findInState(workspace, created);
  const spread = status?.keptVariables?.find(
    ({ use, appliedBy }) => use === 'Undone' && appliedBy !== undefined,
  );
  const isListCut = changed.some(
    ({ status: { resourcesLeftOut = 0, changesAdd = 0 } = {} }) =>
      resourcesLeftOut > 0 && changesAdd > (status?.changesDestroy ?? 0),
  );
  return [
    ...(left.length > 0 ? [`${formatAddresses(left)}, which the targets of the undo do not cover`] : []),
    ...(left.length === 0 && isListCut
      ? ['resources outside the targets, which the status had no room to list']
      : []),
    ...(spread === undefined
      ? []
      : [
          `what run "${spread.appliedBy}" applied with ${formatVariableNames([spread])} outside the targets; run the workspace to remove it`,
        ]),
  ];
}
