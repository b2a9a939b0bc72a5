/** Deletes a placement (P12). Protection is removed; the workload and its decision remain. */
import type { Observation, RemoveTask, WorkFacts } from './contract-activities.js';
import { answerOf, otherOf, seenOf } from './facts.js';
import { clearWait, learn, EpochOver, show, tell, waitFor, write } from './life.js';
import type { Life } from './life.js';
import { heed } from './words.js';

/** The steps of a deletion, in order. docs/reference/placement-steps.md is generated from this table. */
export const DELETE_STEPS = {
  X1: {
    title: 'delete the secondary VRG',
    words: "the secondary's ManifestWork returns 404, and a fresh read of its view is Absent (P12.2)",
  },
  X2: {
    title: 'delete the primary VRG',
    words: 'the same for the primary, whose VRG deletes its data from the S3 stores',
  },
  X3: {
    title: 'clean up',
    words:
      "the views, namespace ManifestWorks, claims, and the Placement's finalizer and annotations are removed",
  },
} as const;

/** Runs the deletion steps and removes the finalizer. */
export async function retire(life: Life): Promise<void> {
  const { state, effects } = life;
  begin(life);
  const [a, b] = state.clusters ?? [];
  // A fence of 0 means that nothing was ever adopted.
  if (a !== undefined && b !== undefined && state.fence > 0) {
    const home = state.home ?? a;
    await endCopy(life, 'X1', otherOf([a, b], home));
    await endCopy(life, 'X2', home);
    await clearUp(life, [a, b]);
  } else await clearUp(life, undefined);
  state.shown = { ...state.shown, progression: 'Deleted' };
  tell(life, 'Normal', 'DRPCDeleted', remains(life));
  show(life);
  await effects.release();
}

function begin(life: Life): void {
  const { state } = life;
  clearWait(life);
  state.shown = { ...state.shown, phase: 'Deleting', progression: 'Deleting' };
  show(life);
}

const remains = ({ state, obs }: Life): string => {
  const { current, retained = [] } = obs?.hub.decision ?? {};
  const decision = current === undefined ? 'no decision' : `the decision on ${current}`;
  const kept = retained.length === 0 ? '' : `, retained decisions on ${retained.join(', ')}`;
  const given =
    state.abandoned.length === 0
      ? ''
      : `; abandoned: ${state.abandoned.join(', ')}, where the agents will remove the VolumeReplicationGroup when they reconnect`;
  return `left in place: the workload and ${decision}${kept}${given}`;
};

async function look(life: Life, clusters: string[], summary: string): Promise<Observation> {
  for (;;) {
    for (const said of life.effects.words()) await heed(life, said);
    const obs = await life.effects.observe({ clusters, fresh: clusters, awaited: {}, pace: 'fast' }, summary);
    learn(life, obs);
    life.state.observed = Math.max(life.state.observed, life.effects.desired().generation);
    if (!obs.hub.leaseHeld) return obs;
    await life.effects.wait(5000);
  }
}

/** Whether the ManifestWork with this name belongs to a different DRPlacementControl. */
const isForeign = ({ name }: Life, work: WorkFacts | undefined): boolean =>
  work?.drpcUid !== undefined && work.drpcUid !== name.uid;

/** Requests the deletion of a cluster's VRG, and waits until it is gone. */
async function endCopy(life: Life, step: 'X1' | 'X2', cluster: string): Promise<void> {
  const { state, effects } = life;
  const since = effects.now();
  for (;;) {
    const obs = await look(life, [cluster], `${step} ${DELETE_STEPS[step].title} on ${cluster}`);
    const work = obs.hub.clusters[cluster]?.work;
    const answer = answerOf(obs, cluster);
    if (isForeign(life, work)) return;
    let refused: string | undefined;
    if (work !== undefined && !work.deleting) {
      const target = { kind: 'vrgWork' as const, cluster, uid: work.uid };
      refused = await remove(life, target, `${step} ${DELETE_STEPS[step].title} on ${cluster}`);
      if (refused === undefined) continue;
    }
    const wasNever = state.plan === 0 && work === undefined;
    const isGone = work === undefined && answer.kind === 'Absent' && answer.fresh;
    if (isGone || wasNever) return;
    // Deletion has been requested, and the agent completes it when it reconnects.
    if (state.abandoned.includes(cluster) && refused === undefined) return;
    await waitFor(life, {
      reason:
        refused !== undefined
          ? 'Forbidden'
          : answer.kind === 'Unknown'
            ? 'ClusterUnreachable'
            : 'WorkNotApplied',
      cluster,
      since,
      step,
      plan: state.plan,
      awaited: `the VolumeReplicationGroup on ${cluster} is gone`,
      seen: refused ?? seenOf(answer),
      bound: 'delete',
      isFinal: refused !== undefined,
    });
  }
}

async function remove(
  life: Life,
  target: RemoveTask['target'],
  summary: string,
): Promise<string | undefined> {
  const result = await life.effects.remove(target, summary);
  switch (result.kind) {
    case 'Requested':
    case 'Gone':
      return undefined;
    case 'Forbidden':
    case 'LeaseHeld':
      return result.message;
    case 'NotSealed':
      throw new EpochOver('NotSealed', result.message);
  }
}

async function clearUp(life: Life, clusters: [string, string] | undefined): Promise<void> {
  const { state, effects } = life;
  const since = effects.now();
  for (;;) {
    const obs = await look(life, [], `X3 ${DELETE_STEPS.X3.title}`);
    const refusals: string[] = [];
    const has = clusters?.some((cluster) => (obs.hub.clusters[cluster]?.claims.length ?? 0) > 0) ?? false;
    if (clusters !== undefined && has) {
      const result = await write(life, { kind: 'release', clusters }, 'X3 release MaintenanceModes');
      if (result.kind === 'failed') refusals.push(result.message);
    }
    const own = (clusters ?? []).filter((cluster) => !isForeign(life, obs.hub.clusters[cluster]?.work));
    for (const target of leftovers(obs, own)) {
      const refused = await remove(life, target, `X3 remove ${target.kind}`);
      if (refused !== undefined) refusals.push(refused);
    }
    if (refusals.length === 0) return;
    await waitFor(life, {
      reason: 'Forbidden',
      since,
      step: 'X3',
      plan: state.plan,
      bound: 'delete',
      isFinal: true,
      awaited: DELETE_STEPS.X3.words,
      seen: refusals.join('; '),
    });
  }
}

function leftovers(obs: Observation, clusters: readonly string[]): RemoveTask['target'][] {
  const { placement } = obs.hub;
  return [
    ...clusters.flatMap((cluster): RemoveTask['target'][] => {
      const { view, namespaceWork } = obs.hub.clusters[cluster] ?? {};
      return [
        ...(view === undefined ? [] : [{ kind: 'view' as const, cluster, uid: view }]),
        ...(namespaceWork === undefined
          ? []
          : [{ kind: 'namespaceWork' as const, cluster, uid: namespaceWork }]),
      ];
    }),
    ...(placement?.isMarked !== true ? [] : [{ kind: 'placement' as const, uid: placement.uid }]),
  ];
}
