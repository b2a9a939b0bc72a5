/** Finds the writes of a step that a syncer would put back (S19.8). */
import { isDeepStrictEqual } from 'node:util';
import type { WorkloadsAction } from '../../../api/plan/actions/workloads.js';
import { keyOf } from '../../../kube/client.js';
import { ignoring, isForbidden } from '../../../kube/error.js';
import { mapWithLimit } from '../../../runtime/concurrency.js';
import { problemFinding, untriedFinding, type PreflightFinding } from '../../core/finding.js';
import type { Attempt } from '../attempt/handler.js';
import { findContests, listChangedFields, readField, withResumingParents } from '../gitops/contests.js';
import type { Contest, Field } from '../gitops/contests.js';
import { describeContest, renderGitLines } from '../gitops/lines.js';
import { createSyncerFinder, findSuspension, isActive, isVisible, type Syncer } from '../gitops/syncers.js';
import type { ObjectTask } from '../objects/object-task.js';
import { CONCURRENT_REQUESTS, getObjectIfServed } from '../objects/objects.js';
import { listLatestWrites, type PredictedWrite } from './predicted.js';

async function readChangedFields(tasks: readonly ObjectTask[], { kube, signal }: Attempt): Promise<Field[]> {
  const written = tasks.filter(({ operation }) => operation !== 'Create' && operation !== 'Delete');
  const fields = await mapWithLimit(written, CONCURRENT_REQUESTS, async (task) => {
    const { apiVersion, kind } = task.object;
    const live =
      task.selected?.object ??
      (await getObjectIfServed(kube, keyOf(task.object), signal).catch(ignoring(isForbidden)));
    return live === undefined ? [] : listChangedFields(task, { ...live, apiVersion, kind });
  });
  return fields.flat();
}

/** Whether the last of the writes that decide it suspends the syncer, deletes it, or changes its rules. */
function isSuspendedBy({ kind, object }: Syncer, writes: readonly PredictedWrite[]): boolean {
  const { path, value } = findSuspension(kind);
  const rules = ['ignore', 'ignoreDifferences', 'ignoreApplicationDifferences'];
  const verdicts = (object === undefined ? [] : listLatestWrites(keyOf(object), writes)).flatMap((write) => {
    const removes = path.some(
      (_, depth) => readField(write.object, path.slice(0, depth + 1)) === null && depth < path.length - 1,
    );
    const hasRules = rules.some((name) => readField(write.object, ['spec', name]) !== undefined);
    if (write.operation === 'Delete' || removes || hasRules) return true;
    const written = readField(write.object, path);
    return written === undefined ? [] : isDeepStrictEqual(written, value);
  });
  return verdicts.at(-1) === true;
}

/**
 * @param earlier what earlier steps write in the cluster
 * @param move set in the plan of an application, for which a syncer that Drover cannot see contests too
 */
export async function checkContestedWrites(
  tasks: readonly ObjectTask[],
  attempt: Attempt,
  { earlier, move }: { earlier: readonly PredictedWrite[]; move: WorkloadsAction | undefined },
): Promise<PreflightFinding[]> {
  const { resource, workloads, hookType } = attempt.action;
  // The survey answers for an application's workloads, and the other writes are not meant to last.
  if ((workloads?.application ?? workloads?.switch ?? hookType) !== undefined || resource?.readBack === false)
    return [];
  if (resource === undefined && workloads === undefined) return [];
  const { gitOps } = workloads ?? move ?? {};
  const options = { finder: createSyncerFinder(attempt, gitOps), gitOps };
  const own = tasks.map(({ operation, object }) => ({ operation, object, key: keyOf(object), by: '' }));
  const findings: PreflightFinding[] = [];
  for (const contest of await findContests(await readChangedFields(tasks, attempt), options)) {
    if (!isActive(contest.syncer)) continue;
    const open = (await withResumingParents(contest, options)).filter(
      ({ syncer }) => !isSuspendedBy(syncer, [...earlier, ...own]),
    );
    const known = open.filter(({ syncer }) => move !== undefined || isVisible(syncer));
    const last = known.at(-1) ?? open.at(-1);
    if (last === undefined) continue;
    findings.push(
      known.length > 0
        ? problemFinding({ reason: 'Contested', message: describeProblem(last, contest) })
        : untriedFinding(`${describeContest(last)}, and Drover cannot read whether it would put that back`),
    );
  }
  return findings;
}

/** A finding is one line, so the lines for Git are joined. */
function describeProblem(open: Contest, own: Contest): string {
  const rules = renderGitLines(own)?.split('\n').slice(2).join(' ').replaceAll(/ +/g, ' ').trim();
  const cause = [...new Set([own, open])].map(describeContest).join(', and ');
  const ignore =
    rules === undefined
      ? 'remove the field from Git'
      : `add to the spec of ${own.syncer.id} in Git: ${rules}`;
  return `${cause}, so GitOps would undo this step; suspend ${open.syncer.id} in an earlier step, or ${ignore}`;
}
