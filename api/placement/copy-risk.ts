/** Reads the state of the peer's copy from a DRPlacementControl, for prompts, preflight and reports (P29.5). Pure. */
import { findRamenCondition, declaresNoData } from './control.js';
import { listExpendableClaims } from './deployed-claims.js';
import { describePeerCopy, isDeclaredLoss, type PeerCopy } from './peer-copy.js';
import { recordedPlanOf, type PlacementAction } from './recorded-plan.js';
import type { DRPlacementControl } from './types.js';
import { targetCopyOf } from './recorded-copy.js';
import type { WarningCode } from '../core/warning.js';

/** Present while the copy is anything but current. Its reason is the copy's kind. */
export const COPY_AT_RISK = 'CopyAtRisk';

export interface CopyRisk {
  kind: Exclude<PeerCopy['kind'], 'Current'>;
  message: string;
  /** A failover has started from this copy, and no user has accepted what it lacks. */
  isHeld?: true;
}

export const toCopyRisk = (copy: PeerCopy | undefined): CopyRisk | undefined =>
  copy === undefined || copy.kind === 'Current'
    ? undefined
    : { kind: copy.kind, message: describePeerCopy(copy) };

/** What a move that is requested now would find. */
export function findCopyRisk(control: DRPlacementControl): CopyRisk | undefined {
  const { reason, message = '' } = findRamenCondition(control, COPY_AT_RISK) ?? {};
  return reason === undefined ? undefined : { kind: reason as CopyRisk['kind'], message };
}

/** What the failover to this cluster found when it began. */
export function findFailoverRisk(
  control: DRPlacementControl,
  { cluster }: { cluster: string },
): CopyRisk | undefined {
  const plan = recordedPlanOf(control);
  const isFailover = plan?.sequence === 'failover' || plan?.loss !== undefined;
  const risk = isFailover && plan?.target === cluster ? toCopyRisk(targetCopyOf(plan)) : undefined;
  return risk !== undefined && awaitsLossAcceptance(control) ? { ...risk, isHeld: true } : risk;
}

export function awaitsLossAcceptance(control: DRPlacementControl): boolean {
  const plan = recordedPlanOf(control);
  if (plan?.loss !== 'Pending' || plan.done !== undefined) return false;
  const declared = { hasNoData: declaresNoData(control), expendableClaims: listExpendableClaims(control) };
  return !isDeclaredLoss(plan.copy, declared);
}

/** The way out for an application whose failover has started without all its data. */
export function describeHeldLoss(control: DRPlacementControl): string {
  const { name, namespace } = control.metadata;
  const { home, target } = recordedPlanOf(control) ?? {};
  return `${home} keeps its volumes until you fail back, or run "drover placement failover ${name} ${target} --accept-loss -n ${namespace}"`;
}

/** Adds what the move does about the risk. */
export function describeMoveRisk(
  { kind, message }: CopyRisk,
  { action, dryRun }: { action?: PlacementAction; dryRun: boolean },
  control: DRPlacementControl,
): string {
  if (kind === 'Unknown') return message;
  if (dryRun) return `${message}; the test waits`;
  if (action === 'Relocate') return `${message}; the relocation waits, and the application keeps running`;
  if (kind === 'NoClaims')
    return `${message}; the failover waits while the primary is healthy, and otherwise starts there without data`;
  const plan = recordedPlanOf(control);
  const isKept = findRamenCondition(control, 'Stuck')?.reason === 'SourceStillPrimary';
  if (plan?.copy?.kind === 'Incomplete' && !plan.copy.hasDiverged && isKept)
    return `${plan.home} has the only whole copy; failing back to it discards what has been written on ${plan.target}`;
  return plan?.sequence === 'failover' && plan.done === undefined
    ? `${message}; the failover waits, or keeps both clusters primary until you accept the loss or return to ${plan.target}`
    : `${message}; the failover waits while the primary is healthy, and a relocation would lose nothing`;
}

/** The catalog's entry for what `describeMoveRisk` reports. */
export function classifyMoveRisk(
  { kind }: CopyRisk,
  { action, dryRun }: { action?: PlacementAction; dryRun: boolean },
): WarningCode {
  if (kind === 'Unknown') return 'CopyUnknown';
  if (dryRun || action === 'Relocate') return 'MoveWaits';
  return kind === 'NoClaims' ? 'WithoutData' : kind === 'Old' ? 'CopyOld' : 'CopyIncomplete';
}
