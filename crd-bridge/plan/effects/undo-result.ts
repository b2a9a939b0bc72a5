/** Adds to the end of an undo what its workflow cannot know, so that `FullyReverted` and `RolledBack` do not hide it. */
import { adviseOnAttempts, describeAttempts } from '../../../api/plan/effects/attempts.js';
import { skipsAll } from '../../../api/plan/effects/skip-all.js';
import { listPartLinks } from '../../../api/plan/runs/links.js';
import { listFamily } from '../../../api/plan/runs/relations.js';
import type { FinishUpdate } from '../../../workflows/plan/contract/updates.js';
import { describeLostCommands } from '../../../api/plan/undo/effects.js';
import { readLiveExecution } from '../executions.js';
import type { RevertEnd } from '../status/revert-end.js';
import { listAttemptsLeftBy } from './attempts.js';
import type { EffectDeps } from './load.js';
import type { DrDeps } from '../types.js';

type UndoEnd = FinishUpdate & Pick<RevertEnd, 'stillInEffect'>;

export async function withWhatUndoLeaves(
  deps: EffectDeps & Pick<DrDeps, 'describeKeptVariables'>,
  update: FinishUpdate,
): Promise<UndoEnd> {
  const end = await withRemainingEffects(deps, update);
  const { run, rolledBack } = update;
  if (run.target === undefined && rolledBack === undefined) return end;
  const { graph } = deps.caches;
  const undone = graph.find(run.namespace, run.target ?? run);
  const family = undone === undefined ? [] : listFamily(graph, run.namespace, listPartLinks(undone), 'chain');
  const kept = await deps.describeKeptVariables?.(run.namespace, ({ execution }) =>
    family.some(({ metadata }) => metadata.name === execution),
  );
  return { ...end, message: [end.message, ...(kept ?? [])].join('; ') };
}

async function withRemainingEffects(deps: EffectDeps, update: FinishUpdate): Promise<UndoEnd> {
  const { run, phase, message, rolledBack, unreverted = [] } = update;
  if (rolledBack?.complete === true) {
    const work = describeNestedWork(deps, update);
    return work === undefined
      ? update
      : { ...update, rolledBack: { ...rolledBack, complete: false, leavesOnlyWork: true, message: work } };
  }
  if (run.target === undefined || phase !== 'Succeeded') return update;
  const attempts = await listAttemptsLeftBy(deps, run);
  if (skipsAll(run.target.skip)) {
    const ended = `the changes of execution "${run.target.name}" stay in place, because the revert skipped all actions`;
    const stillInEffect = attempts.length === 0 ? ended : `${ended}; ${describeAttempts(attempts)}`;
    return { ...update, leavesOnlyWork: undefined, message: stillInEffect, stillInEffect };
  }
  if (attempts.length > 0)
    return {
      ...update,
      leavesOnlyWork: undefined,
      message: `${message}, but ${describeAttempts(attempts)}`,
      stillInEffect: adviseOnAttempts(attempts),
    };
  if (unreverted.length > 0) return update;
  const target = await readLiveExecution(deps.kube, run.namespace, run.target.name);
  const work = describeLostCommands(target?.status) ?? describeNestedWork(deps, update);
  return work === undefined ? update : { ...update, leavesOnlyWork: true, stillInEffect: work };
}

/** A nested plan that has rolled itself back leaves its action without an effect, so no undo step visits it. */
function describeNestedWork({ caches: { graph } }: EffectDeps, { run }: FinishUpdate): string | undefined {
  const undone = graph.find(run.namespace, run.target ?? run);
  if (undone === undefined) return undefined;
  const names = listFamily(graph, run.namespace, listPartLinks(undone), 'chain')
    .filter((nested) => nested !== undone && nested.stub?.hasLeftWork === true)
    .map(({ metadata }) => `"${metadata.name}"`);
  return names.length === 0 ? undefined : `not undone: the work of the Jobs of execution ${names.join(', ')}`;
}
