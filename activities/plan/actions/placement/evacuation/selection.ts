/** Decides what an evacuation does with each application (P28.5). */
import { findRamenCondition, isDrpcPaused } from '../../../../../api/placement/control.js';
import { planEvacuation, type EvacuationEntry } from '../../../../../api/placement/evacuation.js';
import {
  describeMove,
  moveOf,
  type MoveWaitCondition,
  type PlacementMove,
  buildRenewal,
} from '../../../../../api/placement/move.js';
import { describeBadPriority } from '../../../../../api/placement/priority.js';
import {
  isRunningTest,
  recordedPlanOf,
  type PlacementAction,
} from '../../../../../api/placement/recorded-plan.js';
import { placementNameOf, type PlacementScope } from '../../../../../api/placement/selection.js';
import type { DRPlacementControl } from '../../../../../api/placement/types.js';
import { renderSelector } from '../../../../../api/plan/template/render-selector.js';
import { renderString } from '../../../../../api/plan/template/render.js';
import type { Attempt } from '../../../attempt/handler.js';
import { buildMoveAnnotations, isTestMove, waitConditionOf } from '../settings.js';
import type { PlacementsByName } from './hub.js';
import type { JournalEntries } from './journal.js';
import {
  DELETED_PROGRESS,
  followMove,
  isHeadedFor,
  leaveOut,
  type ApplicationProgress,
  type MoveProgress,
} from './progress.js';
import type { CopyRisk } from '../../../../../api/placement/copy-risk.js';

export interface EvacuationSelection {
  action: PlacementAction;
  from: string;
  scope: PlacementScope;
  until: MoveWaitCondition;
  isTest: boolean;
  isEmergency: boolean;
  annotate: (control: DRPlacementControl, move: PlacementMove) => Record<string, string> | undefined;
}

export function renderEvacuationSelection(attempt: Attempt, action: PlacementAction): EvacuationSelection {
  const { from = '', namespace = '', allNamespaces, selector } = attempt.action.placement ?? {};
  const { scope, task } = attempt;
  const isTest = isTestMove(attempt);
  return {
    action,
    from: renderString(from, scope),
    scope: {
      namespace: allNamespaces === true ? undefined : renderString(namespace, scope) || task.run.namespace,
      labelSelector: selector && renderSelector(selector, scope),
    },
    until: waitConditionOf(attempt, action),
    isTest,
    isEmergency: task.run.runMode === 'Emergency',
    annotate: (control, move) => buildMoveAnnotations(attempt, control, move),
  };
}

/** Lists the applications that have received a request, and then the others on the cluster, by priority. */
export function evaluateSelection(
  selection: EvacuationSelection,
  {
    controls,
    recorded,
    unavailable,
  }: { controls: PlacementsByName; recorded: JournalEntries; unavailable: readonly string[] },
): ApplicationProgress[] {
  const progress = new Map<string, MoveProgress>();
  for (const [name, { state, forward, promotesTest }] of recorded) {
    const control = controls.get(name);
    if (state === 'sent')
      progress.set(
        name,
        control ? { ...follow(control, forward, selection), promotesTest } : DELETED_PROGRESS,
      );
  }
  const others = [...controls.values()].filter((control) => !progress.has(placementNameOf(control)));
  for (const entry of planEvacuation(others, { ...selection, unavailable }))
    progress.set(
      placementNameOf(entry.control),
      selection.isTest ? evaluateTest(entry, selection) : evaluateMove(entry, selection, unavailable),
    );
  return [...progress].map(([name, one]) => {
    const control = controls.get(name);
    const promotion = one.promotesTest === true ? describePromotion(selection) : undefined;
    return {
      ...one,
      name,
      warning: promotion ?? describeRisk(one.risk) ?? (control && describeBadPriority(control)),
    };
  });
}

/** The age of a lost cluster's copies is always unknown, and each would have a message of its own. */
const describeRisk = (risk: CopyRisk | undefined): string | undefined =>
  risk?.kind === 'Unknown' ? undefined : risk?.message;

