/** Stops all workloads of a site, and waits until their pods have ended (S18.2 to S18.4). */
import { countOf } from '../../../../api/core/text.js';
import { unproven } from '../../../../api/core/warning.js';
import { MAX_UNCONFIRMED_STOPS } from '../../../../api/plan/schema/outage.js';
import { keyOf } from '../../../../kube/client.js';
import { isConflict, isForbidden, isNotFound } from '../../../../kube/error.js';
import type { KubeObject } from '../../../../kube/object.js';
import { sleepUnlessAborted } from '../../../../runtime/poll.js';
import { refuseAction } from '../../attempt/failure.js';
import type { AttemptResult } from '../../attempt/handler.js';
import { watchObjectsUntil } from '../../objects/observe.js';
import { isStatefulSet } from '../objects/losses/stateful-set.js';
import { hasPodEnded } from '../objects/undo/owned-pods.js';
import { planStop } from './changes.js';
import type { Change } from './changes.js';
import { formatNames } from './session.js';
import type { Session } from './session.js';
import { describeUnaccountedPods, describeUnlistedKind, formatName } from './site.js';
import type { Site, SitePod } from './site.js';
import type { Reason } from '../../../../api/plan/reasons.js';

/** An object that runs again after this many stops has a controller that puts it back. */
const MAX_STOPS = 3;
/** A StatefulSet that ends no pod for this long is blocked by an unready one. */
const BLOCKED_MS = 4_000;
/** An emergency step waits at most this long for pods beyond its limit, however long their grace period is. */
const MAX_EMERGENCY_WAIT_MS = 120_000;
const JOB_POLL_MS = 1_000;

interface Obstacle {
  reason: Reason;
  message: string;
}

/** Why the proof of a stop would be incomplete. */
export function findStopObstacle(site: Site): Obstacle | undefined {
  const [unlisted] = site.unlisted;
  if (unlisted !== undefined) return { reason: 'Forbidden', message: describeUnlistedKind(unlisted) };
  const pods = describeUnaccountedPods(site).map(({ message }) => message);
  return pods.length === 0 ? undefined : { reason: 'UnaccountedPod', message: formatNames(pods) };
}

export const describeMissingNamespaces = ({ missingNamespaces }: Site): string =>
  `namespace ${formatNames(missingNamespaces)} does not exist`;

interface Stage {
  groups: readonly Change['group'][];
  /** What must end before the next stage. */
  listPods: (site: Site) => SitePod[];
  awaitsJobs: boolean;
}

const isOfWorkload = ({ role }: SitePod): boolean => role === 'workload' || role === 'ending';

/** Jobs and other workloads may need the StatefulSets until they end. An Emergency run has no time for that. */
function listStages(isEmergency: boolean): Stage[] {
  const all = ['scheduler', 'scaler', 'workload', 'statefulSet'] as const;
  if (isEmergency)
    return [{ groups: all, listPods: ({ pods }) => pods.filter(isOfWorkload), awaitsJobs: false }];
  return [
    {
      groups: ['scheduler'],
      listPods: ({ pods }) => pods.filter(({ role }) => role === 'job'),
      awaitsJobs: true,
    },
    {
      groups: all.slice(0, -1),
      listPods: ({ pods }) => pods.filter(({ role, owner }) => role === 'workload' && !isStatefulSet(owner)),
      awaitsJobs: false,
    },
    {
      groups: all,
      listPods: ({ pods }) => pods.filter(({ role }) => role !== 'unaccounted'),
      awaitsJobs: true,
    },
  ];
}

export async function stopWorkloads(first: Site, session: Session): Promise<AttemptResult> {
  let site = first;
  const stops = new Map<string, number>();
  const stages = listStages(session.isEmergency);
  const awaitPods = createPodWaiter(session);
  let changes = planStop(site);
  for (const { groups, listPods, awaitsJobs } of stages)
    for (;;) {
      const due = changes.filter(({ group }) => groups.includes(group));
      const needed = due.filter(({ isNeeded }) => isNeeded).map(({ object }) => formatName(object));
      const fought = needed.filter((name) => (stops.get(name) ?? 0) >= MAX_STOPS);
      const [pods, jobs] = [listPods(site), awaitsJobs ? site.jobs : []];
      if (needed.length > 0 && session.failure === undefined) {
        if (fought.length > 0) {
          const message = `${formatNames(fought)} runs again after ${MAX_STOPS} stops; suspend what starts it, such as GitOps`;
          return refuseAction('Conflict', message);
        }
        for (const name of needed) stops.set(name, (stops.get(name) ?? 0) + 1);
        const ended = await session.write(due);
        if (ended !== undefined) return ended;
        site = await session.read();
      } else {
        const open = pods.filter(({ owner }) => !needed.includes(formatName(owner)));
        if (open.length + jobs.length === 0) break;
        const next = await awaitPods(site, open, jobs);
        if ('reason' in next) {
          const advice =
            jobs.length === 0 ? 'check them and their nodes' : 'wait, end the Jobs, or add them to exclude';
          return refuseAction(next.reason, `${next.message}; ${advice}, and continue the run`);
        }
        site = next;
      }
      changes = planStop(site);
    }
  return session.failure ?? concludeStop(site, changes, session);
}

