import type { ProposalSpec } from '../../../api/plan/schema/proposal.js';

/** The options that make a new execution a proposal (O8.4). */
export interface ProposalOptions {
  approver?: string[];
  approverGroup?: string[];
}

/** Builds `spec.approval`, or returns undefined if no approver was named. */
export function buildProposalSpec({
  approver: users,
  approverGroup: groups,
}: ProposalOptions): ProposalSpec | undefined {
  if (users === undefined && groups === undefined) return undefined;
  return { approvers: { ...(users !== undefined && { users }), ...(groups !== undefined && { groups }) } };
}
