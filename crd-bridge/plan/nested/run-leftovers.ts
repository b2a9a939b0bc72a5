/** Finds what a successful undo of a Terraform action has left: resources outside its targets, and triggered runs (T14.6). */
import { formatVariableNames } from '../../../api/terraform/kept-variable-texts.js';
import { isSuccessfulRunPhase, isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import type { NestedOutcome, NestedState } from '../../../workflows/plan/contract/bridge.js';
import type { ActionTask } from '../../../workflows/plan/contract/tasks.js';
import { findCondition } from '../../core/status/conditions.js';
import type { NestedRunObjects } from './run-objects.js';
import { formatTerraformRun, mayHaveChangedResources, nestedRunRef } from './run-outcome.js';
import { canonicalJson } from '../../../api/core/json.js';
import { TARGET_UNDONE } from '../../../workflows/terraform/contract/bridge.js';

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

const MAX_NAMED = 3;

export const formatAddresses = (addresses: readonly string[]): string =>
  `${addresses.slice(0, MAX_NAMED).join(', ')}${addresses.length > MAX_NAMED ? ` and ${addresses.length - MAX_NAMED} more` : ''}`;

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
    ...(await describeStaleReaders(objects, of, again)),
  ];
  if (left.length === 0) return { kind: 'ended', outcome };
  const message = `${outcome.message ?? ''}; not undone: ${left.join('; ')}`;
  return { kind: 'ended', outcome: { phase: 'Skipped', reason: 'NotFullyReverted', message } };
}

const isProgressing = ({ status }: TerraformRun): boolean =>
  !isTerminalRunPhase(status?.phase) && findCondition(status?.conditions, 'Progressing')?.status !== 'False';

/** Leaves out the workspaces that an action of the same execution has changed as a whole, because its undo covers them. */
async function listOthersTriggered(
  objects: NestedRunObjects,
  { task, forward }: Undo,
): Promise<TriggeredRun[]> {
  const triggered = await listTriggered(objects, forward);
  if (triggered.length === 0) return [];
  const undone = objects
    .listUndone(task)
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

const listCreated = ({ status }: TerraformRun): string[] =>
  (status?.resources ?? [])
    .filter(({ action }) => action === 'create')
    .map(({ resourceAddress }) => resourceAddress);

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

/** Finds the workspaces that this revert undid earlier, and that have not run since this undo changed their inputs. */
async function describeStaleReaders(
  objects: NestedRunObjects,
  { task, undo, forward }: Undo,
  again: readonly TriggeredRun[],
): Promise<string[]> {
  const [before, now] = [forward[0]?.status, undo.status];
  if (
    canonicalJson(before?.outputs ?? {}) === canonicalJson(now?.outputs ?? {}) &&
    !now?.withheldOutputs?.length
  )
    return [];
  const targets = [undo, ...again.flatMap(({ run }) => run ?? [])]
    .flatMap(({ status }) => status?.triggers ?? [])
    .filter(({ errorMessage, targetRun }) =>
      targetRun === undefined
        ? errorMessage?.includes(TARGET_UNDONE)
        : !isSuccessfulRunPhase(again.find(({ name }) => name === targetRun)?.run?.status?.phase),
    );
  const described: string[] = [];
  for (const { target } of targets) {
    // The target has its namespace only if it was triggered, or is in another one.
    const [name = '', namespace = task.run.namespace] = target.split('/').toReversed();
    if (namespace !== task.run.namespace) continue;
    if (!objects.listUndos(task).some(({ spec }) => spec.workspaceRef.name === name)) continue;
    if (((await objects.workspace(namespace, name))?.status?.stateVersion?.resourceCount ?? 0) > 0)
      described.push(`workspace "${name}" was undone before these outputs changed; run it again`);
  }
  return described;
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