function concludeStop(site: Site, changes: readonly Change[], { notes }: Session): AttemptResult {
  const obstacle = findStopObstacle(site);
  if (obstacle !== undefined)
    return refuseAction(obstacle.reason, `all else is stopped, but ${obstacle.message}`);
  const jobs = site.jobs.map(({ job }) => `Job ${job.metadata.namespace}/${job.metadata.name}`);
  const isMissing = site.missingNamespaces.length > 0;
  const message = [
    `${countOf(changes.length, 'object')} stopped`,
    jobs.length > 0 && `an Emergency run does not wait for ${formatNames(jobs)}`,
    isMissing && describeMissingNamespaces(site),
    ...notes,
  ];
  return {
    kind: 'succeeded',
    message: message.filter(Boolean).join('; '),
    ...(isMissing && { isUnproven: unproven('NoEvidence.namespace') }),
    ...(jobs.length > 0 && { outputs: { stopUnconfirmed: jobs.slice(0, MAX_UNCONFIRMED_STOPS) } }),
  };
}

type PodWaiter = (site: Site, pods: readonly SitePod[], jobs: Site['jobs']) => Promise<Site | Obstacle>;

/** The waiter returns the next reading of the site, or why the time is up. */
export function createPodWaiter(session: Session): PodWaiter {
  const { kube, signal } = session.attempt;
  const unblock = createUnblocker(session);
  let began: number | undefined;
  let fewest = Infinity;
  return async (site, pods, jobs) => {
    const names = [...jobs.map(({ job }) => job), ...pods.map(({ pod }) => pod)].map(formatName);
    const timeoutMs = session.nextWaitMs();
    if (timeoutMs <= 0) return { reason: 'StillRunning', message: `still running: ${formatNames(names)}` };
    session.attempt.reportProgress(`waiting for the end of ${formatNames(names)}`);
    await unblock(site, pods);
    began ??= Date.now();
    const isInGracePeriod = ({ pod }: SitePod): boolean =>
      Date.parse(pod.metadata.deletionTimestamp ?? '') > kube.now();
    const isProgress =
      Date.now() - began < MAX_EMERGENCY_WAIT_MS && (pods.length < fewest || pods.some(isInGracePeriod));
    fewest = Math.min(fewest, pods.length);
    const uids = new Set(pods.map(({ pod }) => pod.metadata.uid));
    const namespaces = new Set(pods.map(({ pod }) => pod.metadata.namespace ?? ''));
    const selections = [...namespaces].map(
      (namespace) => [namespace, { apiVersion: 'v1', kind: 'Pod', namespace }] as const,
    );
    const haveEnded = (lists: Record<string, KubeObject[]>): true | undefined =>
      Object.values(lists).every((list) =>
        list.every((pod) => !uids.has(pod.metadata.uid) || hasPodEnded(pod)),
      ) || undefined;
    await (pods.length === 0
      ? sleepUnlessAborted(Math.min(timeoutMs, JOB_POLL_MS), signal)
      : watchObjectsUntil(kube, Object.fromEntries(selections), haveEnded, { signal, timeoutMs }));
    return session.read({ isProgress });
  };
}

/** With OrderedReady, a StatefulSet does not end its last pod while that one and an earlier one are unready. */
function createUnblocker({
  attempt,
  notes,
}: Session): (site: Site, pods: readonly SitePod[]) => Promise<void> {
  const idleSince = new Map<string, number>();
  const ordinalOf = ({ metadata }: KubeObject): number => Number(/\d+$/.exec(metadata.name)?.[0]);
  return async ({ workloads }, pods) => {
    for (const { object } of workloads.filter((one) => isStatefulSet(one.object) && one.replicas === 0)) {
      const own = pods.filter(({ owner }) => owner === object).map(({ pod }) => pod);
      const [last] = own.sort((a, b) => ordinalOf(b) - ordinalOf(a));
      if (last === undefined || own.some(({ metadata }) => metadata.deletionTimestamp !== undefined))
        continue;
      const { uid = '' } = last.metadata;
      idleSince.set(uid, idleSince.get(uid) ?? Date.now());
      if (Date.now() - (idleSince.get(uid) ?? 0) < BLOCKED_MS) continue;
      if (attempt.policy.refuseObject({ ...last, spec: undefined }, 'Delete') !== undefined) continue;
      attempt.beforeEffect();
      try {
        await attempt.kube.delete(keyOf(last), { uid, signal: attempt.signal });
        notes.push(`${formatName(last)} was deleted, because its StatefulSet did not end it`);
      } catch (error) {
        if (!isForbidden(error) && !isConflict(error) && !isNotFound(error)) throw error;
      }
    }
  };
}
