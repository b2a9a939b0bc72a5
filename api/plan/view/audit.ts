/** Merges steering requests, the cancel and the answers to approvals into one audit trail (O1.9). */
import { ANNOTATIONS } from '../../core/group.js';
import type { AuditEntry } from '../../core/view/model.js';
import { oldestFirst, type ViewerOptions } from '../../core/view/parts.js';
import type { ApprovalState } from '../actions/approval-answers.js';
import { flatMapActions } from '../status-actions.js';
import { UNCHANGED_MESSAGES } from '../steering/request.js';
import type { DRPlanExecution, Intervention, StageStatus } from '../types.js';
import { describeRisk } from '../consent.js';
import { hideSecretValues } from './secret-text.js';

export function listAuditEntries(execution: DRPlanExecution, options: ViewerOptions = {}): AuditEntry[] {
  const { approval, stageStatuses = [], interventions = [] } = execution.status ?? {};
  return oldestFirst([
    ...listAnswers(approval, undefined),
    ...listActionAnswers(stageStatuses),
    ...interventions.map(fromIntervention).flatMap((entry) => withAcceptedRisks(entry, execution)),
    ...listCancel(execution, options),
  ]);
}

/** Whether a request changed the course of the run. A refused request did not, and neither did a second pause. */
export const isDecision = ({ result, message }: AuditEntry): boolean =>
  result === 'Applied' && !Object.values(UNCHANGED_MESSAGES).some((unchanged) => unchanged === message);

function fromIntervention(intervention: Intervention): AuditEntry {
  const { time, verb, user, verified, at, reason, params, result, refusal, message } = intervention;
  // Such a parameter cannot be changed, but a refused request still records its value.
  const shown = params && hideSecretValues(params);
  return {
    time,
    verb,
    user,
    verified,
    step: at,
    comment: reason,
    params: shown,
    result,
    refusal,
    message,
  };
}

/** Status records who has accepted, and the spec, which cannot change, has the entries. */
const withAcceptedRisks = (entry: AuditEntry, { spec }: DRPlanExecution): AuditEntry[] =>
  entry.verb === 'accept' && spec.accept !== undefined
    ? spec.accept.map((risk) => ({ ...entry, message: `${risk} (${describeRisk(risk)})` }))
    : [entry];

const listAnswers = (
  state: Partial<Pick<ApprovalState, 'answers'>> | undefined,
  step: string | undefined,
): AuditEntry[] =>
  (state?.answers ?? []).map(({ time, decision, user, verified, comment, values }) => ({
    time,
    verb: decision === 'Approve' ? 'approve' : 'reject',
    user,
    verified,
    step,
    comment,
    params: values && hideSecretValues(values),
    result: 'Applied',
  }));

const listActionAnswers = (stages: readonly StageStatus[]): AuditEntry[] =>
  flatMapActions(stages, ({ earlierAttempts = [], outputs }, at) =>
    [...earlierAttempts, outputs?.approval].flatMap((state) => listAnswers(state, at)),
  );

function listCancel(
  { metadata, status }: DRPlanExecution,
  { trustsStamps = false }: ViewerOptions,
): AuditEntry[] {
  if (status?.cancelRequest === undefined) return [];
  const { time, requestedBy, reason, via, verified } = status.cancelRequest;
  // A preemption has an entry of its own, with its user.
  if (via === 'Preemption' && status.preemptedBy !== undefined) return [];
  // A status of release 0.2.0 has no verdict on the user.
  const isStamped =
    requestedBy !== undefined && requestedBy === metadata.annotations?.[ANNOTATIONS.cancelRequestedBy];
  return [
    {
      time,
      verb: 'cancel',
      user: requestedBy,
      verified: verified ?? (trustsStamps && isStamped),
      comment: reason,
      result: 'Applied',
      message: via && `via ${via}`,
    },
  ];
}

/** Names who made a request. A cancel by Drover itself or by a deletion has no user. */
export const describeAuditUser = ({ user, verified }: Pick<AuditEntry, 'user' | 'verified'>): string =>
  user === undefined ? 'no user recorded' : `${user}${verified ? '' : ' (not verified)'}`;

/** Formats the parameters of a request as `name=value` pairs. */
export const describeAuditParams = ({ params = {} }: Pick<AuditEntry, 'params'>): string =>
  Object.entries(params)
    .map(([name, value]) => `${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`)
    .join(' ');
