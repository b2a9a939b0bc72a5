/** Shows the totals of an evacuation until every application is available or stuck (P28.3). */
import { errorMessage } from '../../../../../api/core/errors.js';
import {
  countEvacuationStages,
  type EvacuationProgress,
  type EvacuationTotals,
  formatMissingData,
} from '../../../../../api/placement/evacuation.js';
import { DRPC } from '../../../../../api/placement/names.js';
import { placementNameOf } from '../../../../../api/placement/selection.js';
import type { DRPlacementControl } from '../../../../../api/placement/types.js';
import { listAndWatch } from '../../../../../kube/list-and-watch.js';
import { FOLLOW_BACKOFF } from '../../../../shared/follow.js';
import type { CommandContext } from '../../../core/context.js';
import { EXIT } from '../../../core/exit-codes.js';
import type { Style } from '../../../core/render/style.js';
import { oneLine } from '../../../core/render/text.js';
import { renderProgressBar, showTotals, type TotalsFrame } from '../../../core/show-totals.js';
import { limitWatch } from '../../../core/watch-limit.js';
import type { PlacementSelection } from './selection.js';
import { failsForMissingData, isLossHeld, type LossFlags } from '../lines.js';

/** A request that ends a wait, such as an accepted loss, takes a moment to reach status. */
const STUCK_FOR_MS = 10_000;

interface Snapshot {
  /** By UID. */
  controls: Map<string | undefined, DRPlacementControl>;
  /** Why the hub cannot be read. */
  outage?: string;
}

interface Frame extends TotalsFrame {
  isMoving: boolean;
  /** The applications that started from an old or incomplete copy, or from none. */
  warnings: string[];
  isDataMissing: boolean;
  /** Those of them whose old primary keeps its volumes until the loss is accepted. */
  held: string[];
}

export interface WatchedPlacement {
  control: DRPlacementControl;
  /** @param current undefined once the object is deleted */
  evaluate: (current: DRPlacementControl | undefined) => EvacuationProgress;
}

interface Watched extends LossFlags {
  placements: readonly WatchedPlacement[];
  formatTotals: (totals: EvacuationTotals) => string;
  /** Shown if the watch ends before the work does. */
  hint: string;
}

export async function watchEvacuation(
  context: CommandContext,
  selection: PlacementSelection,
  watched: Watched,
): Promise<number> {
  if (watched.placements.length === 0) return EXIT.ok;
  const { out, note, outStyle } = context.terminal;
  const snapshot: Snapshot = { controls: byUid(watched.placements.map(({ control }) => control)) };
  const render = (): Frame => renderFrame(snapshot, watched, outStyle);
  const limit = limitWatch(context);
  const ended = new AbortController();
  const { signal } = ended;
  limit.signal.addEventListener('abort', () => ended.abort(), { once: true });
  const tasks = [followControls(selection, snapshot, signal), showFrames(context, render, signal)];
  await Promise.all(tasks.map((task) => task.finally(() => ended.abort()))).finally(() => limit.dispose());
  const { totals, problems, isMoving, warnings, isDataMissing, held } = render();
  for (const line of [...warnings, ...problems, totals]) out(line);
  if (held.length > 0)
    out(
      `held, with their volumes on the old primary: ${held.join(', ')}; fail each back, or repeat this command with --accept-loss`,
    );
  if (!isMoving && problems.length === 0) return isDataMissing ? EXIT.runFailed : EXIT.ok;
  const code = limit.wasReached() ? limit.reportStop() : EXIT.waits;
  note(watched.hint);
  return code;
}

const byUid = (controls: readonly DRPlacementControl[]): Snapshot['controls'] =>
  new Map(controls.map((control) => [control.metadata.uid, control]));

/** It has no label selector, because an application whose labels change keeps moving. */
async function followControls(
  { hub: { kube }, namespace }: PlacementSelection,
  snapshot: Snapshot,
  signal: AbortSignal,
): Promise<void> {
  const steps = listAndWatch({
    read: async () => {
      const { items, metadata } = await kube.list<DRPlacementControl>(DRPC, { namespace, signal });
      return { items, version: metadata.resourceVersion };
    },
    watch: (resourceVersion) => kube.watch<DRPlacementControl>(DRPC, { namespace, signal, resourceVersion }),
    backoff: FOLLOW_BACKOFF,
    signal,
  });
  for await (const step of steps) {
    if (step.kind === 'read')
      Object.assign(snapshot, { controls: byUid(step.state.items), outage: undefined });
    if (step.kind === 'failed' && step.during === 'read') snapshot.outage = errorMessage(step.error);
    if (step.kind !== 'event' || step.event.type === 'BOOKMARK') continue;
    const { type, object } = step.event;
    if (type === 'DELETED') snapshot.controls.delete(object.metadata.uid);
    else snapshot.controls.set(object.metadata.uid, object);
  }
}

function showFrames(context: CommandContext, render: () => Frame, signal: AbortSignal): Promise<void> {
  let movedAt = context.now();
  const renderUntilRest = (): Frame | undefined => {
    const frame = render();
    if (frame.isMoving) movedAt = context.now();
    const isAtRest = frame.problems.length === 0 || context.now() - movedAt >= STUCK_FOR_MS;
    return !frame.isMoving && isAtRest ? undefined : frame;
  };
  return showTotals(context, renderUntilRest, signal);
}

function renderFrame(
  { controls, outage }: Snapshot,
  { placements, formatTotals, ...flags }: Watched,
  style: Style,
): Frame {
  const all = placements.map(({ control, evaluate }) => ({
    control,
    ...evaluate(controls.get(control.metadata.uid)),
  }));
  const counts = countEvacuationStages(all);
  const problems = outage === undefined ? [] : [style.warn(`the hub is unreachable: ${oneLine(outage)}`)];
  const toLine = (control: DRPlacementControl, message: string): string =>
    `${style.warn('!')} ${placementNameOf(control)}: ${oneLine(message)}`;
  for (const one of all) if (one.stage === 'stuck') problems.push(toLine(one.control, one.message));
  // The table before the prompt has the last sync of a lost cluster's applications.
  const risks = all.flatMap((one) =>
    one.stage === 'available' && one.risk && one.risk.kind !== 'Unknown'
      ? { ...one.risk, control: one.control }
      : [],
  );
  return {
    totals: `${renderProgressBar(counts.available, all.length, style)}  ${formatTotals(counts)}${formatMissingData(risks)}`,
    warnings: risks.map(({ control, message }) => toLine(control, message)),
    isDataMissing: risks.some((risk) => failsForMissingData(risk, flags)),
    held: risks.filter((risk) => isLossHeld(risk, flags)).map(({ control }) => placementNameOf(control)),
    problems,
    isMoving: counts.queued + counts.restoring > 0,
  };
}
