/**
 * The one form of consent. Drover does nothing that has one of these risks unless the execution or the action lists it
 * in `accept`, as `Reason:subject` (docs/plans/consent.md). Workflow code imports this file.
 */
import type { Refusal } from '../core/refusal.js';
import { SHARED_REVISION } from '../core/release.js';
import { formatTruncatedList } from '../core/text.js';

/** A risk with `isOfUndo` concerns only reverts. On an action, its subject is that action, and is left out. */
export const RISKS = {
  DeletesData: { subject: 'NAMESPACE/CLAIM', meaning: 'delete a bound claim, and the data in it' },
  DeletesObject: {
    subject: 'KIND/[NAMESPACE/]NAME',
    meaning: 'delete an object that others have edited, or that contains objects of others',
  },
  DestroysResource: {
    subject: 'WORKSPACE/ADDRESS',
    meaning: 'destroy a Terraform resource that the action has not created',
  },
  PlanNotReady: {
    subject: 'PLAN/CHECK',
    meaning:
      'start despite a step that will fail, a workload that is not covered, or data older than the RPO',
  },
  WritesToSurvivor: {
    subject: 'PLAN/ACTION',
    meaning: 'change this cluster with a step that was written for the one in which it ran before a takeover',
  },
  NoRollback: {
    subject: 'PLAN/STAGE/WORKFLOW/ACTION',
    meaning: 'undo the earlier steps although this one has no undo and stays in effect',
    isOfUndo: true,
  },
  TargetGivenUp: {
    subject: 'TARGET',
    meaning: 'revert although a target that the run gave up does not answer',
    isOfUndo: true,
  },
} as const;
export type RiskReason = keyof typeof RISKS;

export const MAX_ACCEPT_ENTRIES = 256;
const MAX_NAMED = 20;

/** The entry of `accept` that consents to one risk. */
export const formatRisk = (reason: RiskReason, subject: string): string => `${reason}:${subject}`;

/** Splits an entry at its first colon, because subjects such as hosts contain further ones. */
export function parseRisk(entry: string): { reason: string; subject: string } {
  const [reason = '', ...rest] = entry.split(':');
  return { reason, subject: rest.join(':') };
}

export const isRiskReason = (reason: string): reason is RiskReason => Object.hasOwn(RISKS, reason);

export function isUndoRisk(entry: string): boolean {
  const { reason } = parseRisk(entry);
  return isRiskReason(reason) && 'isOfUndo' in RISKS[reason];
}

/** What an entry allows, as a sentence. */
export function describeRisk(entry: string): string {
  const { reason } = parseRisk(entry);
  return isRiskReason(reason) ? `Drover may ${RISKS[reason].meaning}.` : '';
}

export const mergeRisks = (...lists: (readonly string[] | undefined)[]): string[] => [
  ...new Set(lists.flatMap((list) => list ?? [])),
];

/** An Emergency run of release 0.4.0 or earlier goes on as it began, because no check may stop a recovery halfway. */
export const isEarlierEmergency = ({
  runMode,
  revision = 0,
}: {
  runMode: string;
  revision?: number;
}): boolean => runMode === 'Emergency' && revision <= SHARED_REVISION;

/** Something that a run would do only with consent. */
export interface Risk {
  entry: string;
  /** Why it is refused. Absent if the run can start without consent, and then keeps the object or asks later. */
  refusal?: string | undefined;
}

export interface ConsentRefusal extends Refusal<RiskReason | 'InvalidField'> {
  /** The entries that lead out. */
  unaccepted?: string[] | undefined;
}

/**
 * Compares what an execution accepts with what it would do, before its first write.
 *
 * @param isChecked whether `risks` has all risks of an entry's kind. One that was not checked may still match.
 */
export function checkConsent(
  accept: readonly string[],
  risks: readonly Risk[],
  isChecked: (entry: string) => boolean,
): ConsentRefusal | undefined {
  const known = [...new Set(risks.map(({ entry }) => entry))];
  const refused = risks.filter(({ entry, refusal }) => refusal !== undefined && !accept.includes(entry));
  const unaccepted = [...new Set(refused.map(({ entry }) => entry))].slice(0, MAX_ACCEPT_ENTRIES);
  const surplus = accept.filter((entry) => !known.includes(entry) && isChecked(entry));
  if (surplus.length > 0) {
    const choices =
      known.length === 0
        ? 'this run needs no consent, so remove it'
        : `it can accept ${formatTruncatedList(known, MAX_NAMED)}`;
    const message = `spec.accept has ${formatTruncatedList(surplus, MAX_NAMED)}, which matches nothing; ${choices}`;
    return { reason: 'InvalidField', message };
  }
  const { reason } = parseRisk(unaccepted[0] ?? '');
  if (!isRiskReason(reason)) return undefined;
  const causes = [...new Set(refused.map(({ refusal }) => refusal))];
  const more = causes.length > MAX_NAMED ? [`and ${causes.length - MAX_NAMED} more`] : [];
  const advice = `this run has changed nothing; to go on anyway, accept ${formatTruncatedList(unaccepted, MAX_NAMED)}`;
  return { reason, message: [...causes.slice(0, MAX_NAMED), ...more, advice].join('; '), unaccepted };
}
