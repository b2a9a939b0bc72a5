/** Adds to the end of an undo what its workflow cannot know, so that `FullyReverted` and `RolledBack` do not hide it. */
import { adviseOnAttempts, describeAttempts } from '../../../api/plan/effects/attempts.js';
import { skipsAll } from '../../../api/plan/effects/skip-all.js';
import { listPartLinks } from '../../../api/plan/runs/links.js';
import { listFamily } from '../../../api/plan/runs/relations.js';
import type { FinishUpdate } from '../../../workflows/plan/contract/updates.js';
import { describeLostCommands } from '../../../api/plan/undo/effects.js';
import { readLiveExecution } from '../executions.js';
import type { RevertEnd } from '../status/revert-end.js';
import { listAttemptsBeneath } from './attempts.js';
import { WORK_NOT_UNDONE } from '../../../api/plan/undo/job-work.js';
import { listPlacedActions } from '../../../api/plan/undo/placed-actions.js';
import { ONLY_SKIPPED } from '../../../api/plan/undo/report.js';
import { findCondition } from '../../core/status/conditions.js';
import { identifyAttemptRevert } from '../nested/earlier-attempt.js';
import { applyFinish } from '../status/projection.js';
import type { EffectDeps } from './load.js';
import type { DrDeps } from '../types.js';

type UndoEnd = FinishUpdate & Pick<RevertEnd, 'stillInEffect' | 'leavesOnlySkipped'>;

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
  const { run, phase, message, rolledBack } = update;
  if (rolledBack?.complete === true) {
    const work = describeNestedWork(deps, update);
    return work === undefined
      ? update
      : { ...update, rolledBack: { ...rolledBack, complete: false, leavesOnlyWork: true, message: work } };
  }
  if (run.target === undefined) return update;
  if (phase !== 'Succeeded')
    return (run.target.attempts ?? []).length > 0 ? { ...update, stillInEffect: message } : update;
  const remains = [...(await findOwnRemains(deps, update)), ...(await findAttemptRemains(deps, update))];
  if (remains.length === 0) return update;
  const leavesOnly = (reason: string): boolean => remains.every((one) => one.reason === reason);
  const stillInEffect = remains.flatMap((one) => one.message ?? []).join('; ') || undefined;
  const left = remains.find(({ attempts }) => attempts !== undefined)?.attempts;
  const result = left === undefined ? message : `${message}, but ${describeAttempts(left)}`;
  return {
    ...update,
    message: skipsAll(run.target.skip) ? (stillInEffect ?? result) : result,
    stillInEffect,
    leavesOnlyWork: leavesOnly(WORK_NOT_UNDONE) || undefined,
    leavesOnlySkipped: leavesOnly(ONLY_SKIPPED),
  };
}

/** Something that a successful revert leaves in effect. Its steps need no message, because the condition lists them. */
interface Remains {
  reason: string;
  message?: string;
  attempts?: string[];
}

const NOT_UNDONE = 'NotFullyReverted';

async function findOwnRemains(deps: EffectDeps, update: FinishUpdate): Promise<Remains[]> {
  const { run, unreverted = [], leavesOnlyWork } = update;
  const { name = '', skip = [] } = run.target ?? {};
  if (skipsAll(skip)) {
    const message = `the changes of execution "${name}" stay in place, because the revert skipped all actions`;
    return [{ reason: ONLY_SKIPPED, message }];
  }
  const target = await readLiveExecution(deps.kube, run.namespace, name);
  const work = describeLostCommands(target?.status) ?? describeNestedWork(deps, update);
  const unseen = work === undefined ? [] : [{ reason: WORK_NOT_UNDONE, message: work }];
  if (unreverted.length === 0) return unseen;
  const { status = {} } = (await readLiveExecution(deps.kube, run.namespace, run.name)) ?? {};
  const skipped = listPlacedActions((applyFinish(status, update) ?? status).stageStatuses ?? [])
    .filter((action) => [ONLY_SKIPPED, 'ConflictSkipped'].includes(action.status.reason ?? ''))
    .map(({ position }) => position);
  const isSkipped = unreverted.every((position) => skip.includes(position) || skipped.includes(position));
  return [{ reason: isSkipped ? ONLY_SKIPPED : leavesOnlyWork ? WORK_NOT_UNDONE : NOT_UNDONE }, ...unseen];
}

async function findAttemptRemains(deps: EffectDeps, { run }: FinishUpdate): Promise<Remains[]> {
  const { namespace, target, fence, nesting } = run;
  const [next] = target?.attempts ?? [];
  const revert = next && (await readLiveExecution(deps.kube, namespace, identifyAttemptRevert(run).name));
  if (revert) {
    const {
      status,
      reason = NOT_UNDONE,
      message,
    } = findCondition(revert.status?.conditions, 'FullyReverted') ?? {};
    return status === 'True' ? [] : [{ reason, message: `of the earlier attempt "${next}", ${message}` }];
  }
  const reverted = target && fence === undefined ? deps.caches.graph.find(namespace, target) : undefined;
  const left = reverted === undefined ? [] : await listAttemptsBeneath(deps, reverted, nesting !== undefined);
  const attempts = left.map(({ metadata }) => metadata.name);
  return left.length === 0 ? [] : [{ reason: NOT_UNDONE, message: adviseOnAttempts(attempts), attempts }];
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
