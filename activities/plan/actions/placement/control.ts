/** Reads, patches and watches an action's DRPlacementControl as the plan's service account (P15.2). */
import { formatDuration } from '../../../../api/core/duration.js';
import { ANNOTATIONS } from '../../../../api/core/group.js';
import {
  buildMovePatch,
  moveStateOf,
  type PlacementMove,
  type MoveState,
  type MoveWaitCondition,
} from '../../../../api/placement/move.js';
import { DRPC } from '../../../../api/placement/names.js';
import type { DRPlacementControl } from '../../../../api/placement/types.js';
import { renderString } from '../../../../api/plan/template/render.js';
import { describeKey, type ObjectKey } from '../../../../kube/object.js';
import type { WatchPool } from '../../objects/watch-pool.js';
import type { Attempt } from '../../attempt/handler.js';

/** A watch stops this long before the attempt's deadline, so that it can report the last observed state. */
const DEADLINE_MARGIN_MS = 200;

/** The result of a watch, with the last observed object. */
export type PlacementWatchResult = { control: DRPlacementControl } & (
  | { kind: 'done' }
  | { kind: 'interrupted' }
  | { kind: 'failed'; reason: string; message: string }
);

/** A handle to an action's DRPlacementControl. */
export interface PlacementControlHandle {
  key: ObjectKey & { namespace: string };
  /** For messages. */
  name: string;
  read(): Promise<DRPlacementControl | undefined>;
  /** Whether this round has already requested the move. */
  hasRequested(control: DRPlacementControl): boolean;
  /** Writes a move into the spec. */
  requestMove(
    control: DRPlacementControl,
    move: PlacementMove,
    options?: { dryRun?: boolean; annotations?: Record<string, string>; resourceVersion?: string },
  ): Promise<DRPlacementControl>;
  /** Watches from the given version until `evaluate` returns done or failed, or the attempt ends. */
  watch(
    from: DRPlacementControl,
    evaluate: (control: DRPlacementControl) => MoveState,
  ): Promise<PlacementWatchResult>;
  /** Watches a move. */
  follow(
    from: DRPlacementControl,
    move: PlacementMove,
    until: MoveWaitCondition,
  ): Promise<PlacementWatchResult>;
}

/** Creates the handle without reading the object. */
export function openPlacementControl(attempt: Attempt, watches: WatchPool): PlacementControlHandle {
  const { action, kube, scope, signal, task } = attempt;
  const key = {
    ...DRPC,
    namespace: renderString(action.placement?.namespace ?? '', scope) || task.run.namespace,
    name: renderString(action.placement?.name ?? '', scope),
  };
  const name = describeKey(key);

  async function watch(
    from: DRPlacementControl,
    evaluate: (control: DRPlacementControl) => MoveState,
  ): Promise<PlacementWatchResult> {
    let control = from;
    let lastStatus = 'nothing';
    const check = (found: unknown): PlacementWatchResult | undefined => {
      const now = found as DRPlacementControl | undefined;
      if (now === undefined || now.metadata.uid !== from.metadata.uid)
        return { control, kind: 'failed', reason: 'NotFound', message: `${name} was deleted` };
      // A shared watch may not have seen the request yet.
      if ((now.metadata.generation ?? 0) < (from.metadata.generation ?? 0)) return undefined;
      control = now;
      const state = evaluate(now);
      if (state.kind === 'done') return { control, kind: 'done' };
      if (state.kind === 'failed') return { ...state, control, message: `${name}: ${state.message}` };
      lastStatus = state.message;
      if (state.isStuck) attempt.reportProgress(`${name}: ${lastStatus}`);
      return undefined;
    };
    const owner = { kube, id: `${attempt.identity} ${kube.server}` };
    try {
      const ended = await watches.until(owner, key, check, {
        signal,
        timeoutMs: attempt.deadline - Date.now() - DEADLINE_MARGIN_MS,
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
      message: `${name} is not done after ${formatDuration(task.timeoutMs)} and continues in the background: ${lastStatus}`,
    };
  }

  return {
    key,
    name,
    watch,
    read: () => kube.get<DRPlacementControl>(key, { signal }),
    hasRequested: ({ metadata }: DRPlacementControl): boolean =>
      metadata.annotations?.[ANNOTATIONS.key] === attempt.key,
    // No precondition by default: status changes on every sync, and the latest request should win.
    requestMove(
      { metadata: { uid } }: DRPlacementControl,
      move: PlacementMove,
      { dryRun = false, annotations = {}, resourceVersion } = {},
    ): Promise<DRPlacementControl> {
      if (!dryRun) attempt.beforeEffect();
      const patch = {
        metadata: { uid, resourceVersion, annotations: { ...annotations, [ANNOTATIONS.key]: attempt.key } },
        spec: buildMovePatch(move),
      };
      return kube.patch<DRPlacementControl>(key, patch, { kind: 'merge', dryRun, signal });
    },
    follow: (
      from: DRPlacementControl,
      move: PlacementMove,
      until: MoveWaitCondition,
    ): Promise<PlacementWatchResult> => watch(from, (control) => moveStateOf(control, move, until)),
  };
}
