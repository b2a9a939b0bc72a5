/** The DRPlacementControl of an action, as the plan's account reads, asks and watches it (P15.2). */
import { formatDuration } from '../../../../api/core/duration.js';
import { ANNOTATIONS } from '../../../../api/core/group.js';
import { specFor, stateOf, type Move, type MoveState, type Until } from '../../../../api/placement/move.js';
import { DRPC } from '../../../../api/placement/names.js';
import type { DRPlacementControl } from '../../../../api/placement/types.js';
import { renderString } from '../../../../api/plan/template/render.js';
import { describeKey, type ObjectKey } from '../../../../kube/object.js';
import type { WatchPool } from '../../objects/watch-pool.js';
import type { Attempt } from '../../attempt/handler.js';

/** Left of an attempt's time, so that it ends by itself and can say what it saw last. */
const LAST_WORDS_MS = 200;

/** How a watch has ended, and the object as it was last seen. */
export type Watched = { control: DRPlacementControl } & (
  | { kind: 'done' }
  | { kind: 'interrupted' }
  | { kind: 'failed'; reason: string; message: string }
);

/** The DRPlacementControl of an action. */
export interface Control {
  key: ObjectKey & { namespace: string };
  /** For messages. */
  name: string;
  read(): Promise<DRPlacementControl | undefined>;
  /** Whether this round has asked already. */
  hasAsked(control: DRPlacementControl): boolean;
  /** Writes a move into the spec. */
  ask(control: DRPlacementControl, move: Move, options?: { dryRun?: boolean }): Promise<DRPlacementControl>;
  /** Watches from a version on, until it is judged done or failed, or the attempt ends. */
  watch(from: DRPlacementControl, judge: (control: DRPlacementControl) => MoveState): Promise<Watched>;
  /** Watches a move. */
  follow(from: DRPlacementControl, move: Move, until: Until): Promise<Watched>;
}

/** Opens it. Nothing is read yet. */
export function openControl(attempt: Attempt, watches: WatchPool): Control {
  const { action, kube, scope, signal, task } = attempt;
  const key = {
    ...DRPC,
    namespace: renderString(action.placement?.namespace ?? '', scope) || task.run.namespace,
    name: renderString(action.placement?.name ?? '', scope),
  };
  const name = describeKey(key);

  async function watch(
    from: DRPlacementControl,
    judge: (control: DRPlacementControl) => MoveState,
  ): Promise<Watched> {
    let control = from;
    let seen = 'nothing';
    const look = (found: unknown): Watched | undefined => {
      const now = found as DRPlacementControl | undefined;
      if (now === undefined || now.metadata.uid !== from.metadata.uid)
        return { control, kind: 'failed', reason: 'NotFound', message: `${name} was deleted` };
      // A shared watch may not have seen the request yet.
      if ((now.metadata.generation ?? 0) < (from.metadata.generation ?? 0)) return undefined;
      control = now;
      const state = judge(now);
      if (state.kind === 'done') return { control, kind: 'done' };
      if (state.kind === 'failed') return { ...state, control, message: `${name}: ${state.message}` };
      seen = state.message;
      if (state.isStuck) attempt.say(`${name}: ${seen}`);
      return undefined;
    };
    const owner = { kube, id: `${attempt.identity} ${kube.server}` };
    try {
      const ended = await watches.until(owner, key, look, {
        signal,
        timeoutMs: attempt.deadline - Date.now() - LAST_WORDS_MS,
      });
      if (ended !== undefined) return ended;
    } catch (error) {
      if (!signal.aborted) throw error;
      if (signal.reason !== 'timeout') return { control, kind: 'interrupted' };
    }
    return {
      control,
      kind: 'failed',
      reason: 'Timeout',
      message: `${name} is not done after ${formatDuration(task.timeoutMs)}, and goes on by itself: ${seen}`,
    };
  }

  return {
    key,
    name,
    watch,
    read: () => kube.get<DRPlacementControl>(key, { signal }),
    hasAsked: ({ metadata }: DRPlacementControl): boolean =>
      metadata.annotations?.[ANNOTATIONS.key] === attempt.key,
    // Not by resourceVersion: status changes with every sync, and the newest wish is the one that counts.
    ask(
      { metadata: { uid } }: DRPlacementControl,
      move: Move,
      { dryRun = false } = {},
    ): Promise<DRPlacementControl> {
      if (!dryRun) attempt.beforeEffect();
      const patch = {
        metadata: { uid, annotations: { [ANNOTATIONS.key]: attempt.key } },
        spec: specFor(move),
      };
      return kube.patch<DRPlacementControl>(key, patch, { kind: 'merge', dryRun, signal });
    },
    follow: (from: DRPlacementControl, move: Move, until: Until): Promise<Watched> =>
      watch(from, (control) => stateOf(control, move, until)),
  };
}
