/** Finds the nested execution that a Plan action continues instead of repeating it (S9.6). */
import { WORK_NOT_UNDONE } from '../../../api/plan/undo/job-work.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { wasLost } from '../../../api/plan/reasons/properties.js';
import { askLive } from '../../../api/plan/runs/graph.js';
import { followChain } from '../../../api/plan/runs/relations.js';
import type { ChainMember, RunIdentity } from '../../../workflows/plan/contract.js';
import type { ActionTask } from '../../../workflows/plan/contract/tasks.js';
import { findCondition } from '../../core/status/conditions.js';
import type { CachedExecution } from '../types.js';
import { identifyNestedRun } from './identity.js';
import { isNestedExecutionOf, type NestedObjects } from './objects.js';
import { originOf } from '../../../api/plan/runs/links.js';

export type EarlierRun =
  | { kind: 'found'; execution: CachedExecution }
  /** With `none`, the plan starts from its first step. */
  | { kind: 'none' | 'lost' };

export async function findEarlierRun(objects: NestedObjects, task: ActionTask): Promise<EarlierRun> {
  const { run, round, resume } = task;
  if (run.target !== undefined) return findLostRollback(objects, task, run.target);
  if (resume === undefined || resume.repeats) return { kind: 'none' };
  for (let earlier = round - 1; earlier >= 0; earlier -= 1) {
    const { name, key } = identifyNestedRun({ ...task, direction: 'forward', round: earlier });
    const found = await objects.find(run, name, { orCopy: true });
    if (found === undefined || !isNestedExecutionOf(found, run, key) || wasRefused(found)) continue;
    const execution = await findLastPart(objects, run, found);
    if (execution === undefined) return { kind: 'lost' };
    return isUndone(execution) ? { kind: 'none' } : { kind: 'found', execution };
  }
  return { kind: resume.mayLackRecord ? 'lost' : 'none' };
}

/** After an ordinary failure, the next revert starts a rollback of type Plan again. After a loss, it goes on (S10.6). */
async function findLostRollback(
  objects: NestedObjects,
  task: ActionTask,
  target: ChainMember,
): Promise<EarlierRun> {
  const { run } = task;
  const since = Date.parse((await objects.find(run, target.name))?.status?.startTime ?? '');
  for (const name of [...objects.listEarlierReverts(run), target.name]) {
    const parent = await objects.find(run, name);
    // An older revert belongs to a deleted execution of the same name.
    if (parent === undefined || Date.parse(parent.status?.startTime ?? '') < since) continue;
    const owner = {
      name,
      uid: parent.metadata.uid ?? '',
      chain: name === target.name ? target.chain : undefined,
    };
    const wanted = identifyNestedRun({ ...task, run: { ...run, ...owner, uid: originOf(parent) } });
    const found = await objects.find(run, wanted.name, { orCopy: true });
    if (found === undefined || !isNestedExecutionOf(found, owner, wanted.key) || wasRefused(found)) continue;
    // If its successor has been deleted, the continuation is refused with that name.
    const execution = (await findLastPart(objects, run, found)) ?? found;
    const goesOn =
      [parent, found].some(({ status }) => wasLost(status?.reason)) ||
      execution.status?.continues !== undefined;
    return goesOn && !isUndone(execution) ? { kind: 'found', execution } : { kind: 'none' };
  }
  return { kind: 'none' };
}

const wasRefused = ({ status }: CachedExecution): boolean =>
  isTerminalExecution(status?.phase) && (status?.snapshotRef === undefined || status.reason === 'Refused');

/** The work of a Job is no reason to go on from a run whose other effects are gone. */
const isUndone = ({ status }: CachedExecution): boolean =>
  ['RolledBack', 'FullyReverted']
    .map((type) => findCondition(status?.conditions, type))
    .some((undo) => undo?.status === 'True' || undo?.reason === WORK_NOT_UNDONE);

/** A user may have continued a nested execution directly. Undefined if a later part has been deleted. */
export async function findLastPart(
  objects: NestedObjects,
  run: RunIdentity,
  execution: CachedExecution,
): Promise<CachedExecution | undefined> {
  const read = (name: string): Promise<CachedExecution | undefined> => objects.find(run, name);
  const { last, isWhole } = await askLive(read, (runs) => followChain(runs, execution));
  return isWhole ? last : undefined;
}

/** Whether a backup may lack what an action created in this round, even if a continuation has since repeated it. */
export function mayBeLostWithSite({ run, forward }: ActionTask, round: number): boolean {
  const { round: last = 0, phase, effect = 'Unknown' } = forward ?? {};
  // The action was running at the time of the backup.
  if (round === last && run.target?.origin !== undefined && effect === 'Unknown') return true;
  return (
    (run.target ?? run).chain?.restored === true &&
    (round < last || (round === last && phase !== 'Succeeded'))
  );
}
