/** Reads, patches and watches an action's DRPlacementControl as the plan's service account (P15.2). */
import { formatDuration } from '../../../../api/core/duration.js';
import { ANNOTATIONS } from '../../../../api/core/group.js';
import { specFor, stateOf, type Move, type MoveState, type Until } from '../../../../api/placement/move.js';
import { DRPC } from '../../../../api/placement/names.js';
import type { DRPlacementControl } from '../../../../api/placement/types.js';
import { renderString } from '../../../../api/plan/template/render.js';
import { describeKey, type ObjectKey } from '../../../../kube/object.js';
import type { WatchPool } from '../../objects/watch-pool.js';
import type { Attempt } from '../../attempt/handler.js';

/** A watch stops this long before the attempt's deadline, so that it can report the last observed state. */
const LAST_WORDS_MS = 200;

/** The result of a watch, with the last observed object. */
export type Watched = { control: DRPlacementControl } & (
  | { kind: 'done' }
  | { kind: 'interrupted' }
  | { kind: 'failed'; reason: string; message: string }
);

/** A handle to an action's DRPlacementControl. */
export interface Control {
  key: ObjectKey & { namespace: string };
  /** For messages. */
  name: string;
  read(): Promise<DRPlacementControl | undefined>;
  /** Whether this round has already requested the move. */
  hasAsked(control: DRPlacementControl): boolean;
  /** Writes a move into the spec. */
  ask(control: DRPlacementControl, move: Move, options?: { dryRun?: boolean }): Promise<DRPlacementControl>;
  /** Watches from the given version until `evaluate` returns done or failed, or the attempt ends. */
  watch(from: DRPlacementControl, judge: (control: DRPlacementControl) => MoveState): Promise<Watched>;
  /** Watches a move. */
  follow(from: DRPlacementControl, move: Move, until: Until): Promise<Watched>;
}

/** Creates the handle without reading the object. */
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
      message: `${name} is not done after ${formatDuration(task.timeoutMs)} and continues in the background: ${seen}`,
    };
  }

  return {
    key,
    name,
    watch,
    read: () => kube.get<DRPlacementControl>(key, { signal }),
    hasAsked: ({ metadata }: DRPlacementControl): boolean =>
      metadata.annotations?.[ANNOTATIONS.key] === attempt.key,
    // No resourceVersion precondition: status changes on every sync, and the latest request should win.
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
