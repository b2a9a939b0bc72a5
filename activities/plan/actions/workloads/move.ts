/**
 * Performs a Stop or a Start until the site's syncers leave it in place (S19.5 to S19.7). Each part can be repeated, so
 * after a crash the next attempt starts from the top.
 */
import { sleepUnlessAborted } from '../../../../runtime/poll.js';
import { refuseAction } from '../../attempt/failure.js';
import type { AttemptResult } from '../../attempt/handler.js';
import { describeContest } from '../../gitops/lines.js';
import { refusalResult } from '../objects/object-action.js';
import type { Change } from './changes.js';
import { describeUnusableSwitch } from './moved-fields.js';
import { isScaledUp, readPlan, type Plan } from './plan.js';
import { formatNames, type Session } from './session.js';
import { formatName } from './site.js';
import { startWorkloads } from './start.js';
import { stopWorkloads } from './stop.js';
import { askSyncers, findUndoing, maySuspend, suspendBeforeMove, suspendUndoing } from './syncers.js';

const MAX_ROUNDS = 3;
const POLL_MS = 1_000;
/** How long an Emergency run waits for the rest of its inventory, once an empty site has got some of it. */
const DEPLOY_MS = 60_000;

/** @returns the result, and the changes that it is about */
export async function moveWorkloads(
  first: Plan,
  session: Session,
): Promise<{ result: AttemptResult; changes: Change[] }> {
  const failures = maySuspend(session) ? await suspendBeforeMove(first.site, session) : [];
  const switched = await writeSwitch(first, session);
  if ('kind' in switched) return { result: switched, changes: [] };
  const isSwitched = first.switched.length > 0;
  for (let [plan, round] = [switched, 1]; ; round += 1) {
    const { site, start, changes } = plan;
    const notes = session.notes.length;
    const result = await (start === undefined
      ? stopWorkloads(site, session)
      : startWorkloads(start, session));
    const isFought = result.kind === 'failed' && result.reason === 'Conflict' && result !== session.failure;
    if (result.kind !== 'succeeded' && !isFought) return { result, changes };
    const end = (last: AttemptResult): { result: AttemptResult; changes: Change[] } => ({
      result: conclude(last, [...failures], session.notes.slice(notes), start === undefined),
      changes,
    });
    if (!(await askSyncers(site, session))) return end(result);
    plan = await readPlan(session, { isSwitched });
    const undone = plan.changes.filter((change) => isUndone(change, start !== undefined));
    if (undone.length === 0 && !isFought) return end(result);
    // A sync that had read the switch before its write undoes the step once.
    if (isSwitched && round === 1) continue;
    const contests = await findUndoing(undone, plan.site, session);
    if (round === MAX_ROUNDS || (contests.length > 0 && !maySuspend(session))) {
      const names = formatNames(undone.map(({ object }) => formatName(object)));
      const cause =
        formatNames([...contests.map(describeContest), ...failures]) || `another client changes ${names}`;
      const message = `the step is undone, because ${cause}; have Git ignore those fields or follow the switch, and continue the run`;
      return end(contests.length === 0 && isFought ? result : refuseAction('Contested', message));
    }
    if (contests.length > 0) failures.push(...(await suspendUndoing(undone, plan.site, session)));
  }
}

/** After a Start, an autoscaler or Git may choose another count. */
const isUndone = (change: Change, isStart: boolean): boolean =>
  change.isNeeded && !(isStart && (isScaledUp(change) || change.isOnDemand === true));

/** A syncer that can restart the old site leaves the Stop owed. One that can stop the new site must not hold up the traffic. */
function conclude(
  result: AttemptResult,
  failures: string[],
  notes: string[],
  isStop: boolean,
): AttemptResult {
  if (result.kind !== 'succeeded') return result;
  if (isStop && failures.length > 0)
    return refuseAction(
      'Contested',
      `all is stopped for now, but ${formatNames(failures)}; suspend it, or change Git`,
    );
  const added = [...notes, ...failures].filter((note) => result.message?.includes(note) !== true);
  return { ...result, message: [result.message, ...new Set(added)].join('; ') };
}

/**
 * A Stop goes on to stop the workloads itself, in its order and without the git host. A Start lets Git go first, which may
 * deploy them, and then starts what is left.
 */
async function writeSwitch(first: Plan, session: Session): Promise<Plan | AttemptResult> {
  const { scope, attempt, isEmergency } = session;
  if (first.switched.length === 0) {
    if (scope.switch !== undefined) session.notes.push(describeUnusableSwitch(scope.switch));
    return first;
  }
  const ended = await session.write(first.switched);
  if (ended !== undefined || first.start === undefined) return ended ?? first;
  await askSyncers(first.site, session);
  const until = Date.now() + (first.changes.length === 0 ? DEPLOY_MS : 0);
  for (;;) {
    const plan = await readPlan(session, { isSwitched: true });
    const { obstacle, start } = plan;
    const isAwaited =
      obstacle === undefined
        ? isEmergency && start?.missing.length !== 0 && Date.now() < until
        : obstacle.object !== undefined;
    if (!isAwaited || session.nextWaitMs() <= 0)
      return obstacle === undefined
        ? plan
        : refusalResult({ reason: obstacle.reason, message: obstacle.message });
    attempt.reportProgress('waiting for GitOps to deploy the workloads');
    await sleepUnlessAborted(POLL_MS, attempt.signal);
  }
}
