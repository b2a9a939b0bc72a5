import { error, formatFieldValue } from '../../core/schemas/fields.js';
import { parseDuration } from '../../core/duration.js';
import type { Problem } from '../../core/problem.js';
import { checkApprovers } from '../actions/approval.js';
import type { ProposalSpec } from '../schema/proposal.js';

const DEFAULT_TIMEOUT = '30m';
/** An approval that is older than this was given for a situation that has probably passed. */
const MAX_TIMEOUT_MS = 24 * 3_600_000;

/** How long a proposal waits for its approval. Zero if the value is not a duration. */
export const proposalTimeoutMs = ({ timeout = DEFAULT_TIMEOUT }: ProposalSpec): number =>
  parseDuration(timeout) ?? 0;

/** Validates `spec.approval` of an execution or a trigger (O8.4). */
export function checkProposalSpec(approval: ProposalSpec | undefined): Problem[] {
  if (approval === undefined) return [];
  const problems = checkApprovers(approval, 'spec.approval');
  const ms = proposalTimeoutMs(approval);
  if (ms > 0 && ms <= MAX_TIMEOUT_MS) return problems;
  const message = `is ${formatFieldValue(approval.timeout)}; must be a duration above 0 and at most 24h, such as 30m`;
  return [...problems, error('spec.approval.timeout', 'InvalidField', message)];
}
