/** Admits the requests that steer an execution (O1.3, O1.4, O1.8). */
import type { Refusal } from '../../../api/core/refusal.js';
import { asWarning, type Warning } from '../../../api/core/warning.js';
import type { PlanVerb } from '../../../api/plan/plan-verbs.js';
import {
  isOverride,
  isSteerVerb,
  parsePosition,
  parseSteerArguments,
  stateChanged,
} from '../../../api/plan/steering/request.js';
import type { SteerArguments, SteerVerb } from '../../../api/plan/steering/request.js';
import {
  findSteerTarget,
  listFailureVerbs,
  listWaitingWorkflows,
  NOT_WHILE_UNDOING,
} from '../../../api/plan/steering/targets.js';
import { findActivePause } from '../../../api/plan/steering/waiting.js';
import type { DRPlanExecution, DRPlanExecutionStatus } from '../../../api/plan/types.js';
import type { Subject } from '../../core/admission/access.js';
import { stampRequests } from '../../core/admission/requests.js';
import type { RequestedAction, RequestStamps } from '../../core/admission/requests.js';
import type { ReviewedObject, ReviewRequest } from '../../core/admission/review.js';
import type { PlanAuthorizer } from '../review/authorizer.js';
import type { DrDeps } from '../types.js';
import { listOpenRequests, STEERING_RULES } from './records.js';
import { prepareRetry } from './retry.js';
import { checkSkipInAdvance } from './skip-in-advance.js';

export interface SteeringReviewDeps {
  dr: Pick<DrDeps, 'sealer' | 'snapshots'>;
  authority: PlanAuthorizer;
}

export const MAX_OPEN_REQUESTS = 20;
export const MAX_ANSWERED_REQUESTS = 200;
/** These end a wait, so a run with many requests can always be brought to its end. */
const ALWAYS_POSSIBLE: ReadonlySet<SteerVerb> = new Set(['resume', 'abort', 'clean-up']);

/**
 * Converts new request annotations into sealed records, or rejects the update.
 *
 * @param warnings receives the rejections that the authorization mode Warn lets pass
 */
export function stampSteerRequests(
  deps: SteeringReviewDeps,
  request: ReviewRequest,
  object: ReviewedObject,
  warnings: Warning[],
): Promise<RequestStamps> {
  const execution = request.oldObject as unknown as DRPlanExecution;
  const check = async ({ verb, text }: RequestedAction, subject: Subject): Promise<Refusal | undefined> => {
    if (!isSteerVerb(verb)) throw new Error(`unknown request ${verb}`);
    const parsed = parseSteerArguments(verb, text);
    if (!parsed.ok) return parsed.refusal;
    const { args } = parsed;
    const plan = { namespace: request.namespace, name: execution.spec.planRef };
    const retry = await prepareRetry(deps.dr, execution, args, subject.user);
    // A repeat that is refused may be a write, and its refusal shows what the snapshot contains.
    const repeatsWrite = args.repeat !== undefined && ('reason' in retry || retry.repeatsWrite === true);
    const verbs = verbsFor(execution, repeatsWrite || isOverride(verb, args));
    const unauthorized = await deps.authority.onPlan(subject, verbs, plan);
    if (unauthorized !== undefined && deps.authority.mode === 'Enforce') return unauthorized;
    if (unauthorized !== undefined)
      warnings.push(
        asWarning('NotAuthorized', `would be refused with --authorization=Enforce: ${unauthorized.message}`),
      );
    const refusal = checkLimits(execution, verb) ?? checkState(execution, verb, args);
    if (refusal === undefined && verb === 'skip') return checkSkipInAdvance(deps.dr, execution, args);
    return refusal ?? ('reason' in retry ? retry : undefined);
  };
  return stampRequests(request, object, {
    rules: STEERING_RULES,
    sealer: deps.dr.sealer,
    // The message names the reason, as the audit trail does when the run itself refuses a request.
    check: async (requested, subject) => {
      const refusal = await check(requested, subject);
      return refusal && { ...refusal, message: `${refusal.reason}: ${refusal.message}` };
    },
  });
}

/** A user who may start a fenced drill may also steer it. */
const verbsFor = ({ status }: DRPlanExecution, overrides: boolean): PlanVerb[] => [
  overrides ? 'override' : 'steer',
  ...(status?.drillCoverage === undefined ? [] : (['drill'] as const)),
];

function checkLimits(execution: DRPlanExecution, verb: SteerVerb): Refusal | undefined {
  const tooMany = (message: string): Refusal => ({ reason: 'TooManyRequests', message });
  if (listOpenRequests(execution).length >= MAX_OPEN_REQUESTS)
    return tooMany(
      `${MAX_OPEN_REQUESTS} requests have no result yet; check that the bridge and a worker are running`,
    );
  const answered = execution.status?.interventions?.length ?? 0;
  return answered >= MAX_ANSWERED_REQUESTS && !ALWAYS_POSSIBLE.has(verb)
    ? tooMany(
        `the execution has had ${answered} requests; only ${[...ALWAYS_POSSIBLE].join(', ')} and a cancel are still possible`,
      )
    : undefined;
}

function checkState(
  { metadata, spec, status = {} }: DRPlanExecution,
  verb: SteerVerb,
  args: SteerArguments,
): Refusal | undefined {
  const state = metadata.deletionTimestamp === undefined ? (status.phase ?? 'Pending') : 'being deleted';
  if (state !== 'Running')
    return stateChanged(
      `execution "${metadata.name}" is ${state}; only a running execution accepts requests`,
    );
  if (spec.runMode === 'Preview')
    return stateChanged('a preview runs no action, so it can only be cancelled');
  const refusal = checkTarget(spec.operationType, status, verb, args);
  return (
    refusal && {
      ...refusal,
      message: `${refusal.message}; possible now: ${describePossibleRequests(status)}`,
    }
  );
}

function checkTarget(
  operation: string,
  { holdUntil, stageStatuses = [] }: DRPlanExecutionStatus,
  verb: SteerVerb,
  args: SteerArguments,
): Refusal | undefined {
  if (verb === 'pause' && holdUntil !== undefined) return NOT_WHILE_UNDOING;
  if (verb === 'clean-up' && holdUntil === undefined)
    return stateChanged('the run is not holding the result of a drill');
  const position = parsePosition(args.at);
  if (position === undefined) return undefined;
  if (operation === 'Revert') return stateChanged(`${verb} does not apply to an undo`);
  const target = findSteerTarget(stageStatuses[position.stage], { ...args, verb });
  return 'reason' in target ? target : undefined;
}

const MAX_LISTED = 10;

function describePossibleRequests(status: DRPlanExecutionStatus): string {
  if (status.holdUntil !== undefined) return 'clean-up';
  const waiting = listWaitingWorkflows(status.stageStatuses ?? []).slice(0, MAX_LISTED);
  const places = waiting.map(({ at, failed }) => `${at} (${failed[0]?.name ?? ''})`);
  const skip = waiting.some((one) => listFailureVerbs(one).includes('skip')) ? ', skip' : '';
  return [
    ...(waiting.length === 0 ? [] : [`retry${skip} or abort at ${places.join(' or ')}`]),
    findActivePause(status) === undefined ? 'pause' : 'resume',
    'skip of a pending action or a running Wait, or with force of any running action',
  ].join('; ');
}
