/**
 * The one form of consent. Drover does nothing that has one of these risks unless the execution or the action lists it
 * in `accept`, as `Reason:subject` (docs/plans/consent.md).
 */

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
  TargetGivenUp: {
    subject: 'TARGET',
    meaning: 'revert although a target that the run gave up does not answer',
  },
} as const;
export type RiskReason = keyof typeof RISKS;

/** The entry by which a plan states that an action needs no undo. Its subject is the action that has it. */
export const NO_ROLLBACK = 'NoRollback';

export const MAX_ACCEPT_ENTRIES = 256;

/** The entry of `accept` that consents to one risk. */
export const formatRisk = (reason: RiskReason, subject: string): string => `${reason}:${subject}`;

/** Splits an entry at its first colon, because subjects such as hosts contain further ones. */
export function parseRisk(entry: string): { reason: string; subject: string } {
  const [reason = '', ...rest] = entry.split(':');
  return { reason, subject: rest.join(':') };
}

export const isRiskReason = (reason: string): reason is RiskReason => Object.hasOwn(RISKS, reason);