const describePromotion = ({ from }: EvacuationSelection): string =>
  `the failover promotes its test copy, because ${from} is unavailable; what ${from} wrote since its last sync before the test is lost`;

/** Without its primary cluster, a test cannot end, and its copy is the only usable one (P8.2). */
function findTestToPromote(
  control: DRPlacementControl,
  { action, from }: EvacuationSelection,
  unavailable: readonly string[],
): PlacementMove | undefined {
  if (action !== 'Failover' || !unavailable.includes(from)) return undefined;
  if (control.metadata.deletionTimestamp !== undefined || isDrpcPaused(control)) return undefined;
  const [requested, plan] = [moveOf(control.spec), recordedPlanOf(control)];
  const cluster = plan?.clusters.find((each) => each !== from);
  if (plan === undefined || cluster === undefined || unavailable.includes(cluster)) return undefined;
  const isTested =
    requested.action === 'Failover' && requested.cluster === cluster
      ? requested.dryRun
      : isRunningTest(plan) && plan.target === cluster;
  return isTested ? { action, cluster, dryRun: false } : undefined;
}

function evaluateMove(
  entry: EvacuationEntry,
  selection: EvacuationSelection,
  unavailable: readonly string[],
): MoveProgress {
  const { control } = entry;
  const promotion = findTestToPromote(control, selection, unavailable);
  if (promotion !== undefined) return { ...queueMove(control, promotion, selection), promotesTest: true };
  // The hub notices an outage minutes late.
  if (
    entry.kind === 'refused' &&
    entry.isMoving === true &&
    selection.isEmergency &&
    selection.action === 'Failover'
  )
    return {
      stage: 'stuck',
      message: `${entry.message}; waiting until that ends, or the hub reports ${selection.from} as unavailable`,
    };
  // A drill that this run has preempted is about to end its tests.
  if (entry.kind === 'refused')
    return isInTest(control)
      ? { stage: 'stuck', message: 'its test failover must be ended or promoted first' }
      : leaveOut(entry.message);
  return (entry.isRequested ? follow : queueMove)(control, entry.move, selection);
}

function queueMove(
  control: DRPlacementControl,
  move: PlacementMove,
  selection: EvacuationSelection,
): MoveProgress {
  const annotations = { ...selection.annotate(control, move), ...buildRenewal(control, move, Date.now()) };
  return { stage: 'queued', request: { control, move, annotations } };
}

/** A test never interrupts a real move, and such a move does not count as a test. */
function evaluateTest(entry: EvacuationEntry, selection: EvacuationSelection): MoveProgress {
  const { control } = entry;
  const requested = moveOf(control.spec);
  if (requested.dryRun && requested.cluster !== selection.from) return follow(control, requested, selection);
  if (entry.kind === 'refused') return leaveOut(entry.message);
  if (isHeadedFor(control, entry.move) || findRamenCondition(control, 'Progressing')?.status === 'True')
    return leaveOut(`it is busy with ${describeMove(requested)}`);
  return { stage: 'queued', request: { control, move: { ...entry.move, dryRun: true } } };
}

function isInTest(control: DRPlacementControl): boolean {
  const plan = recordedPlanOf(control);
  const isRunning = plan !== undefined && plan.done === undefined;
  return control.spec.dryRun === true || (isRunning && (plan.dryRun || plan.sequence === 'revert'));
}

/** A stuck move gets its annotations again, because a user may have requested it, and a new epoch forgets them. */
function follow(
  control: DRPlacementControl,
  wanted: PlacementMove,
  { until, annotate }: EvacuationSelection,
): MoveProgress {
  const progress = followMove(control, wanted, until);
  if (progress.stage !== 'stuck' || progress.hasFailed === true) return progress;
  const move = moveOf(control.spec);
  const annotations = annotate(control, move);
  return { ...progress, request: annotations && { control, move, annotations } };
}
